// The text is UTF-8 in one string; lines and columns are counted when a key asks for them.
#include "cli/shell/terminal/edit_buffer.h"

#include <algorithm>

#include "cli/shell/terminal/text_width.h"

namespace ringlet::cli {
namespace {

constexpr size_t kUndoMax = 200;
constexpr std::string_view kTab = "  ";  // a tab has no width that holds everywhere

bool is_word(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte >= 0x80 || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

// What a terminal would obey, or draw in no one place, stays out.
std::string plain(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\t')
      out += kTab;
    else if (c == '\r')
      out += i + 1 < text.size() && text[i + 1] == '\n' ? "" : "\n";
    else if (c == '\n' || (static_cast<unsigned char>(c) >= ' ' && c != 0x7F))
      out += c;
  }
  return out;
}

}  // namespace

void EditBuffer::remember() {
  if (past_.size() == kUndoMax) past_.erase(past_.begin());
  past_.push_back({text_, cursor_});
  typing_ = false;
}

void EditBuffer::set(std::string text) {
  const size_t end = text.size();
  set(std::move(text), end);
}

void EditBuffer::set(std::string text, size_t cursor) {
  remember();
  text_ = std::move(text);
  cursor_ = std::min(cursor, text_.size());
}

void EditBuffer::clear() {
  text_.clear();
  past_.clear();
  cursor_ = 0;
  typing_ = false;
}

void EditBuffer::insert(std::string_view text) {
  remember();
  const std::string clean = plain(text);
  text_.insert(cursor_, clean);
  cursor_ += clean.size();
}

void EditBuffer::replace(size_t begin, std::string_view text) {
  remember();
  text_.replace(begin, cursor_ - begin, text);
  cursor_ = begin + text.size();
}

void EditBuffer::cut(size_t begin, size_t end) {
  if (begin == end) return;
  remember();
  cut_ = text_.substr(begin, end - begin);
  text_.erase(begin, end - begin);
  cursor_ = begin;
}

size_t EditBuffer::line_begin(size_t at) const {
  const size_t before = at == 0 ? std::string::npos : text_.rfind('\n', at - 1);
  return before == std::string::npos ? 0 : before + 1;
}

size_t EditBuffer::line_end(size_t at) const { return std::min(text_.find('\n', at), text_.size()); }

size_t EditBuffer::word_before(size_t at) const {
  while (at > 0 && !is_word(text_[at - 1])) --at;
  while (at > 0 && is_word(text_[at - 1])) --at;
  return at;
}

size_t EditBuffer::word_after(size_t at) const {
  while (at < text_.size() && !is_word(text_[at])) ++at;
  while (at < text_.size() && is_word(text_[at])) ++at;
  return at;
}

bool EditBuffer::move_by_line(bool up) {
  const size_t begin = line_begin(cursor_), end = line_end(cursor_);
  if (up ? begin == 0 : end == text_.size()) return false;
  const size_t column = text_width(std::string_view(text_).substr(begin, cursor_ - begin));
  size_t at = up ? line_begin(begin - 1) : end + 1;
  const size_t target_end = line_end(at);
  for (size_t width = 0; at < target_end && width < column;) {
    const size_t bytes = character_bytes(text_, at);
    width += character_width(std::string_view(text_).substr(at, bytes));
    at += bytes;
  }
  cursor_ = at;
  return true;
}

bool EditBuffer::take(const Key& key) {
  const bool was_typing = typing_;
  typing_ = false;
  const size_t before = cursor_ == 0 ? 0 : character_begin_before(text_, cursor_);
  const size_t after = cursor_ == text_.size() ? cursor_ : cursor_ + character_bytes(text_, cursor_);
  switch (key.kind) {
    case KeyKind::text:
      if (!was_typing) remember();
      typing_ = true;
      text_.insert(cursor_, key.text);
      cursor_ += key.text.size();
      return true;
    case KeyKind::paste:
      return insert(key.text), true;
    case KeyKind::new_line:
      return insert("\n"), true;
    case KeyKind::backspace:
    case KeyKind::erase: {
      const bool back = key.kind == KeyKind::backspace;
      const size_t begin = back ? before : cursor_, end = back ? cursor_ : after;
      if (begin == end) return true;
      remember();
      text_.erase(begin, end - begin);
      cursor_ = begin;
      return true;
    }
    case KeyKind::left:
      return cursor_ = before, true;
    case KeyKind::right:
      return cursor_ = after, true;
    case KeyKind::up:
    case KeyKind::down:
      return move_by_line(key.kind == KeyKind::up);
    case KeyKind::home:
      return cursor_ = line_begin(cursor_), true;
    case KeyKind::end:
      return cursor_ = line_end(cursor_), true;
    case KeyKind::word_left:
      return cursor_ = word_before(cursor_), true;
    case KeyKind::word_right:
      return cursor_ = word_after(cursor_), true;
    case KeyKind::erase_word:
      return cut(word_before(cursor_), cursor_), true;
    case KeyKind::erase_next_word:
      return cut(cursor_, word_after(cursor_)), true;
    case KeyKind::erase_to_begin:
      return cut(line_begin(cursor_), cursor_), true;
    case KeyKind::erase_to_end:
      return cut(cursor_, line_end(cursor_) == cursor_ ? after : line_end(cursor_)), true;
    case KeyKind::put_back:
      return insert(cut_), true;
    case KeyKind::undo:
      if (past_.empty()) return true;
      text_ = std::move(past_.back().text);
      cursor_ = past_.back().cursor;
      past_.pop_back();
      return true;
    default:
      return false;
  }
}

}  // namespace ringlet::cli
