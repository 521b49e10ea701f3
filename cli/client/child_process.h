// Runs another program and waits for it, with a time limit. The child inherits no descriptor above 2, and no blocked or ignored signal.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace ringlet::cli {

struct ChildCommand {
  std::vector<std::string> arguments;         // the first is the program's path
  std::vector<std::string> environment = {};  // NAME=VALUE, in addition to this process's
  uint32_t timeout_s = 0;
  bool capture = true;  // false: it shares stdin, and both of its outputs go to this process's stderr
};

struct ChildOutcome {
  std::string failure;  // "exited with status 3", "was killed by signal 11", ...; empty: it exited with status 0
  std::string output;   // the beginning of stdout and stderr, if captured
};

Result<ChildOutcome> run_child(
    const ChildCommand& command);  // Errc::io with the system's reason: it could not be started

// Null-terminated pointers into `texts`, as exec takes them.
std::vector<char*> c_strings(const std::vector<std::string>& texts);

}  // namespace ringlet::cli
