// posix_spawn, because a node has threads and much memory. The output goes through a pipe that is drained while the child runs.
#include "cli/client/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>

namespace ringlet::cli {
namespace {

constexpr size_t kOutputBytesMax = 64u << 10;
constexpr int kPollMillis = 10;

// `output`: a descriptor for stdout and stderr. Returns 0 or an errno value.
int spawn(const ChildCommand& command, int output, pid_t& child) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  if (command.capture) posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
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
  for (char** variable = environ; *variable != nullptr; ++variable) {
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
  if (bytes > 0 && output.size() < kOutputBytesMax) output.append(buffer, static_cast<size_t>(bytes));
  return bytes > 0;
}

ChildOutcome wait_for(pid_t child, int output, uint32_t timeout_s) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(timeout_s);
  ChildOutcome outcome;
  int status = 0;
  pid_t ended = 0;
  while ((ended = waitpid(child, &status, WNOHANG)) == 0) {
    if (std::chrono::steady_clock::now() >= deadline) {
      kill(child, SIGKILL);
      waitpid(child, &status, 0);
      outcome.failure = "did not finish within " + std::to_string(timeout_s) + " s";
      return outcome;
    }
    if (!read_some(output, outcome.output)) poll(nullptr, 0, kPollMillis);
  }
  if (ended < 0) outcome.failure = std::string("could not be waited for: ") + std::strerror(errno);
  while (outcome.output.size() < kOutputBytesMax && read_some(output, outcome.output)) continue;
  if (WIFSIGNALED(status))
    outcome.failure = "was killed by signal " + std::to_string(WTERMSIG(status));
  else if (WEXITSTATUS(status) != 0)
    outcome.failure = "exited with status " + std::to_string(WEXITSTATUS(status));
  return outcome;
}

}  // namespace

std::vector<char*> c_strings(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

Result<ChildOutcome> run_child(const ChildCommand& command) {
  int ends[2] = {-1, -1};
  if (command.capture && pipe2(ends, O_CLOEXEC) != 0) return fail(Errc::io, std::strerror(errno));
  pid_t child = 0;
  const int error = spawn(command, command.capture ? ends[1] : STDERR_FILENO, child);
  if (command.capture) close(ends[1]);
  Result<ChildOutcome> outcome = fail(Errc::io, std::strerror(error));
  if (error == 0) outcome = wait_for(child, ends[0], command.timeout_s);
  if (command.capture) close(ends[0]);
  return outcome;
}

}  // namespace ringlet::cli
