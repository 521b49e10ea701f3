// The table that a file of CQL statements makes, as `DESCRIBE TABLE` prints it: CREATE TYPE, CREATE TABLE, and what alters them.
// Statements about anything else are passed over.
#pragma once

#include <string>

#include "cli/client/table_facts.h"
#include "core/data/schema.h"

namespace ringlet::cli {

struct TableFile {
  SchemaRef schema;  // with the table and its types
  TableRef table;    // without id, indexes, and time to live: the same for the same text
};
Result<TableFile> read_table_file(const std::string& path, const TableName& name);

}  // namespace ringlet::cli
