// What is never closed, a string or a comment, ends with the text: the shell asks about statements that are still being typed.
#include "cli/shell/cql_words.h"

#include <algorithm>

#include "core/base/ascii.h"

namespace ringlet::cli {
namespace {

bool is_letter(char c) {
  return static_cast<unsigned char>(c) >= 0x80 || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') ||
         (c >= 'A' && c <= 'Z') || c == '_';
}

size_t after(std::string_view text, std::string_view mark, size_t from) {
  const size_t end = text.find(mark, from);
  return end == std::string_view::npos ? text.size() : end + mark.size();
}

CqlWord quoted(std::string_view text, size_t at) {
  const char quote = text[at];
  CqlWord word{quote == '"' ? CqlWord::Kind::name : CqlWord::Kind::string, "", at, text.size()};
  for (size_t i = at + 1; i < text.size(); ++i) {
    if (text[i] == quote && i + 1 < text.size() && text[i + 1] == quote)
      ++i;
    else if (text[i] == quote)
      return word.end = i + 1, word;
    word.text += text[i];
  }
  return word;
}

}  // namespace

std::vector<CqlWord> cql_words(std::string_view text) {
  std::vector<CqlWord> words;
  for (size_t at = 0; at < text.size();) {
    const std::string_view here = text.substr(at);
    if (here.starts_with("--") || here.starts_with("//")) {
      at = std::min(after(text, "\n", at), after(text, "\r", at));
    } else if (here.starts_with("/*")) {
      at = after(text, "*/", at + 2);
    } else if (here[0] == '\'' || here[0] == '"') {
      words.push_back(quoted(text, at));
      at = words.back().end;
    } else if (is_letter(here[0])) {
      size_t end = at;
      while (end < text.size() && is_letter(text[end])) ++end;
      words.push_back({CqlWord::Kind::word, std::string(text.substr(at, end - at)), at, end});
      at = end;
    } else {
      if (static_cast<unsigned char>(here[0]) > ' ')
        words.push_back({CqlWord::Kind::mark, std::string(1, here[0]), at, at + 1});
      ++at;
    }
  }
  return words;
}

std::string first_word(std::string_view statement) {
  const auto words = cql_words(statement.substr(0, 4096));
  return words.empty() || words[0].kind != CqlWord::Kind::word ? "" : upper_case(words[0].text);
}

}  // namespace ringlet::cli
