// What the node says of a table that a file goes into or comes out of.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/client/cql_client.h"
#include "cli/transfer/import_columns.h"

namespace ringlet::cli {

struct TableName {
  std::string keyspace, table;
  static std::optional<TableName> parse(
      const std::string& text);  // KEYSPACE.TABLE, in the case in which it was created
  std::string cql() const;
};

struct TableFacts {
  std::string id;               // a table made again under the same name has another
  bool durable_writes = false;  // of its keyspace
  bool is_dense = false;        // COMPACT STORAGE with clustering columns
  std::vector<TableColumn> columns;
  std::string partition_key;  // "a, b" in its order, as CQL names it
};

// Errc::not_found where there is no such table.
Result<TableFacts> facts_of(CqlClient& client, const TableName& name);

// The write timestamp below which the table's retention removes rows, by its horizon or its max_age. kNoTimestamp if it has neither yet;
// nullopt if the table has no retention.
// `is_by_size` is set if max_bytes has raised it beyond what max_age explains.
std::optional<Timestamp> retention_horizon_of(CqlClient& client, const TableName& name, bool* is_by_size = nullptr);

}  // namespace ringlet::cli
