// From names that arrive over the network to names in CQL. Pure, and frozen: stored data is found by these names.
#pragma once

#include <string>
#include <string_view>

namespace ringlet::ingest {

// A name of ASCII letters, digits and underscores stays as it is, including its case. In any other name the other bytes become
// underscores, and a hash of the name is appended so that `a.b` and `a-b` stay apart. A keyspace name that is too long is cut first.
std::string keyspace_name(std::string_view database);
std::string table_name(std::string_view measurement);

inline constexpr std::string_view kDefaultPolicy = "autogen";
// The name of a retention policy that has its own keyspace, as InfluxDB 2 names its bucket. keyspace_name() maps it.
std::string bucket_name(std::string_view database, std::string_view policy);

}  // namespace ringlet::ingest
