// Alert rules, as the catalog stores them from format version 3 on. Pure.
#pragma once

#include "core/catalog/entry_kind.h"
#include "core/features/alerts/entries.h"

namespace ringlet::alerts {

inline constexpr std::string_view kRulePrefix = "alert/";
inline constexpr size_t kRulesMax = 500;

using Tags = std::map<std::string, std::string>;

enum class RuleKind : uint8_t { above, below, silent, health };

struct Rule {
  std::string name{};
  RuleKind kind = RuleKind::above;
  std::vector<std::string> to{};  // without destinations, it shows only in the status and the history
  std::string keyspace{}, table{};
  Tags tags{};           // a series must have all of them
  std::string column{};  // for above and below, as are the next two
  double limit = 0;
  std::optional<double> clear{};  // none: the limit
  int64_t for_ms = 0;             // how long the value, the silence or the finding must last
  std::string level = "warn";     // for health: note, warn or bad
  int64_t every_ms = 30'000, late_ms = 3'600'000;

  // Set by the service. Times are milliseconds since 1970.
  Id id = 0;
  int64_t created_ms = 0, muted_from_ms = 0, muted_until_ms = 0;

  bool has_limit() const { return kind == RuleKind::above || kind == RuleKind::below; }
  // A clock that is set back must not prolong the muting. The minute allows for the clocks of other nodes.
  bool is_muted(int64_t now_ms) const { return muted_from_ms <= now_ms + 60'000 && now_ms < muted_until_ms; }
};

const char* name_of(RuleKind kind);

// Errc::invalid says what is wrong.
Status check(const Rule& rule);

Bytes encode(const Rule& rule);
Result<Rule> decode_rule(BytesView bytes);
void real_field(Fields& f, std::optional<double>& number);

// In the order of their names.
std::vector<Rule> rules_in(const CatalogEntries& entries);

EntryKind rule_entries();

}  // namespace ringlet::alerts
