// CREATE, ALTER and DROP KEYSPACE.
#include <algorithm>
#include <charconv>

#include "core/base/error_payload.h"
#include "core/base/limits.h"
#include "core/base/numbers.h"
#include "core/data/identifier.h"
#include "core/data/keyspace_retention.h"
#include "core/query/ddl/schema_plan.h"
#include "core/query/ddl/statement_properties.h"
#include "core/query/system/system_tables.h"
#include "core/replication/rules/placement.h"
#include "core/replication/rules/replication_change.h"

namespace ringlet {
namespace {

using Map = StatementProperties::Map;
constexpr std::string_view kLocator = "org.apache.cassandra.locator.";
constexpr const char* kFactor = "replication_factor";

std::unexpected<Error> config(std::string detail) { return fail(Errc::config, std::move(detail)); }

Status check_factor(const std::string& factor) {
  int number = -1;
  const auto [end, error] = std::from_chars(factor.data(), factor.data() + factor.size(), number);
  if (error == std::errc() && end == factor.data() + factor.size() && number >= 0) return {};
  return config("Replication factor must be numeric and not negative; found " + factor);
}

struct Replication {
  const std::string& keyspace;
  const DataCenters& data_centers;
  std::vector<std::string>& warnings;

  Result<Map> stored(Map given, const Map& previous) const {
    const auto named = given.extract("class");
    if (named.empty() || named.mapped().empty()) return config("Missing replication strategy class");
    std::string name = named.mapped();
    if (name.find('.') == name.npos) name = std::string(kLocator) + name;
    const std::string simple = name.starts_with(kLocator) ? name.substr(kLocator.size()) : "";
    if (simple == "LocalStrategy")
      return fail(Errc::invalid, "Unable to use given strategy class: LocalStrategy is reserved for internal use.");
    if (simple != "SimpleStrategy" && simple != "NetworkTopologyStrategy")
      return config("Unable to find replication strategy class '" + name + "'");
    if (simple == "SimpleStrategy" && given == Map{{kFactor, kFollowingFactor}})
      return following_replication(count_nodes(data_centers));
    TRY(Map options, simple == "SimpleStrategy" ? simple_options(std::move(given), previous)
                                                : network_options(std::move(given), previous));
    for (const auto& [key, factor] : options) warn_above_nodes(key, factor);
    options["class"] = name;
    return options;
  }

 private:
  // Without a factor: the one that the keyspace had, else one copy.
  Result<Map> simple_options(Map given, const Map& previous) const {
    const auto before = previous.find(kFactor);
    given.emplace(kFactor, before == previous.end() ? "1" : before->second);
    if (given.size() > 1) return unrecognized(given, "SimpleStrategy");
    TRY_STATUS(check_factor(given[kFactor]));
    return given;
  }

  // replication_factor stands for every data center that is not named; an ALTER never changes those that were. Nothing at all:
  // what the keyspace had, else one copy in each.
  Result<Map> network_options(Map given, const Map& previous) const {
    std::optional<std::string> factor;
    if (const auto named = given.extract(kFactor)) {
      factor = named.mapped();
    } else if (given.empty()) {
      const auto before = previous.find(kFactor);
      factor = before == previous.end() ? "1" : before->second;
    }
    if (factor) {
      for (const auto& [key, value] : previous)
        if (key != "class" && key != kFactor) given.emplace(key, value);
      for (const auto& [name, nodes] : data_centers) given.emplace(name, *factor);
    }
    for (const auto& [key, value] : given) {
      if (!data_centers.contains(key)) return unrecognized(given, "NetworkTopologyStrategy");
      TRY_STATUS(check_factor(value));
    }
    std::erase_if(given, [](const auto& entry) { return entry.second == "0"; });
    return given;
  }

  std::unexpected<Error> unrecognized(const Map& given, const std::string& strategy) const {
    const bool is_simple = strategy == "SimpleStrategy";
    std::string strange, known;
    for (const auto& [key, value] : given)
      if (is_simple ? key != kFactor : !data_centers.contains(key)) strange += (strange.empty() ? "" : ", ") + key;
    for (const auto& [name, nodes] : data_centers) known += (known.empty() ? "" : ", ") + name;
    return config("Unrecognized strategy option {" + strange + "} passed to " + strategy + " for keyspace " + keyspace +
                  (is_simple ? "" : ": the data centers are: " + known));
  }

  void warn_above_nodes(const std::string& where, const std::string& factor) const {
    uint32_t nodes = 0, wanted = 0;
    for (const auto& [name, count] : data_centers)
      if (where == kFactor || where == name) nodes += count;
    std::from_chars(factor.data(), factor.data() + factor.size(), wanted);
    if (wanted <= nodes) return;
    warnings.push_back("Your replication factor " + factor + " for keyspace " + keyspace +
                       " is higher than the number of nodes " + std::to_string(nodes) +
                       (where == kFactor ? "" : " for datacenter " + where));
  }
};

Status apply_retention(const Map& given, const Keyspace& before, KeyspaceOptions& options,
                       std::vector<std::string>& warnings) {
  if (given.contains("keyspace")) return config("retention: a keyspace takes only max_bytes and max_age");
  TRY(const RetentionLimits limits, parse_retention(given));
  options.max_bytes = limits.max_bytes;
  options.max_age_seconds = limits.max_age_seconds;
  if (const size_t followers = count_followers(before); limits.any() && followers < before.tables.size())
    warnings.push_back("The retention of " + before.name + " applies to " + grouped(followers) + " of its " +
                       counted(before.tables.size(), "table") +
                       ", and to those that line protocol and MQTT create. Add another with ALTER TABLE ... WITH "
                       "retention = {'keyspace': true}");
  return {};
}

// A node cannot know that a table is empty in the whole ring, so every table counts as having rows.
Status apply_duration(const std::string& duration, const Keyspace& before, KeyspaceOptions& options) {
  TRY(RetentionLimits limits, parse_retention(duration == "0s" ? Map{} : Map{{"max_age", duration}}));
  const uint64_t was = before.options.max_age_seconds, wanted = limits.max_age_seconds;
  options.max_age_seconds = wanted;
  if (wanted == 0 || (was != 0 && wanted >= was) || count_followers(before) == 0) return {};
  limits.max_bytes = options.max_bytes;
  std::string entries;
  for (const auto& [key, value] : retention_option(limits))
    entries += (entries.empty() ? "'" : ", '") + key + "': '" + value + "'";
  return fail(Errc::invalid,
              "the duration was not set, because it would shorten the retention of existing rows. To remove older "
              "rows, run this in CQL: ALTER KEYSPACE " +
                  quote_if_needed(before.name) + " WITH retention = {" + entries + "}");
}

// What InfluxDB's routes ask for. As part of a statement, it is checked against the schema that it changes.
Status apply_influxdb(const Map& given, const Keyspace& before, KeyspaceOptions& options) {
  constexpr size_t kInfluxNameBytesMax = 512;
  for (const auto& [key, value] : given) {
    if (key == "duration")
      TRY_STATUS(apply_duration(value, before, options));
    else if ((key == "database" || key == "policy") && value.size() <= kInfluxNameBytesMax)
      (key == "database" ? options.database : options.policy) = value;
    else
      return config("influxdb: invalid option '" + key +
                    "'; it takes a duration, and a database and a policy of at most 512 bytes");
  }
  return {};
}

// Applies the properties of CREATE or ALTER to `put`, which comes with the values that hold where a property is not
// written.
Result<std::vector<std::string>> apply_properties(const cql::PropertyMap& written, const SchemaPlanning& planning,
                                                  const Keyspace& before, PutKeyspace& put) {
  std::vector<std::string> warnings;
  TRY(StatementProperties properties, StatementProperties::of(written));
  TRY(auto replication, properties.map("replication"));
  TRY(const auto durable, properties.boolean("durable_writes"));
  TRY(const auto retention, properties.map("retention"));
  TRY(const auto influxdb, properties.map("influxdb"));
  if (retention || influxdb) TRY_STATUS(check_user_keyspace(put.name));
  if (retention) TRY_STATUS(apply_retention(*retention, before, put.options, warnings));
  if (influxdb) TRY_STATUS(apply_influxdb(*influxdb, before, put.options));
  for (const char* ignored : {"tablets", "storage"})
    if (properties.ignore(ignored)) warnings.push_back(std::string("Property '") + ignored + "' has no effect here");
  TRY_STATUS(properties.nothing_left());
  if (!replication && put.replication.empty()) return fail(Errc::invalid, "Missing mandatory option 'replication'");
  if (replication) {
    TRY(put.replication, Replication(put.name, planning.data_centers, warnings)
                             .stored(std::move(*replication), shown_replication(put.replication)));
  }
  put.durable_writes = durable.value_or(put.durable_writes);
  if (durable == false && !is_system_keyspace(put.name))
    warnings.push_back("With durable_writes = false, writes to " + put.name +
                       " bypass the commit log, so a crash or power cut loses all writes since a table's last flush: "
                       "use it only for expendable data");
  return warnings;
}

}  // namespace

SchemaPlan plan_create_keyspace(const cql::CreateKeyspace& create, const Schema& schema,
                                const SchemaPlanning& planning) {
  // Unlike all other DDL on system keyspaces, CREATE is refused as invalid, not as unauthorized: nobody has rights on
  // what is yet to be made.
  const bool replicated_system = replicated_system_keyspace(create.name) != nullptr;
  if (is_system_keyspace(create.name) && !replicated_system)
    return fail(Errc::invalid, "System keyspace '" + create.name + "' is not user-modifiable");
  TRY_STATUS(check_keyspace_name(create.name));
  PutKeyspace put{create.name, {}, true};
  TRY(auto warnings, apply_properties(create.properties, planning, Keyspace{}, put));
  const KeyspaceRef known = schema.keyspace(create.name);
  if (replicated_system || (known && !is_own_telemetry(*known))) {
    if (create.if_not_exists) return std::nullopt;
    return fail(Errc::already_exists, "Cannot add existing keyspace \"" + create.name + "\"",
                AlreadyExists{create.name, ""});
  }
  if (!known && schema.keyspaces.size() >= kKeyspacesMax)
    return fail(Errc::invalid, "there may be at most " + std::to_string(kKeyspacesMax) + " keyspaces: drop one first");
  auto plan = schema_plan(schema, std::move(put), "CREATED", "KEYSPACE", create.name);
  plan.warnings = std::move(warnings);
  return plan;
}

SchemaPlan plan_alter_keyspace(const cql::AlterKeyspace& alter, const Schema& schema, const SchemaPlanning& planning) {
  KeyspaceRef keyspace = schema.keyspace(alter.name);
  if (!keyspace) keyspace = replicated_system_keyspace(alter.name);
  if (!keyspace) {
    TRY_STATUS(check_user_keyspace(alter.name));
    if (alter.if_exists) return std::nullopt;
    TRY(keyspace, existing_keyspace(schema, alter.name));
  }
  PutKeyspace put{alter.name, keyspace->replication, keyspace->durable_writes, keyspace->options};
  TRY(auto warnings, apply_properties(alter.properties, planning, *keyspace, put));
  const bool moves_rows = !keyspace->tables.empty() && put.replication != keyspace->replication;
  if (moves_rows && ReplicationFactors::of(put.replication).total == 0)
    warnings.push_back("The keyspace " + alter.name +
                       " has no replicas now, so a cleanup or a decommission deletes its rows: set its earlier "
                       "replication again to keep them");
  auto plan = schema_plan(schema, std::move(put), "UPDATED", "KEYSPACE", alter.name);
  plan.warnings = std::move(warnings);
  return plan;
}

Status stage_replication(PlannedSchemaChange& planned, const Schema& schema, const DataCenters& nodes,
                         FormatVersion format) {
  for (CatalogChange& change : planned.command.changes) {
    auto* put = std::get_if<PutKeyspace>(&change);
    if (put == nullptr) continue;
    if (follows_nodes(put->replication))
      TRY_STATUS(require_format(format, kReplicationNotesFormat, "the replication factor 'auto'"));
    const KeyspaceRef before = schema.keyspace(put->name);
    if (!before || before->replication == put->replication) continue;
    const bool is_staged = format >= kReplicationNotesFormat;
    if (is_staged) put->replication = staged_replication(*before, std::move(put->replication), nodes);
    const std::string wait =
        "run `ringlet repair " + put->name + "` on every node to wait for that. If a node is down, ";
    if (is_filling(put->replication))
      planned.warnings.push_back(
          "The nodes are copying the rows of " + put->name +
          " to their new replicas, and only the former replicas serve reads until they finish: " + wait +
          "the copy waits until it is back or removed");
    else if (!before->tables.empty() && count_nodes(nodes) > 1 && ReplicationFactors::of(put->replication).total > 0 &&
             !(is_staged &&
               keeps_replicas(stable_replication(before->replication), stable_replication(put->replication))))
      planned.warnings.push_back("The nodes are streaming the rows of " + put->name +
                                 " to their new replicas, and reads may miss rows until they finish: " + wait +
                                 "reads miss the rows that only it has, and the repair fails, until it is back");
  }
  return {};
}

SchemaPlan plan_drop_keyspace(const cql::DropKeyspace& drop, const Schema& schema, const SchemaPlanning&) {
  TRY_STATUS(check_user_keyspace(drop.name));
  if (drop.if_exists && !schema.keyspace(drop.name)) return std::nullopt;
  TRY(const KeyspaceRef keyspace, existing_keyspace(schema, drop.name));
  return schema_plan(schema, DropKeyspace{keyspace->name}, "DROPPED", "KEYSPACE", keyspace->name);
}

}  // namespace ringlet
