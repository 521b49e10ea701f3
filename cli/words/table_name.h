// How every command reads KEYSPACE.TABLE. Pure.
//
// Either part may be quoted as in CQL. An unquoted part keeps its case, unlike in CQL, because scripts rely on that.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace ringlet::cli {

// The keyspace and the table, which is empty if the text has no dot.
std::pair<std::string, std::string> split_name(std::string_view full);

}  // namespace ringlet::cli
