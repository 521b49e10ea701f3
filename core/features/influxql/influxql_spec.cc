// What a node gets from InfluxQL, which runs inside requests: findings about what InfluxDB's clients expect and do not get.
#include "core/features/influxql/influxql_spec.h"

#include "core/data/retention_limits.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/schema/names.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {
namespace {

constexpr const char* kContinuousQuery = "continuous_query";

// When each was last written to, by database and policy.
struct UnknownPolicies final : Service {
  static constexpr size_t kMax = 8;
  std::map<std::pair<std::string, std::string>, Instant> written;
};

bool is_unknown_policy(const Schema& schema, const std::string& database, const std::string& policy) {
  const KeyspaceRef main = schema.keyspace(ingest::keyspace_name(database));
  return main && !influxql::has_policy(*main, policy) &&
         !schema.keyspace(ingest::keyspace_name(ingest::bucket_name(database, policy)));
}

std::optional<Finding> find_unknown_policy(Node& node) {
  auto& written = node.service<UnknownPolicies>().written;
  std::erase_if(written, [&node](const auto& one) {
    return node.env().clock.now() - one.second > seconds(86400) ||
           !is_unknown_policy(*node.catalog().schema(), one.first.first, one.first.second);
  });
  if (written.empty()) return {};
  std::vector<std::string> names;
  names.reserve(written.size());
  for (const auto& [name, at] : written)
    names.push_back(ingest::excerpt(name.second) + " of " + ingest::excerpt(name.first));
  return make_finding(HealthLevel::note, "Points were written to a retention policy that nobody created.",
                      "They are in the default policy, and expire with it: " + in_a_row(names) + ".",
                      "Correct the writer's `rp`, or send `CREATE RETENTION POLICY`. The points that are stored stay "
                      "in the default policy.");
}

bool has_retention(const Schema& schema, const std::string& database) {
  for (const auto& [name, keyspace] : schema.keyspaces) {
    if (name != ingest::keyspace_name(database) && !influxql::database_name(*keyspace).starts_with(database + '/'))
      continue;
    if (keyspace->options.max_age_seconds != 0 || keyspace->options.max_bytes != 0) return true;
    for (const auto& [table_name, table] : keyspace->tables)
      if (retention_limits(table->options).any()) return true;
  }
  return false;
}

std::optional<Finding> find_continuous_query(Node& node) {
  std::vector<std::string> databases;
  for (const Reminder& refused : reminders_in(*node.catalog().entries(), kContinuousQuery))
    if (has_retention(*node.catalog().schema(), refused.subject)) databases.push_back(ingest::excerpt(refused.subject));
  if (databases.empty()) return {};
  return Finding{.title = "A continuous query was refused, and its database has a retention.",
                 .means = "Nothing writes the history that the query would have kept, while old points expire in " +
                          in_a_row(databases) + ".",
                 .todo =
                     "Remove the retention, or keep the history with `ringlet rollup add` and then run "
                     "`ringlet status --dismiss continuous_query`.",
                 .is_local = false,
                 .is_dismissible = true};
}

}  // namespace

// The client gets the refusal in any case.
Task<void> influxql::note_continuous_query(Node& node, const Identity& who, std::string database) {
  if (node.info().is_export_only || !ingest::check_name(database, "database")) co_return;
  const SchemaRef schema = node.catalog().schema();
  const std::string keyspace = ingest::keyspace_name(database);
  if (!schema->keyspace(keyspace) || !may(*schema, who.role, Permission::modify, all_tables_resource(keyspace)))
    co_return;
  std::ignore = co_await add_reminders(node.catalog(), kContinuousQuery, {{std::move(database), ""}});
}

void influxql::note_written_policy(Node& node, const std::string& database, const std::string& policy) {
  auto* const unknown = node.find_service<UnknownPolicies>();
  if (unknown == nullptr || !ingest::check_name(policy, "policy") ||
      !is_unknown_policy(*node.catalog().schema(), database, policy))
    return;
  if (unknown->written.size() < UnknownPolicies::kMax || unknown->written.contains({database, policy}))
    unknown->written[{database, policy}] = node.env().clock.now();
}

FeatureSpec influxql_spec() {
  return {
      .add_services = [](Node& node, const FeatureContext&) { node.add_service(std::make_unique<UnknownPolicies>()); },
      .health = {.findings = {{"continuous_query", find_continuous_query, true},
                              {"unknown_policy", find_unknown_policy}}},
  };
}

}  // namespace ringlet
