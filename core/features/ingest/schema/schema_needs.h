// The keyspaces, tables and columns that points need, and the CQL statements that create them. Pure.
//
// Always holds
//   - every name in a statement is a quoted identifier, so no name can change what the statement does
//   - no statement takes the schema beyond the limits of limits.h or `tables_max`
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/catalog/access.h"
#include "core/data/schema.h"
#include "core/features/ingest/limits.h"

namespace ringlet::ingest {

struct NeededColumn {
  std::string name;
  TypeKind type = TypeKind::text;
  bool is_static = false;
};

struct TableNeeds {
  // Adds all of these columns or, beyond the limit, none: Errc::invalid. The first request for a name decides its type.
  Status add(const std::vector<NeededColumn>& more);

  TableRef table;  // as it is, or only its key if it is missing
  bool is_missing = false;
  std::vector<NeededColumn> columns = {};
};

// Why a table could not be created or changed, by "keyspace.table".
using SchemaRefusals = std::map<std::string, Error>;

// The keyspace option `influxdb`. What is not given stays as it is.
struct InfluxOptions {
  std::string database = {};
  std::optional<std::string> policy = {};
  std::optional<uint64_t> duration_seconds = {};  // 0: forever

  std::string property() const;  // as CQL; empty if nothing is given
};

struct SchemaPlanner {
  const Schema& schema;
  const Identity& who;
  size_t memory_bytes;                              // of the node
  size_t data_nodes;                                // of the ring
  size_t tables_max = kCreatedTablesOfKeyspaceMax;  // in one keyspace
  bool follows_nodes = false;                       // a new keyspace does

  // Errc::unauthorized, or Errc::invalid at a limit.
  Result<std::string> create_keyspace(const std::string& name) const;
  Result<std::string> create_or_alter(const TableNeeds& needs) const;
};

}  // namespace ringlet::ingest
