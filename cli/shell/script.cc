// A slow writer's first statements run while it writes the next.
#include "cli/shell/script.h"

namespace ringlet::cli {

Result<Script> Script::open(const std::string& path, Encoding encoding) {
  TRY(auto input, TextInput::open(path, encoding));
  return Script(path == "-" ? "" : path, std::move(input));
}

Result<bool> Script::next(Language language) {
  splitter_.language = language;
  while (true) {
    auto statement = splitter_.next();
    if (!statement && ended_) statement = splitter_.rest();
    if (!statement) {
      TRY_STATUS(read_on());
      continue;
    }
    statement_ = *std::move(statement);
    return !statement_.empty();
  }
}

Result<std::string> Script::next_line() {
  while (true) {
    if (auto line = splitter_.next_line()) return *std::move(line);
    if (ended_) return std::string();
    TRY_STATUS(read_on());
  }
}

Status Script::read_on() {
  TRY(const Bytes text, input_->read());
  ended_ = text.empty();
  splitter_.feed(ended_ ? "\n" : text);  // the last line has an end, too
  return {};
}

}  // namespace ringlet::cli
