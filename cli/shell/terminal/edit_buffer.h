// EditBuffer: text over several lines, a cursor in it, and what keys do to both. Pure. The cursor stands between characters, never in
// one.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/shell/terminal/keys.h"

namespace ringlet::cli {

class EditBuffer {
 public:
  const std::string& text() const { return text_; }
  size_t cursor() const { return cursor_; }

  void set(std::string text);  // the cursor behind it; undone as one step
  void set(std::string text, size_t cursor);
  void clear();  // nothing is left to undo
  void insert(std::string_view text);
  void replace(size_t begin, std::string_view text);  // what stands between `begin` and the cursor

  // False for a key that is none of editing, and for up and down at the first and the last line: those are for history.
  bool take(const Key& key);

 private:
  struct State {
    std::string text;
    size_t cursor;
  };
  size_t line_begin(size_t at) const;
  size_t line_end(size_t at) const;
  size_t word_before(size_t at) const;
  size_t word_after(size_t at) const;
  bool move_by_line(bool up);
  void cut(size_t begin, size_t end);  // put_back brings it
  void remember();

  std::string text_, cut_;
  size_t cursor_ = 0;
  std::vector<State> past_;
  bool typing_ = false;  // letters typed one after the other are undone together
};

}  // namespace ringlet::cli
