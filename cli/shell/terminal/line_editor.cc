// The screen is drawn anew after each key, in one write, and not while more keys wait: a paste without marks is drawn once.
#include "cli/shell/terminal/line_editor.h"

#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "cli/shell/terminal/terminal.h"
#include "cli/shell/terminal/text_width.h"

namespace ringlet::cli {
namespace {

constexpr int kEscapeWaitMs = 50;  // what a terminal sends after an escape comes sooner
constexpr std::string_view kBeginEditing = "\033[?2004h", kEndEditing = "\033[?2004l";  // pastes are marked between

void put(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t put = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
    if (put < 0 && errno != EINTR) return;
    if (put > 0) bytes.remove_prefix(static_cast<size_t>(put));
  }
}

// A descriptor that is readable once the terminal has another size. A signal alone would be missed while the screen is drawn.
int size_changes() {
  static int changes = -1;
  if (changes >= 0) return changes;
  changes = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  struct sigaction action{};
  action.sa_flags = SA_RESTART;
  action.sa_handler = [](int) {
    const int interrupted_errno = errno;
    eventfd_write(changes, 1);
    errno = interrupted_errno;
  };
  sigaction(SIGWINCH, &action, nullptr);
  return changes;
}

std::string common_beginning(const std::vector<std::string>& words) {
  std::string common = words.front();
  for (const std::string& word : words)
    common.resize(static_cast<size_t>(std::ranges::mismatch(common, word).in1 - common.begin()));
  return common;
}

}  // namespace

bool LineEditor::is_input_waiting() {
  pollfd in{STDIN_FILENO, POLLIN, 0};
  return !input_.empty() || ::poll(&in, 1, 0) > 0;
}

std::optional<Key> LineEditor::next_key() {
  while (true) {
    while (!input_.empty()) {
      const char byte = input_.front();
      input_.erase(0, 1);
      if (auto key = decoder_.take(byte)) return key;
    }
    pollfd awaited[] = {{STDIN_FILENO, POLLIN, 0}, {size_changes(), POLLIN, 0}};
    const int ready = ::poll(awaited, std::size(awaited), decoder_.is_within_key() ? kEscapeWaitMs : -1);
    if (ready == 0) return decoder_.give_up();
    if (eventfd_t count = 0; eventfd_read(size_changes(), &count) == 0 && is_editing_) show();
    if (ready < 0 || awaited[0].revents == 0) continue;
    char bytes[4096];
    const ssize_t got = ::read(STDIN_FILENO, bytes, sizeof bytes);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return std::nullopt;
    input_.assign(bytes, static_cast<size_t>(got));
  }
}

void LineEditor::show() {
  const size_t width = terminal_width();
  const std::string next_prompt(text_width(prompt_) < 5 ? 0 : text_width(prompt_) - 5, ' ');
  const std::string prompt = searched_ ? "search '" + *searched_ + "': " : prompt_;
  ScreenRows rows = lay_out(prompt, next_prompt + "...> ", buffer_.text(), buffer_.cursor(), width);
  for (const std::string& line : below_) {
    rows.rows.push_back(line);
    rows.wraps.push_back(false);
  }
  rows = part_that_fits(std::move(rows), terminal_height());
  // A terminal that became wider or narrower has laid the rows out anew, as they are now.
  const size_t above = shown_width_ == width ? shown_.cursor_row : rows.cursor_row;
  put((above > 0 ? "\033[" + std::to_string(above) + "A" : "") + draw(rows));
  shown_ = std::move(rows);
  shown_width_ = width;
}

void LineEditor::leave_text() {
  below_.clear();
  searched_.reset();
  buffer_.set(buffer_.text());
  show();
  put(std::string("\r\n").append(kEndEditing));
  shown_ = {};
}

std::optional<std::string> LineEditor::read(const std::string& prompt) {
  size_changes();  // are watched before the size is first asked for
  terminal_.take_every_key();
  put(kBeginEditing);
  prompt_ = prompt;
  buffer_.clear();
  drafts_.clear();
  at_ = history_.entries().size();
  shown_ = {};
  shown_width_ = terminal_width();
  is_editing_ = true;
  show();
  Step step = Step::going_on;
  while (step == Step::going_on) {
    const auto key = next_key();
    step = key ? take(*key) : Step::ended;
    if (step == Step::going_on && !is_input_waiting()) show();
  }
  leave_text();
  is_editing_ = false;
  terminal_.let_signals_through();
  if (step == Step::ended) return std::nullopt;
  if (step == Step::dropped) return "";
  history_.add(buffer_.text());
  return buffer_.text();
}

LineEditor::Step LineEditor::take(const Key& key) {
  below_.clear();
  const bool tab_again = std::exchange(tab_again_, false);
  if (searched_ && take_in_search(key)) return Step::going_on;
  const std::string& text = buffer_.text();
  switch (key.kind) {
    case KeyKind::enter:
      if (text.find_first_not_of(" \n") == std::string::npos || is_whole_(text)) return Step::taken;
      buffer_.insert("\n");
      return Step::going_on;
    case KeyKind::interrupt:
      return Step::dropped;
    case KeyKind::tab:
      tab_again_ = tab_again;
      complete();
      return Step::going_on;
    case KeyKind::search:
      searched_ = "";
      return Step::going_on;
    case KeyKind::clear_screen:
      put("\033[H");
      shown_ = {};
      return Step::going_on;
    case KeyKind::suspend:
      suspend();
      return Step::going_on;
    case KeyKind::first_in_history:
      return move_in_history(0), Step::going_on;
    case KeyKind::last_in_history:
      return move_in_history(history_.entries().size()), Step::going_on;
    case KeyKind::erase:
      if (text.empty()) return Step::ended;
      break;
    default:
      break;
  }
  if (buffer_.take(key)) return Step::going_on;
  if (key.kind == KeyKind::up && at_ > 0) move_in_history(at_ - 1);
  if (key.kind == KeyKind::down && at_ < history_.entries().size()) move_in_history(at_ + 1);
  return Step::going_on;
}

void LineEditor::move_in_history(size_t to) {
  if (to == at_) return;
  drafts_[at_] = buffer_.text();
  at_ = to;
  const auto draft = drafts_.find(at_);
  buffer_.clear();
  buffer_.set(draft != drafts_.end() ? draft->second : history_.entries()[at_]);
}

// Letters make the search longer, ctrl-r goes on to older entries; any other key takes what was found and does its own work.
bool LineEditor::take_in_search(const Key& key) {
  switch (key.kind) {
    case KeyKind::text:
      *searched_ += key.text;
      search(std::min(at_ + 1, history_.entries().size()));
      return true;
    case KeyKind::backspace:
      if (!searched_->empty()) searched_->resize(character_begin_before(*searched_, searched_->size()));
      search(history_.entries().size());
      return true;
    case KeyKind::search:
      search(at_);
      return true;
    case KeyKind::escape:
    case KeyKind::interrupt:
      searched_.reset();
      move_in_history(history_.entries().size());
      return true;
    default:
      searched_.reset();
      return false;
  }
}

void LineEditor::search(size_t before) {
  for (size_t at = before; at-- > 0;) {
    if (!history_.entries()[at].contains(*searched_)) continue;
    return move_in_history(at);
  }
}

void LineEditor::complete() {
  const std::string& text = buffer_.text();
  const std::string typed = text.substr(0, buffer_.cursor());
  const size_t line = typed.rfind('\n') + 1;
  if (typed.find_first_not_of(' ', line) == std::string::npos && line > 0) return buffer_.insert("  ");  // indents
  terminal_.let_signals_through();  // it may ask a node, and ctrl-c ends that
  const Completion found = complete_(text, buffer_.cursor());
  terminal_.take_every_key();
  if (found.words.empty()) return;
  if (found.words.size() == 1) {
    const std::string& word = found.words.front();
    return buffer_.replace(found.begin, word.ends_with('.') || word.ends_with('(') ? word : word + " ");
  }
  const std::string common = common_beginning(found.words);
  if (common.size() > buffer_.cursor() - found.begin) return buffer_.replace(found.begin, common);
  if (tab_again_) list(found.words);
  tab_again_ = true;
}

void LineEditor::list(const std::vector<std::string>& words) {
  const size_t width = terminal_width(), rows_max = std::max<size_t>(terminal_height() / 2, 1);
  size_t widest = 0;
  for (const std::string& word : words) widest = std::max(widest, text_width(word));
  const size_t columns = std::max<size_t>(1, (width - 1) / (widest + 2));
  for (size_t i = 0; i < words.size(); ++i) {
    if (i % columns == 0) {
      if (below_.size() == rows_max) {
        below_.push_back("... and " + std::to_string(words.size() - i) + " more");
        return;
      }
      below_.emplace_back();
    }
    below_.back() += words[i] + std::string(widest + 2 - text_width(words[i]), ' ');
  }
  for (std::string& line : below_) line.resize(line.find_last_not_of(' ') + 1);
}

void LineEditor::suspend() {
  put(std::string("\r\n").append(kEndEditing));
  terminal_.give_back();
  raise(SIGTSTP);
  terminal_.take_every_key();
  put(kBeginEditing);
  shown_ = {};
}

Key LineEditor::read_key(const std::string& prompt) {
  terminal_.take_every_key();
  put(prompt);
  shown_ = {};
  const auto key = next_key();
  put("\r\033[K");
  terminal_.let_signals_through();
  return key.value_or(Key{KeyKind::interrupt, {}});
}

}  // namespace ringlet::cli
