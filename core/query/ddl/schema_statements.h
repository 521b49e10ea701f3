// CREATE, ALTER and DROP carried out: planned against the schema into one catalog command (complete outcome, no choices left),
// proposed, and planned again when somebody else was faster.
#pragma once

#include <map>
#include <string>

#include "core/catalog/catalog.h"
#include "core/cql/syntax/ast.h"
#include "core/env/rng.h"
#include "core/query/result.h"
#include "core/query/retention_rules.h"
#include "core/replication/rules/guardrails.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

using DataCenters = std::map<std::string, uint32_t, std::less<>>;  // how many nodes each has

// What a plan needs beside the schema.
struct SchemaPlanning {
  std::string keyspace;      // the connection's
  DataCenters data_centers;  // all of the ring
  Stamps& stamps;            // table ids, drop times
  Rng& dice;
  RoleId creator = kNobody;                // gets all permissions on what the statement makes
  const Guardrails* guardrails = nullptr;  // null: the statement's author is free of them
};

// Pure: the command, or none when IF [NOT] EXISTS has nothing to do. `change` says what clients are told.
struct PlannedSchemaChange {
  CatalogCommand command;
  SchemaChange change;
  std::vector<std::string> warnings;
};
Result<std::optional<PlannedSchemaChange>> plan_schema_statement(const cql::Statement& statement, const Schema& schema,
                                                                 const SchemaPlanning& planning);
// The same, completed and checked for the ring's format version.
Result<std::optional<PlannedSchemaChange>> plan_for_format(const cql::Statement& statement, const Schema& schema,
                                                           const SchemaPlanning& planning, FormatVersion format);

struct ColumnName {
  std::string keyspace, table, name;
};
// One of the columns that the statement would drop. None if it is no ALTER TABLE ... DROP, would be refused, or has nothing to do.
std::optional<ColumnName> column_dropped_by(const cql::Statement& statement, const Schema& schema,
                                            const SchemaPlanning& planning);

// The same for a new or lower limit of retention on an existing table or keyspace.
std::optional<RetentionChange> retention_tightened_by(const cql::Statement& statement, const Schema& schema,
                                                      const SchemaPlanning& planning, FormatVersion format);

// SchemaChange, or Void when nothing was to be done. Runs on `home`'s executor, against the snapshot that it holds; the
// statement and `home` outlive the Task. Errc::overloaded when other changes were faster again and again.
Task<Result<QueryResult>> run_schema_statement(const cql::Statement& statement, Shard& home, Catalog& catalog,
                                               SchemaPlanning planning);

}  // namespace ringlet
