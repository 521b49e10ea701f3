// ScyllaDB's own words in the options of a table, as Cassandra's: a table may be made with ScyllaDB's defaults, and what is stored and
// described is what every tool knows. Each change adds a warning; any other option stays, to be judged by table_options.h. Pure.
#pragma once

#include "core/query/ddl/statement_properties.h"

namespace ringlet {

void translate_scylla_compaction(StatementProperties::Map& compaction, std::vector<std::string>& warnings);
void translate_scylla_compression(StatementProperties::Map& compression, std::vector<std::string>& warnings);
void ignore_scylla_properties(StatementProperties& properties, std::vector<std::string>& warnings);

}  // namespace ringlet
