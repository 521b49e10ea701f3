// MqttRule: which table the messages of some topics go to, and how their payloads are read. Pure.
//
// The catalog entry "mqtt/FILTER", version 1: u8 version; keyspace, table, column and time member, each sized; u8 format; u8 policy for
// unknown members; vint nanoseconds per unit of time, or 0; u8 consistency level. Version 2 appends a byte of flags (1: flatten) and the sized
// time zone. It needs format version 3, and is written only for a rule that has one of these.
// Version 3 appends another byte of flags (1: arrival time), the count of key members, each sized, and the sized member with the points. It
// needs format version 4, and is likewise written only where it is needed.
// Version 4 appends the count of sources, each sized, and the sized column for the source's name. It needs format version 5.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "core/catalog/entry_kind.h"
#include "core/catalog/entry_limits.h"
#include "core/catalog/format_version.h"
#include "core/features/ingest/batch.h"
#include "core/replication/rules/consistency.h"

namespace ringlet::ingest {

inline constexpr std::string_view kMqttEntryPrefix = "mqtt/";
inline constexpr size_t kRulesLeast = 256;                      // the limit with any memory
inline constexpr std::string_view kListenerName = "@listener";  // stands for the listener among the names of sources

enum class PayloadFormat : uint8_t { automatic = 0, value = 1, json = 2, line = 3 };  // frozen values

struct MqttRule {
  bool applies_to(std::string_view source) const;
  bool shares_source_with(const MqttRule& other) const;
  std::string target() const { return table.empty() ? keyspace : keyspace + "." + table; }

  std::string filter;  // levels are literal, {column}, + or a final #. It may begin with $share/GROUP/
  std::string keyspace;
  std::string table;   // empty: payloads are line protocol, and each measurement is a table
  std::string column;  // for a bare value
  std::string time_member = "time";
  PayloadFormat format = PayloadFormat::automatic;
  UnknownNames unknown = UnknownNames::reject;
  int64_t time_unit_ns = 0;  // 0: a time's magnitude decides
  Consistency level = Consistency::one;
  bool flatten = false;
  std::string time_zone = {};             // of times that name none; empty: UTC
  std::vector<std::string> keys = {};     // members that identify a series
  std::string points = {};                // the member whose array holds the points; empty: none
  bool arrival_time = false;              // times in payloads are ignored
  std::vector<std::string> sources = {};  // sorted, without repeats. None: every source and the listener
  std::string source_column = {};         // the key column or tag that gets the source's name; empty: none

  friend bool operator==(const MqttRule&, const MqttRule&) = default;
};

// The settings that an administrator has given. They can be applied again, to a rule that has changed meanwhile.
struct RuleChange {
  Status check(const MqttRule& changed, const TableRef& target) const;  // Errc::invalid if it could not work there

  std::string filter;
  std::function<MqttRule(const MqttRule&)> applied_to;
  bool names_column = false, names_time_member = false, names_unknown = false;  // whose defaults depend on the table
};

EntryKind rule_entries();
Bytes encode_rule(const MqttRule& rule);
Result<MqttRule> decode_rule(std::string_view filter, BytesView bytes);
// In the order in which they are tried: at the first level that differs, a literal comes before a wildcard, and # comes last.
std::vector<MqttRule> rules_in(const CatalogEntries& entries);

Status check_filter(std::string_view filter);  // Errc::invalid
// REQUIRES for these: check_filter().
std::vector<std::string_view> named_levels(std::string_view filter);
bool has_unnamed_wildcard(std::string_view filter);
// `tags` becomes the named levels. As in a subscription, a topic that starts with $ matches no leading wildcard.
bool match_topic(std::string_view filter, std::string_view topic, std::vector<Tag>& tags);
bool filters_overlap(std::string_view a, std::string_view b);  // some topic matches both
// The first of `rules` that takes this topic from this source, or null.
const MqttRule* rule_for(std::span<const MqttRule> rules, std::string_view source, std::string_view topic,
                         std::vector<Tag>& scratch);

// The table that a rule creates. Its partition key is the source column, the named levels, `topic` unless they identify the topic,
// and the key members.
Result<TableNeeds> table_for(const MqttRule& rule);
const Column* only_column(const Table& table);      // the only regular one apart from its siblings, or null
std::string default_column(const TableRef& table);  // for a bare value
// Fills in `unknown` and an empty `column`. They depend on the table, which a stored rule's messages may have changed, so that rule's stay.
MqttRule with_defaults(MqttRule rule, std::optional<UnknownNames> unknown, const CatalogEntries& entries,
                       const TableRef& table);
// A column of the member's name takes it as a value instead, unless the rule flattens and that column is outside the key.
bool takes_time_member(const MqttRule& rule, const Table& table);
// Errc::invalid if the rule could store no message. `table` is null if it does not exist yet.
Status check_rule(const MqttRule& rule, const TableRef& table);

Status check_rule_format(const MqttRule& rule,
                         FormatVersion active);  // Errc::invalid: an older release could not read it
// The same for a new rule with a shared subscription.
Status check_share_format(const CatalogEntries& entries, const MqttRule& rule, FormatVersion active);

Result<MqttRule> find_rule(const CatalogEntries& entries, const std::string& filter);  // Errc::not_found
SetEntry entry_of(const MqttRule& rule);
// Errc::exists if a stored rule with another filter takes the same topics from one of its sources, or would need another subscription
// for some of them. A stored rule that keeps its sources passes.
Status check_other_rules(const CatalogEntries& entries, const MqttRule& rule);
// Errc::exists, Errc::invalid
Result<SetEntry> plan_new_rule(const CatalogEntries& entries, const MqttRule& rule, const EntryRoom& room = {});
Result<SetEntry> plan_rule_removal(const CatalogEntries& entries, const std::string& filter);  // Errc::not_found

}  // namespace ringlet::ingest
