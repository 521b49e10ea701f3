// The handler only writes, and then lets the signal end the process as it would have without it.
#include "cli/rolling/interrupt_note.h"

#include <unistd.h>

#include <atomic>
#include <csignal>
#include <tuple>

#include "core/base/must.h"
#include "core/base/utf8.h"

namespace ringlet::cli {
namespace {

std::atomic<const std::string*>& pending_note() {
  static std::atomic<const std::string*> note{nullptr};
  return note;
}

void print_note_and_end(int number) {
  if (const std::string* text = pending_note().load()) std::ignore = write(STDERR_FILENO, text->data(), text->size());
  std::ignore = std::signal(number, SIG_DFL);
  std::ignore = std::raise(number);
}

}  // namespace

InterruptNote::InterruptNote(const std::string& line) : text_(printable(line) + "\n") {
  MUST(pending_note().exchange(&text_) == nullptr);
  if (std::signal(SIGINT, print_note_and_end) == SIG_IGN) std::ignore = std::signal(SIGINT, SIG_IGN);
}

InterruptNote::~InterruptNote() { pending_note() = nullptr; }

}  // namespace ringlet::cli
