// What InfluxQL's statements about databases and retention policies change. Pure.
//
// The default policy is the database's keyspace, and any other policy is a keyspace of its own. Tables cannot move between keyspaces, so
// once the database has some, a former default stays in its keyspace, as a second name for it.
#pragma once

#include "core/catalog/format_version.h"
#include "core/features/ingest/schema/schema_needs.h"
#include "core/influxql/parser.h"

namespace ringlet::influxql {

struct PolicyChange {
  std::string database;  // or the bucket of a policy that has its own keyspace
  ingest::InfluxOptions options;
};

struct PolicyPlan {
  std::vector<PolicyChange> changes;  // in this order; the statement can be repeated after any of them
  std::string dropped_keyspace = {};  // last: the empty one of a policy that has become the default
  std::string warning = {};
};

Result<PolicyPlan> plan_policy(const Schema& schema, const Statement& statement, FormatVersion format);

}  // namespace ringlet::influxql
