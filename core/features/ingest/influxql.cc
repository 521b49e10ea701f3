// A statement is a list of words, and a quoted word is never a keyword.
#include "core/features/ingest/influxql.h"

#include <algorithm>
#include <charconv>
#include <span>
#include <vector>

#include "core/base/ascii.h"
#include "core/data/retention_limits.h"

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

// Such as 52w, 168h0m0s or INF, in seconds. It is rounded up, and more than the longest max_age is forever.
std::optional<uint64_t> influx_duration(std::string_view text) {
  struct Unit {
    std::string_view name;
    uint64_t seconds, per_second;
  };
  constexpr Unit kUnits[] = {{"ns", 1, 1'000'000'000}, {"u", 1, 1'000'000}, {"µ", 1, 1'000'000},
                             {"ms", 1, 1000},          {"s", 1, 1},         {"m", 60, 1},
                             {"h", 3600, 1},           {"d", 86400, 1},     {"w", 604800, 1}};
  constexpr uint64_t kForever = kRetentionSecondsMax + 1;
  if (equal_ignoring_case(text, "inf")) return 0;
  uint64_t sum = 0;
  do {
    uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    text.remove_prefix(static_cast<size_t>(end - text.data()));
    const Unit* const unit =
        std::ranges::find_if(kUnits, [text](const Unit& one) { return text.starts_with(one.name); });
    if (error != std::errc() || unit == std::end(kUnits)) return std::nullopt;
    text.remove_prefix(unit->name.size());
    number = number / unit->per_second + (number % unit->per_second == 0 ? 0 : 1);
    sum = std::min(sum + std::min(number, kForever) * unit->seconds, kForever);
  } while (!text.empty());
  return sum == kForever ? 0 : sum;
}

// InfluxDB's replication and shards mean nothing here.
std::optional<InfluxStatement> with_clauses(InfluxStatement statement, std::span<const Word> words) {
  const bool is_database = statement.kind == InfluxStatement::Kind::create_database;
  for (std::string value; !words.empty();) {
    if (is_database && take(words, {"name", nullptr}, &statement.policy)) continue;
    statement.has_options = true;
    if (!statement.duration_seconds && take(words, {"duration", nullptr}, &value)) {
      statement.duration_seconds = influx_duration(value);
      if (!statement.duration_seconds) return std::nullopt;
    } else if (!is_database && take(words, {"default"})) {
      statement.is_default = true;
    } else if (!take(words, {"replication", nullptr}, &value) && !take(words, {"shard", "duration", nullptr}, &value)) {
      return std::nullopt;
    }
  }
  return statement;
}

}  // namespace

[[gnu::cold]] std::optional<InfluxStatement> parse_influxql(std::string_view text) {
  using Kind = InfluxStatement::Kind;
  const auto all = words_of(text);
  if (!all) return std::nullopt;
  std::span<const Word> words = *all;
  InfluxStatement statement;
  if (take(words, {"create", "database", nullptr}, &statement.database)) {
    statement.kind = Kind::create_database;
    if (!words.empty() && !take(words, {"with"})) return std::nullopt;
    return with_clauses(std::move(statement), words);
  }
  if (const bool creates = take(words, {"create"}); creates || take(words, {"alter"})) {
    statement.kind = creates ? Kind::create_policy : Kind::alter_policy;
    if (!take(words, {"retention", "policy", nullptr}, &statement.policy) ||
        !take(words, {"on", nullptr}, &statement.database))
      return std::nullopt;
    return with_clauses(std::move(statement), words);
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
