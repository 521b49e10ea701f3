// Alert rules, as the catalog stores them from format version 3 on. Pure.
#pragma once

#include "core/catalog/entry_kind.h"
#include "core/features/alerts/entries.h"

namespace ringlet::alerts {

inline constexpr std::string_view kRulePrefix = "alert/";
inline constexpr size_t kRulesLeast = 500;            // the limit with any memory (core/catalog/entry_limits.h)
inline constexpr FormatVersion kPlantRulesFormat{4};  // of all that release 0.3.0 lacks
inline constexpr FormatVersion kActiveHoursFormat{5}, kNotEqualsFormat{5}, kKeptHistoryFormat{5};

using Tags = std::map<std::string, std::string>;

enum class RuleKind : uint8_t { above, below, silent, health, outside, equals, not_equals };

struct Mute {
  // A clock that is set back must not prolong the muting. The minute allows for the clocks of other nodes.
  bool is_active(int64_t now_ms) const { return from_ms <= now_ms + 60'000 && now_ms < until_ms; }

  Tags tags{};  // a series must have all of them in its name
  int64_t from_ms = 0, until_ms = 0;
};

struct Rule {
  std::string name{};
  RuleKind kind = RuleKind::above;
  std::vector<std::string> to{};  // without destinations, it shows only in the status and the history
  std::string keyspace{}, table{};
  Tags tags{};                    // a series must have all of them
  std::string column{};           // for silence it may be empty: any row counts
  double limit = 0;               // of a band, the upper one
  std::optional<double> clear{};  // none: the limit
  int64_t for_ms = 0;             // how long the value, the silence or the finding must last
  std::string level = "warn";     // for health: note, warn or bad
  int64_t every_ms = 30'000, late_ms = 3'600'000;
  double lower = 0;  // of a band
  std::optional<double> lower_clear{};
  std::string text{};                                        // for equals and not_equals
  std::map<std::string, std::set<std::string>> tag_lists{};  // a series must have one value of each
  int64_t remind_ms = 0;                                     // 0: a firing alert is sent once
  std::string hours{}, time_zone{};                          // such as 22:00-06:00; empty: all day, and UTC

  // Set by the service. Times are milliseconds since 1970.
  Id id = 0;
  int64_t created_ms = 0, muted_from_ms = 0, muted_until_ms = 0;
  std::vector<Mute> mutes{};  // of some of its series
  // If it has replaced a rule on the same table: since when rules of its name have watched that table, and whether one had other tags.
  std::optional<int64_t> on_table_since_ms{};
  bool had_other_tags = false;

  bool has_limit() const { return kind != RuleKind::silent && kind != RuleKind::health; }  // or a band, or a text
  bool has_text() const { return kind == RuleKind::equals || kind == RuleKind::not_equals; }
  bool has_number() const { return has_limit() && !has_text(); }
  bool is_muted(int64_t now_ms) const { return Mute{{}, muted_from_ms, muted_until_ms}.is_active(now_ms); }
  bool is_muted(int64_t now_ms, std::string_view series) const;
};

struct Hours {  // in minutes of the day; they cross midnight if `end` is less
  int64_t first = 0, end = 0;
};
std::optional<Hours> parse_hours(std::string_view text);

const char* name_of(RuleKind kind);

// Errc::invalid says what is wrong.
Status check(const Rule& rule);
FormatVersion format_needed_by(const Rule& rule);

Bytes encode(const Rule& rule);
Result<Rule> decode_rule(BytesView bytes);
void real_field(Fields& f, std::optional<double>& number);

// In the order of their names.
std::vector<Rule> rules_in(const CatalogEntries& entries);

EntryKind rule_entries();

}  // namespace ringlet::alerts
