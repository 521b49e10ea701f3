// KeyDecoder: the bytes that a terminal sends, as keys. Pure: whoever reads the bytes says when no more come after an escape.
//
// Keys are those of xterm and of all that follow it, with control letters as in readline; pasted text comes whole, between the marks of
// bracketed paste, so that no line of it is carried out before its reader has seen it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace ringlet::cli {

enum class KeyKind : uint8_t {
  text,   // one character
  paste,  // whatever was pasted
  enter,
  new_line,  // alt-enter
  tab,
  backspace,
  erase,  // delete; ctrl-d where there is text
  left,
  right,
  up,
  down,
  home,
  end,
  word_left,
  word_right,
  erase_word,        // ctrl-w, alt-backspace
  erase_next_word,   // alt-d
  erase_to_begin,    // ctrl-u
  erase_to_end,      // ctrl-k
  put_back,          // ctrl-y
  undo,              // ctrl-_
  search,            // ctrl-r
  clear_screen,      // ctrl-l
  interrupt,         // ctrl-c
  suspend,           // ctrl-z
  first_in_history,  // alt-<, page up
  last_in_history,   // alt->, page down
  escape,
  unknown
};

struct Key {
  KeyKind kind = KeyKind::unknown;
  std::string text;
};

class KeyDecoder {
 public:
  std::optional<Key> take(char byte);  // a key once it is whole
  bool is_within_key() const { return !bytes_.empty() && !pasting_; }
  Key give_up();  // no more bytes come: what there is

 private:
  std::optional<Key> take_pasted(char byte);
  std::string bytes_;
  bool pasting_ = false;
};

}  // namespace ringlet::cli
