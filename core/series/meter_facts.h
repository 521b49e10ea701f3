// What the owner has said about a meter in the table option `series`.
#pragma once

#include <cstdint>

namespace ringlet::series {

// The numbers are stored.
enum class MeterKind : uint8_t {
  inferred = 0,
  lifetime = 1,   // it never starts again by itself, apart from rolling over
  resetting = 2,  // it starts from zero each day, session or the like
  net = 3,        // it runs in both directions, also through zero
};

struct MeterFacts {
  MeterKind kind = MeterKind::inferred;
  double max_rate = 0;  // per millisecond. 0: unknown
  double lag = 0;       // a reading may be so many milliseconds later than its time, as in a roll-up
};

}  // namespace ringlet::series
