// InterruptNote: a line that the process prints if Ctrl-C ends it. One exists at a time.
#pragma once

#include <string>

namespace ringlet::cli {

class InterruptNote {
 public:
  explicit InterruptNote(const std::string& line);
  InterruptNote(const InterruptNote&) = delete;
  InterruptNote& operator=(const InterruptNote&) = delete;
  ~InterruptNote();

 private:
  const std::string text_;
};

}  // namespace ringlet::cli
