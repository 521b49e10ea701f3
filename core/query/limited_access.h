// What a login that is limited to tag values may ask. Whatever is not allowed here is denied by may() (core/catalog/access.h). Pure.
//
// Always holds
//   - whoever is allowed a table here must read it with RequestContext::only, which leaves out the other series
//   - a refusal does not say whether a table exists that the role has no grant on
#pragma once

#include <string>

#include "core/catalog/access.h"
#include "core/cql/syntax/ast.h"

namespace ringlet {

// Errc::unauthorized: the table is one of the node's own, or its partition key lacks a tag of the limit.
Status check_limit_fits(const Table& table, const TagLimit& limit);

// The rest is for limited roles only.
bool may_read_limited(const Schema& schema, RoleId role, const Table& table);
Status authorize_limited_read(const Schema& schema, const Identity& who, const std::string& keyspace,
                              const std::string& table);
// As authorize_limited_read(), but it also allows the system tables that drivers need.
Status authorize_limited_select(const Schema& schema, const Identity& who, const std::string& keyspace,
                                const std::string& table);
// `keyspace` is the connection's.
Status authorize_limited(const cql::Statement& statement, const Schema& schema, const Identity& who,
                         const std::string& keyspace);
std::unexpected<Error> refuse_limited(const Identity& who);

// The system keyspaces and the tables that the role may read, without roles.
SchemaRef schema_for_limited(const Schema& schema, RoleId role);

}  // namespace ringlet
