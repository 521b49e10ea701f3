// No plan lets a point expire earlier than the policy that it was written to says.
#include "core/features/influxql/policy_plan.h"

#include "core/data/identifier.h"
#include "core/data/keyspace_retention.h"
#include "core/features/influxql/databases.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/schema/names.h"

namespace ringlet::influxql {
namespace {

constexpr FormatVersion kFormerPoliciesFormat{4};

std::string stored_policy(const std::string& policy) { return policy == ingest::kDefaultPolicy ? "" : policy; }

std::unexpected<Error> cannot_become_default(const std::string& policy, const std::string& why) {
  return fail(Errc::invalid, "the policy " + ingest::excerpt(policy) + " cannot become the default, because " + why);
}

// `own` is the keyspace that the policy has so far, or null.
Result<PolicyPlan> plan_new_default(const Keyspace& main, const KeyspaceRef& own, const Statement& statement,
                                    FormatVersion format) {
  const std::string &database = statement.database, &policy = statement.policy;
  if (own && !own->tables.empty())
    return cannot_become_default(
        policy, "its points are in its own keyspace, " + own->name + ": name it in each write and query with `rp`");
  const uint64_t was = main.options.max_age_seconds;
  const uint64_t duration = statement.duration_seconds.value_or(own ? own->options.max_age_seconds : was);
  std::vector<std::string> former = policies_in(main);
  std::erase(former, policy);
  PolicyPlan plan{.dropped_keyspace = own ? own->name : ""};
  std::string names = stored_policy(policy);
  if (main.tables.empty() || (count_followers(main) == 0 && duration != was)) {
    for (const std::string& name : former)
      plan.changes.push_back({ingest::bucket_name(database, name), {.duration_seconds = was}});
  } else if (!former.empty()) {
    if (duration != 0 && (was == 0 || duration < was))
      return cannot_become_default(policy, "it would shorten the retention of the points of " +
                                               ingest::excerpt(former.front()) +
                                               ". Create it without DEFAULT and name it with `rp`. To remove older "
                                               "points instead, first run this in CQL: ALTER KEYSPACE " +
                                               quote_if_needed(main.name) + " WITH retention = {'max_age': '" +
                                               retention_option({0, duration})["max_age"] + "'}");
    if (format >= kFormerPoliciesFormat)
      for (const std::string& name : former) names += '\n' + name;
    plan.warning = "the database has points, so " + ingest::excerpt(policy) + " shares them and its duration with " +
                   ingest::excerpt(former.front()) + ". Write each series to only one of the two";
  }
  plan.changes.push_back({database, {.policy = names, .duration_seconds = duration}});
  return plan;
}

}  // namespace

Result<PolicyPlan> plan_policy(const Schema& schema, const Statement& statement, FormatVersion format) {
  const std::string &database = statement.database, &policy = statement.policy;
  TRY_STATUS(ingest::check_name(database, "database"));
  const bool is_database = statement.kind == Statement::Kind::create_database;
  PolicyChange change{database, {.duration_seconds = statement.duration_seconds}};
  if (is_database && policy.empty()) return PolicyPlan{{change}};
  TRY_STATUS(ingest::check_name(policy, "retention policy"));
  const std::string bucket = ingest::bucket_name(database, policy);
  const KeyspaceRef main = schema.keyspace(ingest::keyspace_name(database)),
                    own = schema.keyspace(ingest::keyspace_name(bucket));
  if (!main && !is_database)
    return fail(Errc::invalid, "database not found: " + ingest::excerpt(database) + "; send CREATE DATABASE first");
  const bool is_in_main = main && has_policy(*main, policy);
  if (!own && !is_in_main && statement.kind == Statement::Kind::alter_policy)
    return fail(Errc::invalid,
                "retention policy not found: " + ingest::excerpt(policy) + "; send CREATE RETENTION POLICY first");
  if (main && statement.is_default && (own || policy != default_policy(*main)))
    return plan_new_default(*main, own, statement, format);
  if (own || (main && !is_in_main))
    change.database = bucket;
  else if (!main)
    change.options.policy = stored_policy(policy);
  return PolicyPlan{{change}};
}

}  // namespace ringlet::influxql
