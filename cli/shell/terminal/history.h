// History: what was typed before, the newest last, kept in a file between runs.
//
// The file has one entry a line, a line end in an entry as \n and a backslash as \\; mode 0600. Each entry is appended at once, so that
// several shells may share a file. What may hold a password (the word PASSWORD, LOGIN with two names) is in neither. A file that cannot
// be read or written is no error: then history lasts as long as the process.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ringlet::cli {

class History {
 public:
  explicit History(std::string path) : path_(std::move(path)) { load(); }  // "": no file
  const std::vector<std::string>& entries() const { return entries_; }
  void add(const std::string& entry);

 private:
  void load();
  const std::string path_;
  std::vector<std::string> entries_;
};

std::string history_path();  // RINGLET_HISTORY, or .ringlet_history in HOME
bool may_hold_password(std::string_view text);

}  // namespace ringlet::cli
