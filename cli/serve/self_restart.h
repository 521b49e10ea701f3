// SelfRestart: a node restarts by executing the program that is now at its own path, with its own arguments and environment. The process
// ID stays, so a service manager, a container runtime, a gateway's init and a shell all keep their child.
//
// Always holds
//   - the path is the one that the node was started by: a symbolic link is followed again
//   - --admin-password-file is not passed on: only a first start reads it, and a gateway erases the file
//   - if that program cannot be executed after all, the one that was running starts again
//   - a stop signal that arrives during a restart stops the node
#pragma once

#include <atomic>
#include <csignal>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace ringlet::cli {

std::string running_program();  // "0.2.0 (c8fff28482b7)"

class SelfRestart {
 public:
  SelfRestart();  // before the working directory or the program's file can change

  static int signal_number() { return SIGRTMIN; }  // wakes the main thread, which blocks it and waits for it

  // Runs the program at the path to see whether it could serve `data` with this node's settings. Returns its version and commit.
  // Blocks for at most 20 seconds; from any thread.
  Result<std::string> check(const std::string& data) const;

  void request();  // from any thread
  bool is_requested() const { return requested_; }

  // On the main thread, once a restart is requested: makes execute() possible. `stop_signals` are blocked.
  void prepare(const sigset_t& stop_signals);
  // Async-signal-safe. Returns only if no restart was prepared, a stop signal is pending, or nothing could be executed.
  static void execute();

 private:
  std::string path_;
  std::vector<std::string> arguments_;  // empty: not known
  std::atomic<bool> requested_{false};
  std::vector<char*> prepared_pointers_;
};

}  // namespace ringlet::cli
