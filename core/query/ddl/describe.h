// DESCRIBE: the schema as CQL text (cql-system-tables: Cassandra's layout), and lists of names. Pure.
#pragma once

#include "core/cql/syntax/ast.h"
#include "core/data/schema.h"
#include "core/query/result.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {

class Placement;

// `placement` is that of `keyspace` in a ring, and otherwise null.
Result<RowsResult> run_describe(const cql::Describe& describe, const Schema& schema, const NodeInfo& node,
                                const std::string& keyspace, int32_t page_size, std::optional<BytesView> paging_state,
                                const Placement* placement = nullptr);

std::string create_keyspace_text(const Keyspace& keyspace);
std::string create_table_text(const Table& table, bool with_internals);
std::vector<std::string> option_texts(const TableOptions& options);  // each as `name = value`
// A statement that can be executed, also for a compact table, with only these options.
std::string create_table_with(const Table& table, std::vector<std::string> options);
std::string option_map_text(const std::map<std::string, std::string>& map);
std::string string_literal_text(std::string_view text);
std::string create_index_text(const Table& table, const TableIndex& index);
std::string create_type_text(const Type& type);
std::map<std::string, std::string> shown_extensions(const TableOptions& options);  // without the node's own notes

}  // namespace ringlet
