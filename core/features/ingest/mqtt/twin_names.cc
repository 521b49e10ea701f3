// Searches the schema for the names that equal a rule's target if case is ignored.
#include "core/features/ingest/mqtt/twin_names.h"

#include <algorithm>

#include "core/base/ascii.h"
#include "core/data/identifier.h"

namespace ringlet::ingest {
namespace {

struct TargetName {
  std::string in_cql() const { return quote_if_needed(keyspace) + (table.empty() ? "" : "." + quote_if_needed(table)); }
  bool is_lower_case() const { return keyspace == lower_case(keyspace) && table == lower_case(table); }
  friend bool operator==(const TargetName&, const TargetName&) = default;

  std::string keyspace, table;  // without a table, it names the keyspace
};

// Includes `wanted` itself if that exists.
std::vector<TargetName> spellings_of(const Schema& schema, const TargetName& wanted) {
  std::vector<TargetName> found;
  for (const auto& [keyspace_name, keyspace] : schema.keyspaces) {
    if (!equal_ignoring_case(keyspace_name, wanted.keyspace)) continue;
    if (wanted.table.empty()) found.push_back({keyspace_name, ""});
    for (const auto& entry : keyspace->tables)
      if (equal_ignoring_case(entry.first, wanted.table)) found.push_back({keyspace_name, entry.first});
  }
  return found;
}

}  // namespace

Result<MqttRule> with_existing_names(const Schema& schema, MqttRule rule) {
  for (const TargetName& wanted : {TargetName{rule.keyspace, rule.table}, TargetName{rule.keyspace, ""}}) {
    const std::vector<TargetName> found = spellings_of(schema, wanted);
    if (found.empty()) continue;
    if (std::ranges::count(found, wanted) > 0) break;
    if (found.size() > 1)
      return fail(Errc::invalid, "the names " + found[0].in_cql() + " and " + found[1].in_cql() + " differ from " +
                                     wanted.in_cql() + " only in case: write the one that you mean, without quotes");
    rule.keyspace = found.front().keyspace;
    if (!wanted.table.empty()) rule.table = found.front().table;
    break;
  }
  return rule;
}

std::string cql_name_of_target(const MqttRule& rule) { return TargetName{rule.keyspace, rule.table}.in_cql(); }

std::vector<TwinName> twin_names(const Schema& schema, std::span<const MqttRule> rules) {
  std::vector<TwinName> twins;
  for (const MqttRule& rule : rules) {
    const TargetName filled{rule.keyspace, rule.table};
    for (const TargetName& other : spellings_of(schema, filled))
      if (other != filled) twins.push_back({rule.filter, filled.in_cql(), other.in_cql(), other.is_lower_case()});
  }
  return twins;
}

}  // namespace ringlet::ingest
