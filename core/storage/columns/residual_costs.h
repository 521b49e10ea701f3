// Measures a group of residuals for the choice of its code, which is where most of a sequence encoder's time goes.
//
// Residuals below 2^24 are measured four at a time, with SSE2 or NEON. The scalar form takes all others, and gives the same results.
#pragma once

#include <span>

#include "core/storage/columns/bit_stream.h"

namespace ringlet::columns {

struct ResidualSizes {
  unsigned widths = 0, nonzero = 0;  // the sum of width_of(), and a count
  friend bool operator==(const ResidualSizes&, const ResidualSizes&) = default;
};

// `bound`: no residual is greater.
ResidualSizes measure_residuals(std::span<const uint64_t> residuals, uint64_t bound);
unsigned total_rice_bits(std::span<const uint64_t> residuals, uint64_t bound, unsigned k);

}  // namespace ringlet::columns
