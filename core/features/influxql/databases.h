// Keyspaces as InfluxDB's databases and retention policies. Pure.
#pragma once

#include "core/catalog/access.h"

namespace ringlet::influxql {

// Whether the role has any use for the resource. Clients list databases before they write, so MODIFY is enough.
bool has_permission(const Schema& schema, const Identity& who, const std::string& resource);
bool is_visible(const Schema& schema, const Identity& who, const std::string& keyspace);

std::string database_name(const Keyspace& keyspace);  // the name under which clients reach the keyspace
// The default policy, and then the former ones that share its keyspace. From format version 4 on, the keyspace's option `policy` has
// those on further lines.
std::vector<std::string> policies_in(const Keyspace& keyspace);
bool has_policy(const Keyspace& keyspace, std::string_view policy);
std::string default_policy(const Keyspace& keyspace);

}  // namespace ringlet::influxql
