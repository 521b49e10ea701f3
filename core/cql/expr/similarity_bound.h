// SimilarityBound: an upper bound of similarity() (nearness.h) from sums in single precision, which vector instructions add many times
// faster. It allows for every rounding error of those sums. A search that computes the exact similarity only where the bound could win
// therefore ranks the same on every processor. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/bytes.h"
#include "core/cql/expr/nearness.h"

namespace ringlet::cql {

class SimilarityBound {
 public:
  enum class Instructions : uint8_t {
    best,
    baseline
  };  // baseline: SSE2 on x86-64, where the best may be AVX2. ARM has NEON for both
  SimilarityBound(Measure measure, BytesView to, Instructions instructions = Instructions::best);

  // Infinity or NaN where nothing is known, as for numbers whose squares a float cannot hold.
  double of(BytesView vector) const;

  struct Sums {
    float products = 0,
          squares = 0;  // of the vector with the query, and with itself; for distances, only the squares of differences
  };

 private:
  using Adder = Sums (*)(const char* vector, const float* to, size_t count);
  Measure measure_;
  Adder add_;
  std::vector<float> to_;
  double length_ = 0;  // of to_
};

}  // namespace ringlet::cql
