// Read once at the start; an entry is appended in one write, so that two shells never mix theirs.
#include "cli/shell/terminal/history.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "core/base/ascii.h"

namespace ringlet::cli {
namespace {

constexpr size_t kEntriesMax = 5000, kEntryBytesMax = 64u << 10, kFileBytesMax = 8u << 20;

std::string escaped(std::string_view entry) {
  std::string line;
  for (const char c : entry) {
    if (c == '\\' || c == '\n') line += '\\';
    line += c == '\n' ? 'n' : c;
  }
  return line + '\n';
}

std::string unescaped(std::string_view line) {
  std::string entry;
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] != '\\' || i + 1 == line.size())
      entry += line[i];
    else
      entry += line[++i] == 'n' ? '\n' : line[i];
  }
  return entry;
}

bool append_to(const std::string& path, int flags, std::string_view text) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0600);
  if (fd < 0) return false;
  const bool whole = ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  ::close(fd);
  return whole;
}

}  // namespace

std::string history_path() {
  if (const char* path = std::getenv("RINGLET_HISTORY")) return path;
  const char* home = std::getenv("HOME");
  return home == nullptr || *home == '\0' ? "" : std::string(home) + "/.ringlet_history";
}

bool may_hold_password(std::string_view text) {
  const std::string upper = upper_case(text);
  if (upper.contains("PASSWORD")) return true;
  const size_t login = upper.find_first_not_of(" \n");
  if (login == std::string::npos || !std::string_view(upper).substr(login).starts_with("LOGIN")) return false;
  const size_t name = upper.find_first_not_of(' ', login + 5), blank = upper.find(' ', name);
  return name != std::string::npos && blank != std::string::npos;
}

void History::load() {
  std::FILE* file = path_.empty() ? nullptr : std::fopen(path_.c_str(), "rbe");
  if (file == nullptr) return;
  std::string text(kFileBytesMax, '\0');
  text.resize(std::fread(text.data(), 1, text.size(), file));
  const bool is_long = text.size() == kFileBytesMax;
  std::fclose(file);
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size());
    if (end > at) entries_.push_back(unescaped(std::string_view(text).substr(at, end - at)));
    at = end + 1;
  }
  if (entries_.size() <= 2 * kEntriesMax && !is_long) return;
  entries_.erase(entries_.begin(),
                 entries_.end() - static_cast<std::ptrdiff_t>(std::min(entries_.size(), kEntriesMax)));
  std::string kept;
  for (const std::string& entry : entries_) kept += escaped(entry);
  const std::string beside = path_ + ".new";
  if (!append_to(beside, O_TRUNC, kept) || std::rename(beside.c_str(), path_.c_str()) != 0) ::unlink(beside.c_str());
}

void History::add(const std::string& entry) {
  if (entry.empty() || entry.size() > kEntryBytesMax || may_hold_password(entry)) return;
  if (!entries_.empty() && entries_.back() == entry) return;
  entries_.push_back(entry);
  if (!path_.empty()) append_to(path_, O_APPEND, escaped(entry));
}

}  // namespace ringlet::cli
