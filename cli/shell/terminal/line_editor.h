// LineEditor: asks a person for text that may have several lines. Enter takes the text once it is whole, and begins a new line before;
// up and down move in the text and, beyond its first and last line, in history; tab completes; ctrl-r searches.
//
// Only for a terminal. One thread.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/shell/terminal/edit_buffer.h"
#include "cli/shell/terminal/history.h"
#include "cli/shell/terminal/raw_terminal.h"
#include "cli/shell/terminal/screen_rows.h"

namespace ringlet::cli {

struct Completion {
  size_t begin = 0;                // the candidates stand for the text from here to the cursor
  std::vector<std::string> words;  // in order
};

class LineEditor {
 public:
  using IsWhole = std::function<bool(const std::string& text)>;
  using Complete = std::function<Completion(const std::string& text, size_t cursor)>;

  LineEditor(History history, IsWhole is_whole, Complete complete)
      : history_(std::move(history)), is_whole_(std::move(is_whole)), complete_(std::move(complete)) {}

  // nullopt: the person has ended it (ctrl-d on nothing, or the terminal is gone). After ctrl-c the text is empty.
  std::optional<std::string> read(const std::string& prompt);
  Key read_key(const std::string& prompt);  // ctrl-c where there is no terminal any more
  // A statement that reads lines has the terminal as it was found, which shows them; the editor takes it back.
  void lend_terminal() { terminal_.give_back(); }
  void take_terminal_back() { terminal_.let_signals_through(); }
  History& history() { return history_; }

 private:
  enum class Step : uint8_t { going_on, taken, dropped, ended };
  bool is_input_waiting();
  std::optional<Key> next_key();
  Step take(const Key& key);
  bool take_in_search(const Key& key);
  void search(size_t before);
  void complete();
  void list(const std::vector<std::string>& words);
  void move_in_history(size_t to);
  void suspend();
  void show();
  void leave_text();  // the cursor goes to the line below the text

  RawTerminal terminal_;
  History history_;
  const IsWhole is_whole_;
  const Complete complete_;
  KeyDecoder decoder_;
  EditBuffer buffer_;
  std::string input_;  // bytes that were read and are no key yet
  std::string prompt_;
  std::vector<std::string> below_;        // lines under the text, until the next key
  std::map<size_t, std::string> drafts_;  // entries of history that were changed, and the new text behind them
  size_t at_ = 0;                         // in history; its size: the new text
  ScreenRows shown_;
  size_t shown_width_ = 0;
  bool is_editing_ = false, tab_again_ = false;
  std::optional<std::string> searched_;  // while ctrl-r searches
};

}  // namespace ringlet::cli
