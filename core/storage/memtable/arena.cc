// Small arenas grow in small steps, because bytes() does not count the unused rest of a chunk and there may be thousands of them. Larger
// ones double, by at most 1 MiB. An allocation larger than the next chunk gets a chunk of its own size.
#include "core/storage/memtable/arena.h"

#include <algorithm>
#include <bit>

namespace ringlet {

static constexpr size_t kChunkBytesMin = 1024, kChunkBytesMax = 1u << 20, kSmallArenaBytes = 16u << 10;

void Arena::grow(size_t bytes) {
  const size_t step = reserved_ < kSmallArenaBytes ? kChunkBytesMin : std::bit_floor(reserved_);
  const size_t chunk = std::max(bytes, std::min(step, kChunkBytesMax));
  chunks_.push_back(std::make_unique_for_overwrite<char[]>(chunk));
  next_ = chunks_.back().get();
  left_ = chunk;
  reserved_ += chunk;
}

bool Arena::free_chunk() {
  if (chunks_.empty()) return false;
  chunks_.pop_back();
  next_ = nullptr;
  left_ = 0;
  return true;
}

}  // namespace ringlet
