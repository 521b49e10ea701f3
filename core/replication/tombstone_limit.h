// The error of a read that has met more tombstones than it may.
#pragma once

#include "core/base/result.h"

namespace ringlet {

inline std::unexpected<Error> too_many_tombstones(uint32_t tombstones_max) {
  return fail(Errc::tombstones, "Scanned over " + std::to_string(uint64_t{tombstones_max} + 1) +
                                    " tombstones; query aborted (see tombstone_failure_threshold): read a smaller "
                                    "range, or delete ranges instead of single rows and cells");
}

}  // namespace ringlet
