// CoordinatedRead: what a SELECT reads from, whoever holds the data.
#pragma once

#include "core/storage/stream/fragment.h"

namespace ringlet {

// A read under way: its fragments in key order, on the executor that asked for them. REQUIRES: close() has returned
// before it is destroyed.
class CoordinatedRead {
 public:
  virtual ~CoordinatedRead() = default;
  virtual FragmentStream& stream() = 0;
  virtual Task<void> close() = 0;
};

}  // namespace ringlet
