// The next program is asked three things: its version, whether it knows this node's flags, and whether it accepts settings and data.
#include "cli/serve/self_restart.h"

#include <fcntl.h>
#include <sys/auxv.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <climits>

#include "cli/client/child_process.h"
#include "cli/version.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr const char* kOwnExecutable = "/proc/self/exe";
constexpr std::string_view kPasswordFlag = "--admin-password-file";
constexpr uint32_t kCheckSeconds = 6;
constexpr size_t kCommandLineBytesMax = 1u << 20, kQuotedBytesMax = 400;

// What execute() needs; it may run in a signal handler.
struct Prepared {
  const char* path = nullptr;
  char* const* arguments = nullptr;
  sigset_t stop_signals{};
  int descriptors = 0;
} prepared;

std::string own_path() {
  const auto* started_as = reinterpret_cast<const char*>(getauxval(AT_EXECFN));  // NOLINT(performance-no-int-to-ptr)
  const std::string path = started_as == nullptr ? "" : started_as;
  char buffer[PATH_MAX];
  if (path.empty() || path.starts_with("/proc/") || path.starts_with("/dev/fd/")) {
    const ssize_t bytes = readlink(kOwnExecutable, buffer, sizeof buffer);
    std::string target(buffer, static_cast<size_t>(std::max<ssize_t>(bytes, 0)));
    constexpr std::string_view kDeleted = " (deleted)";
    if (target.ends_with(kDeleted)) target.resize(target.size() - kDeleted.size());
    return target;
  }
  return path.front() == '/' || getcwd(buffer, sizeof buffer) == nullptr ? path : buffer + ("/" + path);
}

std::vector<std::string> own_arguments() {
  const std::string text = read_whole_file("/proc/self/cmdline", kCommandLineBytesMax).value_or("");
  std::vector<std::string> arguments;
  for (size_t at = 0; at < text.size(); at += arguments.back().size() + 1) arguments.emplace_back(text.c_str() + at);
  return arguments;
}

std::vector<std::string> without_password_file(const std::vector<std::string>& arguments) {
  std::vector<std::string> kept;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (word.substr(0, word.find('=')) != kPasswordFlag)
      kept.push_back(word);
    else if (word == kPasswordFlag)
      ++i;  // its value
  }
  return kept;
}

std::string first_line(std::string_view text) {
  return std::string(text.substr(0, std::min(text.find('\n'), kQuotedBytesMax)));
}

// From the output of --version; empty if another program wrote it.
std::string program_of(std::string_view version_text) {
  constexpr std::string_view kName = "ringlet ", kCommit = "\ncommit ";
  const size_t commit = version_text.find(kCommit);
  if (!version_text.starts_with(kName) || commit == std::string_view::npos) return {};
  return first_line(version_text.substr(kName.size())) + " (" +
         first_line(version_text.substr(commit + kCommit.size())) + ")";
}

Result<std::string> output_of(std::vector<std::string> arguments, const char* problem) {
  const std::string path = arguments.front();
  const auto outcome = run_child({.arguments = std::move(arguments), .timeout_s = kCheckSeconds});
  if (!outcome) return fail(Errc::invalid, path + " cannot be run: " + outcome.error().detail);
  if (outcome->failure.empty()) return outcome->output;
  std::string said = first_line(outcome->output);
  if (said.starts_with("ringlet: ")) said.erase(0, said.find(' ') + 1);
  return fail(Errc::invalid, path + " " + problem + ": " + (said.empty() ? "it " + outcome->failure : said));
}

// Of the releases without `serve --check`, only c8fff28 reads a directory of this release, and only data format 1.
Status check_earlier_release(const std::string& path, const std::string& program, const std::string& data) {
  if (!program.contains("(c8fff28"))
    return fail(Errc::invalid, path + " is version " + program + ", which cannot read this node's data");
  const std::string format = first_line(read_whole_file(data + "/FORMAT").value_or("1"));
  if (format == "1") return {};
  return fail(Errc::invalid, path + " is version " + program + ", which cannot read data format " + format +
                                 ": the upgrade is finalized");
}

}  // namespace

std::string running_program() {
  return std::string(build_info().version) + " (" + std::string(build_info().commit) + ")";
}

SelfRestart::SelfRestart() : path_(own_path()), arguments_(without_password_file(own_arguments())) {}

Result<std::string> SelfRestart::check(const std::string& data) const {
  if (path_.empty() || arguments_.size() < 2)
    return fail(Errc::invalid, "the node does not know how it was started, because /proc is not mounted");
  TRY(const std::string version, output_of({path_, "--version"}, "does not run"));
  const std::string program = program_of(version);
  if (program.empty()) return fail(Errc::invalid, path_ + " is not a Ringlet binary");
  std::vector<std::string> serve = arguments_;
  serve.front() = path_;
  serve.insert(serve.begin() + 2, "--help");  // behind the verb
  TRY(const std::string help, output_of(serve, "rejects this node's flags"));
  serve[2] = "--check";
  if (help.contains("--check "))
    TRY_STATUS(output_of(serve, "could not start this node"));
  else
    TRY_STATUS(check_earlier_release(path_, program, data));
  return program;
}

void SelfRestart::request() {
  requested_ = true;
  kill(getpid(), signal_number());
}

void SelfRestart::prepare(const sigset_t& stop_signals) {
  prepared_pointers_ = c_strings(arguments_);
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  prepared = {path_.c_str(), prepared_pointers_.data(), stop_signals,
              static_cast<int>(std::min<rlim_t>(limit.rlim_cur, INT_MAX))};
}

// The stop signals stay blocked across exec, so one that arrives from here on waits for the next program. A pending alarm would survive too.
void SelfRestart::execute() {
  if (prepared.path == nullptr) return;
  sigset_t signals;
  sigpending(&signals);
  for (const int stop : {SIGTERM, SIGINT, SIGHUP})
    if (sigismember(&prepared.stop_signals, stop) == 1 && sigismember(&signals, stop) == 1) return;
  alarm(0);
  signal(SIGALRM, SIG_IGN);  // discards one that is pending
  sigemptyset(&signals);
  sigaddset(&signals, SIGALRM);
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);                         // blocked inside its handler
  if (close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC) != 0)  // Linux before 5.11
    for (int descriptor = STDERR_FILENO + 1; descriptor < prepared.descriptors; ++descriptor)
      fcntl(descriptor, F_SETFD, FD_CLOEXEC);
  execv(prepared.path, prepared.arguments);
  constexpr std::string_view kFallback =
      "ringlet: the new binary cannot be executed; starting the previous one again\n";
  (void)!write(STDERR_FILENO, kFallback.data(), kFallback.size());
  execv(kOwnExecutable, prepared.arguments);
}

}  // namespace ringlet::cli
