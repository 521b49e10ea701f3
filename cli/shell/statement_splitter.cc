// A statement is looked at from its beginning whenever text has come, and nothing is remembered between: what is not closed yet may go on
// in the next line.
#include "cli/shell/statement_splitter.h"

#include <algorithm>
#include <cctype>

#include "cli/shell/cql_words.h"
#include "core/base/ascii.h"

namespace ringlet::cli {
namespace {

bool is_word_char(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

// Where what begins at `at` and is no plain text ends (npos: not yet); `at` itself when it is plain text.
size_t end_of_special(std::string_view text, size_t at) {
  const auto after = [&](std::string_view mark, size_t from) {
    const size_t end = text.find(mark, from);
    return end == std::string_view::npos ? end : end + mark.size();
  };
  const std::string_view here = text.substr(at);
  if (here.starts_with('\'')) return after("'", at + 1);  // a doubled quote: two strings that touch, cut alike
  if (here.starts_with('"')) return after("\"", at + 1);
  if (here.starts_with("$$")) return after("$$", at + 2);
  if (here.starts_with("/*")) return after("*/", at + 2);
  if (here.starts_with("--") || here.starts_with("//")) {
    const size_t end = text.find_first_of("\r\n", at + 2);
    return end == std::string_view::npos ? end : end + 1;
  }
  return at;
}

// A slash after an operand divides.
bool expects_operand(std::string_view before) {
  before = without_blanks(before);
  size_t begin = before.size();
  while (begin > 0 && is_word_char(before[begin - 1])) --begin;
  const std::string word = upper_case(before.substr(begin));
  return word == "SELECT" || word == "FROM" || word == "BY" ||
         (!before.empty() && std::string_view("~=,(.").contains(before.back()));
}

size_t end_of_influxql_special(std::string_view text, size_t at) {
  const std::string_view here = text.substr(at);
  if (here.starts_with("--") || here.starts_with("/*")) return end_of_special(text, at);
  const char mark = here[0];
  if (mark != '\'' && mark != '"' && (mark != '/' || !expects_operand(text.substr(0, at)))) return at;
  for (++at; at < text.size(); at += text[at] == '\\' ? 2 : 1)
    if (text[at] == mark) return at + 1;
  return std::string_view::npos;
}

bool ends_with_its_line(std::string_view first_word, Language language) {
  if (language == Language::cql) return is_line_command(first_word);
  return equal_ignoring_case(first_word, "USE") ||
         (is_line_command(first_word) && !equal_ignoring_case(first_word, "SHOW"));
}

bool is_lone_carriage_return(std::string_view text, size_t at) {
  return text[at] == '\r' && at + 1 < text.size() && text[at + 1] != '\n';
}

bool is_nothing(std::string_view text) {
  for (size_t at = 0; at < text.size();) {
    if (std::isspace(static_cast<unsigned char>(text[at])) != 0) {
      ++at;
      continue;
    }
    const std::string_view here = text.substr(at);
    if (!here.starts_with("--") && !here.starts_with("//") && !here.starts_with("/*")) return false;
    const size_t end = end_of_special(text, at);
    if (end == std::string_view::npos) return !here.starts_with("/*");  // an unclosed comment may hide statements
    at = end;
  }
  return true;
}

}  // namespace

bool is_line_command(std::string_view first_word) {
  constexpr std::string_view kCommands[] = {
      "CAPTURE", "CLEAR",    "CLS",   "CONSISTENCY", "DESC", "DESCRIBE", "EXIT", "EXPAND", "FORMAT", "HELP",
      "HISTORY", "LANGUAGE", "LOGIN", "PAGING",      "QUIT", "SERIAL",   "SHOW", "SOURCE", "TRACING"};
  return std::ranges::any_of(kCommands,
                             [&](std::string_view command) { return equal_ignoring_case(first_word, command); });
}

void StatementSplitter::feed(std::string_view text) {
  text_.erase(0, begin_);
  begin_ = 0;
  text_.append(text);
}

// A line command ends before its line end, any other statement at its `;`.
size_t StatementSplitter::end_of_statement() const {
  bool first_word = true, in_batch = false, after_apply = false, ends_with_line = false;
  for (size_t at = begin_; at < text_.size();) {
    const size_t end =
        (language == Language::cql || ends_with_line ? end_of_special : end_of_influxql_special)(text_, at);
    if (end == std::string::npos) return end;
    if (end != at) {
      at = end;
      continue;
    }
    if (is_word_char(text_[at])) {
      size_t stop = at;
      while (stop < text_.size() && is_word_char(text_[stop])) ++stop;
      const std::string_view word = std::string_view(text_).substr(at, stop - at);
      if (first_word && equal_ignoring_case(word, "BEGIN")) in_batch = true;
      if (first_word && ends_with_its_line(word, language)) ends_with_line = true;
      if (after_apply && equal_ignoring_case(word, "BATCH")) in_batch = false;
      after_apply = equal_ignoring_case(word, "APPLY");
      first_word = false;
      at = stop;
      continue;
    }
    if (text_[at] == ';' && !in_batch) return at;
    if (ends_with_line && (text_[at] == '\n' || is_lone_carriage_return(text_, at))) return at;
    ++at;
  }
  return std::string::npos;
}

std::string StatementSplitter::take(size_t end) {
  const std::string_view all = std::string_view(text_).substr(begin_, end - begin_);
  const size_t first = std::min(all.find_first_not_of(" \t\r\n"), all.size());
  line_ = next_line_ + static_cast<size_t>(std::ranges::count(all.substr(0, first), '\n'));
  std::string statement(without_blanks(all));
  const size_t taken = std::min(end + 1, text_.size());
  next_line_ += static_cast<size_t>(std::ranges::count(std::string_view(text_).substr(begin_, taken - begin_), '\n'));
  begin_ = taken;
  return is_nothing(statement) ? std::string() : statement;
}

std::optional<std::string> StatementSplitter::next() {
  while (true) {
    const size_t end = end_of_statement();
    if (end == std::string::npos) return std::nullopt;
    if (std::string statement = take(end); !statement.empty()) return statement;
  }
}

std::string StatementSplitter::rest() { return take(text_.size()); }

std::optional<std::string> StatementSplitter::next_line() {
  const size_t end = text_.find('\n', begin_);
  if (end == std::string::npos) return std::nullopt;
  std::string line = text_.substr(begin_, end + 1 - begin_);
  begin_ = end + 1;
  ++next_line_;
  return line;
}

bool StatementSplitter::in_statement() const { return !is_nothing(std::string_view(text_).substr(begin_)); }

}  // namespace ringlet::cli
