// What the name of one of Cassandra's files says: nb-1-big-Data.db is the component Data.db of the sstable nb-1-big, in version nb.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace ringlet::cassandra {

// Versions by what a reader has to know of them.
enum class Era : uint8_t {
  three,  // mc, md, me: Cassandra 3.x and ScyllaDB; ms, mt: ScyllaDB, and but for their index the same
  four,   // na, nb: Cassandra 4.x, and 5 as long as it is to get on with 4
  five,   // oa, da: Cassandra 5
};

struct FileName {
  std::string stem;  // "nb-1-big-": before each component's name
  Era era = Era::four;
};

// nullopt: no sstable's Data.db. Errc::invalid: one of a version that is not read, and what to do about it.
Result<std::optional<FileName>> sstable_of(std::string_view file_name);

}  // namespace ringlet::cassandra
