// Ctrl-C while a program waits for a node: ends the wait, not the process.
#pragma once

namespace ringlet::cli {

// While one lives, ctrl-c is remembered instead of ending the process. One at a time.
class InterruptWatch {
 public:
  InterruptWatch();
  ~InterruptWatch();
  InterruptWatch(const InterruptWatch&) = delete;
};

bool was_interrupted();  // since the last InterruptWatch began
bool is_interrupting();  // the same, but only while that watch lives

}  // namespace ringlet::cli
