// Reads with read(2), not stdio: a slow writer's first statements are to run while it writes the next.
#include "cli/shell/script.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "net/client/interrupt.h"

namespace ringlet::cli {

Result<Script> Script::open(const std::string& path) {
  if (path == "-") return Script("", File(stdin, [](std::FILE*) { return 0; }));
  File file(std::fopen(path.c_str(), "rbe"), &std::fclose);
  if (!file) return fail(Errc::not_found, "cannot read " + path + ": " + std::strerror(errno));
  return Script(path, std::move(file));
}

Result<bool> Script::next() {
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
  char part[64u << 10];
  const ssize_t got = ::read(::fileno(file_.get()), part, sizeof part);
  if (got < 0 && errno == EINTR) return was_interrupted() ? fail(Errc::cancelled, "interrupted") : Status{};
  if (got < 0) return fail(Errc::io, "cannot read " + (name_.empty() ? "stdin" : name_) + ": " + std::strerror(errno));
  ended_ = got == 0;
  splitter_.feed(ended_ ? "\n" : std::string_view(part, static_cast<size_t>(got)));  // the last line has an end, too
  return {};
}

}  // namespace ringlet::cli
