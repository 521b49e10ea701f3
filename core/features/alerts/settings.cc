// Checks, encodes and restores rules.
#include "core/features/alerts/settings.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "core/catalog/entry_limits.h"
#include "core/data/time_of_day.h"
#include "core/features/alerts/status.h"

namespace ringlet::alerts {
namespace {

constexpr size_t kMutesMax = 100, kTagBytesMax = 2048, kTextBytesMax = 256;

void limit_fields(Fields& f, double& limit, std::optional<double>& clear) {
  std::optional<double> stored = limit;
  real_field(f, stored);
  if (f.is_reading()) limit = stored.value_or(0);
  real_field(f, clear);
}

// A rule that release 0.3.0 understands keeps version 1, and one that release 0.4.0 understands keeps version 2.
void rule_fields(Fields& f, Rule& r) {
  const uint8_t usual = format_needed_by(r) == kAlertsFormat ? 1 : 2;
  const uint8_t needed = format_needed_by(r) > kPlantRulesFormat ? 3 : usual;
  const uint8_t version = f.version(r.on_table_since_ms ? 4 : needed, 1, 4);
  const bool is_extended = version >= 2;
  const RuleKind last_kind = is_extended ? RuleKind::equals : RuleKind::health;
  f.choice(r.kind, version >= 3 ? RuleKind::not_equals : last_kind);
  f(r.id, r.name, r.to, r.keyspace, r.table, r.tags, r.column, r.level);
  limit_fields(f, r.limit, r.clear);
  f(r.for_ms, r.every_ms, r.late_ms, r.created_ms, r.muted_from_ms, r.muted_until_ms);
  if (is_extended) {
    limit_fields(f, r.lower, r.lower_clear);
    f(r.text, r.tag_lists, r.remind_ms);
    f.list(r.mutes, [&f](Mute& mute) { f(mute.tags, mute.from_ms, mute.until_ms); });
  }
  if (version >= 3) f(r.hours, r.time_zone);
  if (version >= 4) {
    int64_t since_ms = r.on_table_since_ms.value_or(0);
    f(since_ms, r.had_other_tags);
    if (f.is_reading()) r.on_table_since_ms = since_ms;
  }
  f.require(check(r).has_value());
}

Status check_limit(const Rule& rule) {
  if (rule.kind == RuleKind::not_equals &&
      (rule.column.empty() || rule.text.empty() || rule.text.size() > kTextBytesMax))
    return invalid("--not-equals needs --column, and a text of 1 to 256 bytes");
  if (rule.has_limit() && rule.column.empty()) return invalid("--above, --below and --equals need --column");
  if (rule.kind == RuleKind::health && !rule.column.empty()) return invalid("a health rule takes no column");
  if (rule.kind == RuleKind::equals && (rule.text.empty() || rule.text.size() > kTextBytesMax))
    return invalid("--equals needs a text of 1 to 256 bytes");
  if (!rule.has_number()) return rule.clear ? invalid("--clear needs --above or --below") : Status{};
  const double clear = rule.clear.value_or(rule.limit), lower_clear = rule.lower_clear.value_or(rule.lower);
  for (const double number : {rule.limit, clear, rule.lower, lower_clear})
    if (!std::isfinite(number)) return invalid("a limit must be a finite number");
  const bool is_below = rule.kind == RuleKind::below;
  if (is_below ? clear < rule.limit : clear > rule.limit)
    return invalid(std::string("--clear must not be ") + (is_below ? "below" : "above") + " the limit");
  if (rule.kind != RuleKind::outside) return {};
  if (rule.lower > rule.limit)
    return invalid(
        "every value would fire, because --below is greater than --above: for a band of 2 to 5, write --below 2 "
        "--above 5");
  if (lower_clear < rule.lower || lower_clear > clear)
    return invalid("a band needs this order: --below, --lower-clear, --clear, --above");
  return {};
}

size_t bytes_of_tags(const Tags& tags) {
  size_t bytes = 0;
  for (const auto& [tag, value] : tags) bytes += tag.size() + value.size();
  return bytes;
}

Status check_tags(const Rule& rule) {
  size_t bytes = bytes_of_tags(rule.tags), muted_bytes = 0;
  for (const auto& [tag, values] : rule.tag_lists) {
    if (values.empty() || rule.tags.contains(tag))
      return invalid("the tag " + one_line(tag, 64) + " needs either one value or a list that is not empty");
    bytes += tag.size();
    for (const std::string& value : values) bytes += value.size();
  }
  if (bytes > kTagBytesMax) return invalid("a rule's tags must have at most 2,048 bytes");
  for (const Mute& mute : rule.mutes) muted_bytes += bytes_of_tags(mute.tags);
  if (rule.mutes.size() > kMutesMax || muted_bytes > 2 * kTagBytesMax)
    return invalid("a rule can have at most 100 mutes, with 4,096 bytes of tags: unmute some, or mute the whole rule");
  return {};
}

void restore_rules(const EntryRestore& restore) {
  const size_t most = EntryRoom{restore.active}.limit(kRulesLeast);
  size_t room = most - std::min(most, count_under(restore.existing, kRulePrefix));
  for (const Rule& rule : rules_in(restore.backup))
    restore_entry(restore, "the alert rule " + rule.name, {std::string(kRulePrefix) + rule.name, encode(rule)}, room,
                  "", format_needed_by(rule));
}

}  // namespace

std::optional<Hours> parse_hours(std::string_view text) {
  const size_t dash = text.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const auto first = parse_time_of_day(text.substr(0, dash)), end = parse_time_of_day(text.substr(dash + 1));
  if (!first || !end || *first == *end || *first == kMinutesPerDay) return std::nullopt;
  return Hours{*first, *end};
}

const char* name_of(RuleKind kind) {
  constexpr const char* kNames[] = {"above", "below", "silent", "health", "outside", "equals", "not_equals"};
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
    if (!rule.table.empty() || !rule.tags.empty() || !rule.tag_lists.empty())
      return invalid("a health rule takes neither a table nor tags");
  } else if (rule.keyspace.empty() || rule.table.empty()) {
    return invalid("this rule needs --table KEYSPACE.TABLE");
  } else if (rule.late_ms < rule.every_ms) {
    return invalid("--late must be at least --every, or rows would be too old when they are evaluated");
  }
  if (rule.remind_ms != 0 && (rule.remind_ms < 1000 || rule.remind_ms > 366 * kDayMillis))
    return invalid("--remind must be 0, or from 1 second to 366 days");
  if (!rule.hours.empty() && !parse_hours(rule.hours))
    return invalid("--hours needs two different times of day, such as 08:00-18:00 or 22:00-06:00");
  if (rule.hours.empty() && !rule.time_zone.empty())
    return invalid("--time-zone needs --hours, such as --hours 08:00-18:00");
  TRY_STATUS(check_tags(rule));
  return check_limit(rule);
}

FormatVersion format_needed_by(const Rule& rule) {
  if (rule.kind == RuleKind::not_equals) return kNotEqualsFormat;
  if (!rule.hours.empty()) return kActiveHoursFormat;
  if (rule.on_table_since_ms) return kKeptHistoryFormat;
  const bool is_extended = rule.kind > RuleKind::health || (rule.kind == RuleKind::silent && !rule.column.empty()) ||
                           !rule.tag_lists.empty() || rule.remind_ms != 0 || !rule.mutes.empty();
  return is_extended ? kPlantRulesFormat : kAlertsFormat;
}

bool Rule::is_muted(int64_t now_ms, std::string_view series) const {
  return is_muted(now_ms) || std::ranges::any_of(mutes, [&](const Mute& mute) {
           return mute.is_active(now_ms) && has_tags(series, mute.tags);
         });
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
