// Checks, encodes and restores rules.
#include "core/features/alerts/settings.h"

#include <algorithm>
#include <bit>
#include <cmath>

namespace ringlet::alerts {
namespace {

void rule_fields(Fields& f, Rule& r) {
  f.version(1);
  f.choice(r.kind, RuleKind::health);
  f(r.id, r.name, r.to, r.keyspace, r.table, r.tags, r.column, r.level);
  std::optional<double> limit = r.limit;
  real_field(f, limit);
  if (f.is_reading()) r.limit = limit.value_or(0);
  real_field(f, r.clear);
  f(r.for_ms, r.every_ms, r.late_ms, r.created_ms, r.muted_from_ms, r.muted_until_ms);
  f.require(check(r).has_value());
}

Status check_limit(const Rule& rule) {
  if (!rule.has_limit())
    return rule.column.empty() && !rule.clear ? Status{} : invalid("--column and --clear need --above or --below");
  if (rule.column.empty()) return invalid("--above and --below need --column");
  const double clear = rule.clear.value_or(rule.limit);
  if (!std::isfinite(rule.limit) || !std::isfinite(clear)) return invalid("a limit must be a finite number");
  if (rule.kind == RuleKind::above ? clear > rule.limit : clear < rule.limit)
    return invalid(std::string("--clear must not be ") + name_of(rule.kind) + " the limit");
  return {};
}

void restore_rules(const EntryRestore& restore) {
  size_t room = kRulesMax - std::min(kRulesMax, rules_in(restore.existing).size());
  for (const Rule& rule : rules_in(restore.backup))
    restore_entry(restore, "the alert rule " + rule.name, {std::string(kRulePrefix) + rule.name, encode(rule)}, room,
                  "");
}

}  // namespace

const char* name_of(RuleKind kind) {
  constexpr const char* kNames[] = {"above", "below", "silent", "health"};
  return kNames[static_cast<size_t>(kind)];
}

Status check(const Rule& rule) {
  TRY_STATUS(check_name_and_interval(rule.name, rule.every_ms));
  if (rule.kind == RuleKind::silent && rule.for_ms < 1000) return invalid("--silent must be at least 1 second");
  if (rule.for_ms < 0 || rule.for_ms > 366 * kDayMillis) return invalid("--for and --silent must be at most 366 days");
  if (rule.late_ms < 1000 || rule.late_ms > 31 * kDayMillis) return invalid("--late must be from 1 second to 31 days");
  if (rule.level != "note" && rule.level != "warn" && rule.level != "bad")
    return invalid("--health must be note, warn or bad");
  if (rule.kind == RuleKind::health) {
    if (!rule.table.empty() || !rule.tags.empty()) return invalid("a health rule takes neither a table nor tags");
  } else if (rule.keyspace.empty() || rule.table.empty()) {
    return invalid("this rule needs --table KEYSPACE.TABLE");
  } else if (rule.late_ms < rule.every_ms) {
    return invalid("--late must be at least --every, or rows would be too old when they are evaluated");
  }
  size_t tag_bytes = 0;
  for (const auto& [tag, value] : rule.tags) tag_bytes += tag.size() + value.size();
  if (tag_bytes > 2048) return invalid("a rule's tags must have at most 2,048 bytes");
  return check_limit(rule);
}

void real_field(Fields& f, std::optional<double>& number) {
  bool is_set = number.has_value();
  f(is_set);
  if (!is_set) return;
  auto bits = std::bit_cast<uint64_t>(number.value_or(0));
  f.big_endian(bits);
  if (f.is_reading()) number = std::bit_cast<double>(bits);
}

Bytes encode(const Rule& rule) { return encode_record(rule, rule_fields); }

Result<Rule> decode_rule(BytesView bytes) { return decode_record<Rule>(bytes, rule_fields, "an alert rule"); }

std::vector<Rule> rules_in(const CatalogEntries& entries) {
  std::vector<Rule> all;
  for (const auto& [name, bytes] : entries_under(entries, kRulePrefix))
    if (auto one = decode_rule(bytes)) all.push_back(*std::move(one));
  return all;
}

EntryKind rule_entries() { return {.prefix = kRulePrefix, .restore = restore_rules, .noun = "the alert rule"}; }

}  // namespace ringlet::alerts
