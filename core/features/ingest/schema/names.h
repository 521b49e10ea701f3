// From names that arrive over the network to names in CQL. Pure, and frozen: stored data is found by these names.
#pragma once

#include <string>
#include <string_view>

namespace ringlet::ingest {

// A name of ASCII letters, digits and underscores stays as it is, including its case. In any other name the other bytes become
// underscores, and a hash of the name is appended so that `a.b` and `a-b` stay apart. A keyspace name that is too long is cut first.
std::string keyspace_name(std::string_view database);
std::string table_name(std::string_view measurement);

}  // namespace ringlet::ingest
