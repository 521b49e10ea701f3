// Do the bytes of a value mean the same in another cluster's column? Pure.
#pragma once

#include <string>

#include "core/data/type.h"

namespace ringlet::client {

// Errc::config names the column and both types. What is frozen, and what user types are called, makes no difference; `there` may be wider:
// text for ascii, uuid for timeuuid, further fields.
Status check_type_there(const std::string& column, const Type& here, const Type& there);

}  // namespace ringlet::client
