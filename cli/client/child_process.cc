// posix_spawn, because a node has threads and much memory. The output goes through a pipe that is drained while the child runs.
#include "cli/client/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>

namespace ringlet::cli {
namespace {

constexpr size_t kOutputBytesMax = 64u << 10;
constexpr int kPollMillis = 10, kNiceness = 5;
constexpr int kReadsPerPoll = 256;  // enough for all that a pipe holds

// `output`: a descriptor for stdout and stderr. Returns 0 or an errno value.
int spawn(const ChildCommand& command, int output, pid_t& child) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  if (command.capture) posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  if (!command.directory.empty()) posix_spawn_file_actions_addchdir_np(&files, command.directory.c_str());
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigaddset(&signals, SIGPIPE);
  sigaddset(&signals, SIGXFSZ);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);

  std::vector<std::string> environment = command.environment;
  for (char** variable = environ; command.inherits_environment && *variable != nullptr; ++variable) {
    const std::string_view text = *variable, name = text.substr(0, text.find('=') + 1);
    const auto replaces = [name](const std::string& added) { return added.starts_with(name); };
    if (std::ranges::none_of(command.environment, replaces)) environment.emplace_back(text);
  }
  const int error = posix_spawn(&child, command.arguments.front().c_str(), &files, &attributes,
                                c_strings(command.arguments).data(), c_strings(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  return error;
}

// Reads one buffer, if there is one. False: nothing was read.
bool read_some(int descriptor, std::string& output) {
  pollfd readable{descriptor, POLLIN, 0};
  char buffer[4096];
  const ssize_t bytes = poll(&readable, 1, 0) > 0 ? read(descriptor, buffer, sizeof buffer) : 0;
  if (bytes > 0) output.append(buffer, static_cast<size_t>(bytes));
  return bytes > 0;
}

}  // namespace

std::vector<char*> c_strings(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

Result<std::unique_ptr<Child>> Child::start(const ChildCommand& command) {
  std::unique_ptr<Child> child(new Child(command.timeout_s));
  int ends[2] = {-1, -1};
  if (command.capture && pipe2(ends, O_CLOEXEC) != 0) return fail(Errc::io, std::strerror(errno));
  child->output_ = ends[0];
  pid_t pid = 0;
  const int error = spawn(command, command.capture ? ends[1] : STDERR_FILENO, pid);
  if (command.capture) close(ends[1]);
  if (error != 0) return fail(Errc::io, std::strerror(error));
  child->pid_ = pid;
  return child;
}

Child::~Child() {
  if (pid_ != 0 && kill(pid_, SIGKILL) == 0) waitpid(pid_, nullptr, 0);
  if (output_ >= 0) close(output_);
}

void Child::restrain(uint64_t file_bytes_max) const {
  setpriority(PRIO_PROCESS, static_cast<id_t>(pid_), kNiceness);
  const rlimit size{static_cast<rlim_t>(file_bytes_max), static_cast<rlim_t>(file_bytes_max)}, none{0, 0};
  prlimit(pid_, RLIMIT_FSIZE, &size, nullptr);
  prlimit(pid_, RLIMIT_CORE, &none, nullptr);
  if (std::FILE* score = std::fopen(("/proc/" + std::to_string(pid_) + "/oom_score_adj").c_str(), "we")) {
    std::fputs("1000", score);
    std::fclose(score);
  }
}

std::optional<std::string> Child::poll(std::string& output) {
  int status = 0;
  const pid_t ended = waitpid(pid_, &status, WNOHANG);
  const int error = errno;
  for (int reads = 0; reads < kReadsPerPoll && read_some(output_, output);) ++reads;
  if (ended == 0 && std::chrono::steady_clock::now() - began_ < std::chrono::seconds(timeout_s_)) return std::nullopt;
  if (ended == 0) return "did not finish within " + std::to_string(timeout_s_) + " s";
  pid_ = 0;
  if (ended < 0) return std::string("could not be waited for: ") + std::strerror(error);
  if (WIFSIGNALED(status)) return "was killed by signal " + std::to_string(WTERMSIG(status));
  return WEXITSTATUS(status) == 0 ? "" : "exited with status " + std::to_string(WEXITSTATUS(status));
}

Result<ChildOutcome> run_child(const ChildCommand& command) {
  TRY(const auto child, Child::start(command));
  for (std::string output;; poll(nullptr, 0, kPollMillis)) {
    auto failure = child->poll(output);
    output.resize(std::min(output.size(), kOutputBytesMax));
    if (failure) return ChildOutcome{*std::move(failure), std::move(output)};
  }
}

}  // namespace ringlet::cli
