// Checks, encodes and restores rules and destinations.
#include "core/features/alerts/settings.h"

#include <algorithm>
#include <bit>
#include <cmath>

namespace ringlet::alerts {
namespace {

constexpr int64_t kDayMillis = 86'400'000;

void destination_fields(Fields& f, Destination& d) {
  f.version(1);
  f.choice(d.format, Format::heartbeat);
  f(d.id, d.name, d.url, d.authorization, d.ca_pem, d.every_ms, d.is_paused);
  f.secret(true, "the URL of alert destination ", d.name);
  f.secret(!d.authorization.empty(), "the authorization of alert destination ", d.name);
  f.require(check(d).has_value());
}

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

Status check_name_and_interval(std::string_view name, int64_t every_ms) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  if (name.empty() || name.size() > 48 || name.find_first_not_of(kAllowed) != name.npos)
    return invalid("a name must have 1 to 48 letters, digits, underscores or hyphens");
  if (every_ms < 1000 || every_ms > kDayMillis) return invalid("--every must be from 1 second to 1 day");
  return {};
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

// `room` is the number of such entries that may still be added.
void restore_entry(const EntryRestore& restore, const std::string& what, SetEntry entry, size_t& room,
                   const std::string& remark) {
  Status allowed = require_format(restore.active, kAlertsFormat, "it");
  if (room == 0) allowed = invalid("there are too many");
  if (restore.existing.contains(entry.name)) allowed = invalid("one of that name exists");
  restore.notes.push_back(allowed ? "restored " + what + remark
                                  : what + " was not restored: " + allowed.error().detail);
  if (!allowed) return;
  --room;
  restore.changes.emplace_back(std::move(entry));
}

void restore_destinations(const EntryRestore& restore) {
  size_t room = kDestinationsMax - std::min(kDestinationsMax, destinations_in(restore.existing).size());
  for (Destination& one : destinations_in(restore.backup)) {
    one.is_paused |= !restore.takes_over;
    // An earlier restore of the same backup has left it paused.
    Destination paused = one;
    paused.is_paused = true;
    if (const auto known = restore.existing.find(std::string(kDestinationPrefix) + one.name);
        !one.is_paused && known != restore.existing.end() && known->second == encode(paused)) {
      restore.changes.emplace_back(SetEntry{known->first, encode(one)});
      restore.notes.push_back("resumed the alert destination " + one.name);
      continue;
    }
    restore_entry(restore, "the alert destination " + one.name,
                  {std::string(kDestinationPrefix) + one.name, encode(one)}, room,
                  one.is_paused ? ", paused: `ringlet alert destination resume " + one.name + "` starts it" : "");
  }
}

void restore_rules(const EntryRestore& restore) {
  size_t room = kRulesMax - std::min(kRulesMax, rules_in(restore.existing).size());
  for (const Rule& rule : rules_in(restore.backup))
    restore_entry(restore, "the alert rule " + rule.name, {std::string(kRulePrefix) + rule.name, encode(rule)}, room,
                  "");
}

}  // namespace

const char* name_of(Format format) {
  constexpr const char* kNames[] = {"json", "text", "alertmanager", "heartbeat"};
  return kNames[static_cast<size_t>(format)];
}

const char* name_of(RuleKind kind) {
  constexpr const char* kNames[] = {"above", "below", "silent", "health"};
  return kNames[static_cast<size_t>(kind)];
}

std::string masked_url(std::string_view url) {
  const size_t scheme = url.find("://");
  if (scheme == url.npos) return "***";
  std::string_view host = url.substr(scheme + 3);
  host = host.substr(0, host.find_first_of("/?#"));
  return std::string(url.substr(0, scheme + 3)).append(host.substr(host.rfind('@') + 1)) + "/***";
}

Status check(const Destination& destination) {
  if (!destination.url.starts_with("http://") && !destination.url.starts_with("https://"))
    return invalid("the URL must start with http:// or https://");
  for (const std::string* text : {&destination.url, &destination.authorization})
    if (text->size() > 4096 || std::ranges::any_of(*text, [](unsigned char c) { return c < ' ' || c > '~'; }))
      return invalid("a URL or an authorization must have at most 4,096 printable ASCII characters");
  if (destination.ca_pem.size() > 16384) return invalid("the CA's certificates must have at most 16 KiB");
  return check_name_and_interval(destination.name, destination.every_ms);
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

Bytes encode(const Destination& destination) { return encode_record(destination, destination_fields); }
Bytes encode(const Rule& rule) { return encode_record(rule, rule_fields); }

Result<Destination> decode_destination(BytesView bytes) {
  return decode_record<Destination>(bytes, destination_fields, "an alert destination");
}

Result<Rule> decode_rule(BytesView bytes) { return decode_record<Rule>(bytes, rule_fields, "an alert rule"); }

std::vector<Destination> destinations_in(const CatalogEntries& entries) {
  std::vector<Destination> all;
  for (const auto& [name, bytes] : entries_under(entries, kDestinationPrefix))
    if (auto one = decode_destination(bytes)) all.push_back(*std::move(one));
  return all;
}

std::vector<Rule> rules_in(const CatalogEntries& entries) {
  std::vector<Rule> all;
  for (const auto& [name, bytes] : entries_under(entries, kRulePrefix))
    if (auto one = decode_rule(bytes)) all.push_back(*std::move(one));
  return all;
}

EntryKind destination_entries() {
  const auto secrets = [](BytesView value, SecretNames& names) {
    find_secrets<Destination>(value, destination_fields, names);
  };
  const auto is_paused = [](BytesView value) {
    const auto destination = decode_record<Destination>(value, destination_fields, "");
    return destination && destination->is_paused;
  };
  return {.prefix = kDestinationPrefix,
          .find_secrets = secrets,
          .restore = restore_destinations,
          .noun = "the alert destination",
          .is_paused = is_paused,
          .resume_command = "ringlet alert destination resume"};
}

EntryKind rule_entries() { return {.prefix = kRulePrefix, .restore = restore_rules, .noun = "the alert rule"}; }

}  // namespace ringlet::alerts
