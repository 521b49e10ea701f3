// Crash reports: a fatal signal or a failed assertion writes one line of text to stderr and, in a node, to a file.
//
//   ringlet VERSION (COMMIT) received SIGNAL[; assertion FILE:LINE: CONDITION]; build ID HEX; addresses 0xADDRESS...
//
// The addresses are those of the symbol file: the interrupted instruction, and then the return addresses (toolchains/symbolize.sh).
// In the file, zeros follow the line.
//
// Always holds
//   - a report contains no data of users
//   - the handler takes no lock, allocates nothing and does not fsync, because other threads run until it ends
//   - the process still ends by its signal
#pragma once

#include <array>
#include <csignal>
#include <string>
#include <string_view>

namespace ringlet {

// Call both before any other thread exists.
void report_crashes(std::string_view program);
void store_crashes_in(const std::string& path);

std::string stored_crash(const std::string& path);  // printable ASCII; empty if there is none
// Leaves the file without a report, but with its block allocated, so that a full disk still takes the next one.
void clear_stored_crash(const std::string& path);

// While it lives, its thread can also report a stack overflow. Its memory stays untouched until then.
class SignalStack {
 public:
  SignalStack();
  ~SignalStack();
  SignalStack(const SignalStack&) = delete;

 private:
  std::array<char, 64u << 10> memory_;
  stack_t previous_{};
};

}  // namespace ringlet
