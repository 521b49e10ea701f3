// What the routes of InfluxDB's API share: its headers, its forms of errors, and the keyspace of a retention policy.
#pragma once

#include "core/data/schema.h"
#include "net/http/http.h"

namespace ringlet::http {

inline constexpr const char* kInfluxVersion = "1.8.10";  // the last version 1 that also has /api/v2/write

// For RouteSpec::adapted_by().
void as_version_1(Response& response);
void as_version_2(Response& response);

Response retry_later(const std::string& why);

// A policy that has no keyspace of its own means the database's. Errc::invalid for a name that is no database's.
Result<std::string> keyspace_of_bucket(const Schema& schema, std::string_view bucket);
// The original names of such keyspaces.
Result<std::string> database_of_policy(const Schema& schema, std::string_view database, std::string_view policy);
Result<std::string> database_of_bucket(const Schema& schema, std::string_view bucket);

}  // namespace ringlet::http
