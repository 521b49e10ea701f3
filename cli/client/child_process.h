// Runs another program with a time limit. The child inherits no descriptor above 2, and no blocked or ignored signal.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace ringlet::cli {

struct ChildCommand {
  std::vector<std::string> arguments;         // the first is the program's path
  std::vector<std::string> environment = {};  // NAME=VALUE, in addition to this process's
  uint32_t timeout_s = 0;
  bool capture = true;  // false: it shares stdin, and both of its outputs go to this process's stderr
  bool inherits_environment = true;
  std::string directory = {};  // to run in; empty: this process's
};

struct ChildOutcome {
  std::string failure;  // "exited with status 3", "was killed by signal 11", ...; empty: it exited with status 0
  std::string output;   // the beginning of stdout and stderr, if captured
};

class Child {
 public:
  static Result<std::unique_ptr<Child>> start(const ChildCommand& command);  // errors as of run_child()
  Child(const Child&) = delete;
  ~Child();  // kills it if it still runs

  // Lowers its priority, makes it the first to go when memory runs out, and limits the size of each file that it writes.
  void restrain(uint64_t file_bytes_max) const;
  // Appends its new output without waiting. Returns ChildOutcome::failure once it has ended, and is not called after that.
  std::optional<std::string> poll(std::string& output);

 private:
  explicit Child(uint32_t timeout_s) : timeout_s_(timeout_s) {}

  const uint32_t timeout_s_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  int pid_ = 0, output_ = -1;
};

Result<ChildOutcome> run_child(
    const ChildCommand& command);  // Errc::io with the system's reason: it could not be started

// Null-terminated pointers into `texts`, as exec takes them.
std::vector<char*> c_strings(const std::vector<std::string>& texts);

}  // namespace ringlet::cli
