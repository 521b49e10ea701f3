// The CQL that checks and creates an uplink's table on its target. `table` is RowMapper::target_table(). Pure.
#pragma once

#include <string>
#include <vector>

#include "core/formats/cassandra/statements.h"

namespace ringlet {

// A target that prepares all of these has the same primary key and every column. Their values are null, and the first is an INSERT.
std::vector<cassandra::Statement> probe_statements(const Table& table);

// Three replicas in the data center, or one on each of its nodes if there are fewer.
std::string create_keyspace_statement(const Table& table, const std::string& data_center, size_t nodes);
// The user types, then the table. It gets no options: a default TTL or a retention limit is the edge's own business.
std::vector<std::string> create_table_statements(const Table& table);
// The user types that these columns need, then one ALTER TABLE for each. Names that the table lacks are skipped.
std::vector<std::string> add_column_statements(const Table& table, const std::vector<std::string>& names);

}  // namespace ringlet
