// Which tables follow the retention of their keyspace. Pure.
//
// A table follows it if it says so, or if it has no retention option and is defined as line protocol and MQTT define their tables. The
// definition decides because earlier releases did not record who created a table.
//
// Always holds
//   - the catalog copies the keyspace's limits into each such table, so retention_limits() of a table is what applies to it
#pragma once

#include "core/data/retention_limits.h"

namespace ringlet {

bool has_ingest_definition(const Table& table);
bool follows_keyspace(const Table& table);
size_t count_followers(const Keyspace& keyspace);

// Null if the table does not follow its keyspace, or has these limits already.
std::shared_ptr<Table> with_keyspace_limits(const Table& table, const KeyspaceOptions& keyspace);

}  // namespace ringlet
