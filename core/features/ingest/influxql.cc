// A statement is a list of words, and a quoted word is never a keyword.
#include "core/features/ingest/influxql.h"

#include <span>
#include <vector>

#include "core/base/ascii.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kWordsMax = 32;
constexpr std::string_view kBlanks = " \t\r\n", kEnds = " \t\r\n;";

struct Word {
  std::string text;
  bool is_quoted = false;
};

std::optional<std::vector<Word>> words_of(std::string_view text) {
  std::vector<Word> words;
  while (text.find_first_not_of(kEnds) != text.npos) {
    text.remove_prefix(text.find_first_not_of(kBlanks));
    if (text.starts_with(';') || words.size() == kWordsMax) return std::nullopt;
    Word& word = words.emplace_back(Word{.is_quoted = text.starts_with('"')});
    const std::string_view ends = word.is_quoted ? "\"" : kEnds;
    size_t at = word.is_quoted ? 1 : 0;
    for (; at < text.size() && !ends.contains(text[at]); ++at) {
      if (word.is_quoted && text[at] == '\\' && at + 1 < text.size()) ++at;
      word.text += text[at];
    }
    if (word.is_quoted && at++ == text.size()) return std::nullopt;
    text.remove_prefix(at);
  }
  return words;
}

// Removes the words from the front if they match. A null in the pattern stands for a name, which goes to `name`.
bool take(std::span<const Word>& words, std::initializer_list<const char*> pattern, std::string* name = nullptr) {
  if (words.size() < pattern.size()) return false;
  const Word* word = words.data();
  for (const char* keyword : pattern) {
    if (keyword == nullptr)
      *name = word->text;
    else if (word->is_quoted || !equal_ignoring_case(word->text, keyword))
      return false;
    ++word;
  }
  words = words.subspan(pattern.size());
  return true;
}

}  // namespace

std::optional<InfluxStatement> parse_influxql(std::string_view text) {
  using Kind = InfluxStatement::Kind;
  const auto all = words_of(text);
  if (!all) return std::nullopt;
  std::span<const Word> words = *all;
  InfluxStatement statement;
  if (take(words, {"create", "database", nullptr}, &statement.database)) {
    statement.kind = Kind::create_database;
    if (!words.empty() && !take(words, {"with"})) return std::nullopt;
    std::span<const Word> last = words.last(std::min<size_t>(words.size(), 2));
    if (take(last, {"name", nullptr}, &statement.policy)) words = words.first(words.size() - 2);
    statement.has_options = !words.empty();
    return statement;
  }
  if (take(words, {"create", "retention", "policy", nullptr}, &statement.policy)) {
    statement.kind = Kind::create_policy;
    if (!take(words, {"on", nullptr}, &statement.database)) return std::nullopt;
    statement.has_options = !words.empty();
    return statement;
  }
  if (take(words, {"show", "retention", "policies"})) {
    statement.kind = Kind::show_policies;
    take(words, {"on", nullptr}, &statement.database);
  } else if (!take(words, {"show", "databases"})) {
    return std::nullopt;
  }
  return words.empty() ? std::optional(statement) : std::nullopt;
}

std::string bucket_name(std::string_view database, std::string_view policy) {
  return std::string(database) + '/' + std::string(policy);
}

}  // namespace ringlet::ingest
