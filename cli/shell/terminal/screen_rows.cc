// One pass over the text, a character at a time, as wide as the terminal shows it.
#include "cli/shell/terminal/screen_rows.h"

#include <algorithm>

#include "cli/shell/terminal/text_width.h"

namespace ringlet::cli {
namespace {

class Layout {
 public:
  explicit Layout(size_t width) : width_(std::max<size_t>(width, 2)) { out_.rows.emplace_back(); }

  void put(std::string_view text) {
    for (size_t at = 0; at < text.size();) {
      const size_t bytes = character_bytes(text, at);
      const std::string_view character = text.substr(at, bytes);
      const size_t columns = character_width(character);
      if (column_ + columns > width_) next_row(true);
      out_.rows.back() += character;
      column_ += columns;
      at += bytes;
    }
  }
  void next_row(bool wraps) {
    out_.wraps.push_back(wraps);
    out_.rows.emplace_back();
    column_ = 0;
  }
  void put_cursor() {
    if (column_ == width_) next_row(true);  // there is no place behind the last column
    out_.cursor_row = out_.rows.size() - 1;
    out_.cursor_column = column_;
  }
  ScreenRows finish() {
    out_.wraps.push_back(false);
    return std::move(out_);
  }

 private:
  const size_t width_;
  size_t column_ = 0;
  ScreenRows out_;
};

}  // namespace

ScreenRows lay_out(std::string_view prompt, std::string_view next_prompt, std::string_view text, size_t cursor,
                   size_t width) {
  Layout layout(width);
  layout.put(prompt);
  for (size_t at = 0;;) {
    const size_t end = std::min(text.find('\n', at), text.size());
    if (cursor >= at && cursor <= end) {
      layout.put(text.substr(at, cursor - at));
      layout.put_cursor();
      layout.put(text.substr(cursor, end - cursor));
    } else {
      layout.put(text.substr(at, end - at));
    }
    if (end == text.size()) return layout.finish();
    layout.next_row(false);
    layout.put(next_prompt);
    at = end + 1;
  }
}

ScreenRows part_that_fits(ScreenRows all, size_t height) {
  height = std::max<size_t>(height, 1);
  if (all.rows.size() <= height) return all;
  const size_t last =
      std::max(all.cursor_row + 1, height);  // the cursor's row is the lowest, or all before it are there
  const size_t first = last - height;
  const auto cut = [&](auto& list) {
    list.erase(list.begin() + static_cast<std::ptrdiff_t>(last), list.end());
    list.erase(list.begin(), list.begin() + static_cast<std::ptrdiff_t>(first));
  };
  cut(all.rows);
  cut(all.wraps);
  all.wraps.back() = false;
  all.cursor_row -= first;
  return all;
}

std::string draw(const ScreenRows& rows) {
  std::string out = "\r\033[J";
  for (size_t i = 0; i < rows.rows.size(); ++i) {
    out += rows.rows[i];
    if (i + 1 == rows.rows.size()) break;
    if (!rows.wraps[i])
      out += "\r\n";
    else if (rows.rows[i + 1].empty())
      out += " \r";  // only a letter makes a terminal begin the next row
  }
  if (const size_t up = rows.rows.size() - 1 - rows.cursor_row; up > 0) out += "\033[" + std::to_string(up) + "A";
  out += '\r';
  if (rows.cursor_column > 0) out += "\033[" + std::to_string(rows.cursor_column) + "C";
  return out;
}

}  // namespace ringlet::cli
