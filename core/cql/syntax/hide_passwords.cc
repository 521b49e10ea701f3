// Looks for the word alone: a text that does not parse has its secrets all the same.
#include "core/cql/syntax/hide_passwords.h"

#include <algorithm>
#include <cstddef>

#include "core/base/ascii.h"
#include "core/base/uuid.h"
#include "core/cql/syntax/lexer.h"
#include "core/cql/syntax/parser.h"

namespace ringlet::cql {
namespace {

constexpr std::string_view kWord = "password", kStars = "'*******'";

size_t find_word(std::string_view text, size_t from) {
  const auto same = [](char a, char b) { return to_lower(a) == b; };
  const auto at =
      std::search(text.begin() + static_cast<std::ptrdiff_t>(from), text.end(), kWord.begin(), kWord.end(), same);
  return static_cast<size_t>(at - text.begin());
}

// Behind the quote that ends the string which begins at `at`: '' stands for one within it, and $$ ends what $$ began.
size_t end_of_string(std::string_view text, size_t at) {
  if (text[at] == '$') {
    const size_t end = text.find("$$", at + 2);
    return end == std::string_view::npos ? text.size() : end + 2;
  }
  for (++at; at < text.size(); ++at) {
    if (text[at] != '\'') continue;
    if (at + 1 == text.size() || text[at + 1] != '\'') return at + 1;
    ++at;
  }
  return text.size();
}

// Where a comment or the end of a string stands behind the word, the next quote need not begin the password: nothing more is shown.
bool is_unclear(std::string_view between) {
  return between == kWord || between.contains("/*") || between.contains("--") || between.contains("//");
}

bool is_of_a_word(char c) {
  return c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

// Behind the constant that begins at `at`; there, where none does.
size_t end_of_constant(std::string_view text, size_t at) {
  constexpr size_t kUuidChars = 36;
  if (text[at] == '\'' || text.substr(at, 2) == "$$") return end_of_string(text, at);
  if (at > 0 && is_of_a_word(text[at - 1])) return at;
  if (text.size() - at >= kUuidChars && parse_uuid(text.substr(at, kUuidChars))) return at + kUuidChars;
  if (text[at] < '0' || text[at] > '9') return at;
  while (at < text.size() && (is_of_a_word(text[at]) || text[at] == '.')) ++at;
  return at;
}

}  // namespace

std::string without_constants(std::string_view text) {
  std::string shape;
  for (size_t at = 0; at < text.size();) {
    const size_t end = end_of_constant(text, at);
    shape += end == at ? text[at] : '?';
    at = std::max(end, at + 1);
  }
  return shape;
}

std::string hide_passwords(std::string_view text) {
  std::string shown;
  size_t done = 0;
  for (size_t word = find_word(text, 0); word < text.size(); word = find_word(text, done)) {
    const size_t begin = std::min(text.find('\'', word), text.find("$$", word));
    if (begin == std::string_view::npos) break;
    if (is_unclear(text.substr(word, begin - word)))
      return shown + std::string(text.substr(done, word - done)) + std::string(kStars);
    shown += text.substr(done, begin - done);
    shown += kStars;
    done = end_of_string(text, begin);
  }
  shown += text.substr(done);
  return shown;
}

std::string hide_secrets(std::string_view text) {
  if (parse_statement(text)) return hide_passwords(text);
  std::string shown;
  Lexer lexer(text);
  for (int words = 0; words < 2; ++words) {
    const Lexeme token = lexer.next();
    if (token.kind != TokenKind::word || token.keyword == K_NONE) break;
    shown += std::string(token.text) + " ";
  }
  return shown + "*******";
}

}  // namespace ringlet::cql
