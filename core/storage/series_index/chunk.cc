// The reader checks that entries ascend, so a search through a corrupt chunk always ends.
#include "core/storage/series_index/chunk.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/storage/series_index/entries.h"

namespace ringlet::series_index {

void Chunk::add(BytesView entry) {
  MUST(entry > last && entry.size() <= kEntryBytesMax);
  const auto shared = static_cast<size_t>(std::ranges::mismatch(entry, last).in1 - entry.begin());
  ByteWriter out(bytes);
  out.unsigned_vint(shared);
  out.sized_bytes(entry.substr(shared));
  last = entry;
}

void ChunkReader::open(BytesView chunk) {
  in_ = ByteReader(chunk);
  entry_.clear();
}

bool ChunkReader::next() {
  if (in_.done()) return false;
  const uint64_t shared = in_.unsigned_vint();
  const BytesView rest = in_.sized_bytes();
  if (in_.bad() || shared > entry_.size() || rest.empty() || shared + rest.size() > kEntryBytesMax) return false;
  const auto at = static_cast<size_t>(shared);
  if (at < entry_.size() && static_cast<uint8_t>(rest.front()) <= static_cast<uint8_t>(entry_[at])) return false;
  resize_for_overwrite(entry_, at + rest.size());
  std::ranges::copy(rest, entry_.data() + at);
  return true;
}

void ChunkList::add(BytesView entry) {
  if (chunks.empty() || chunks.back().is_full()) {
    if (!chunks.empty()) Bytes(chunks.back().bytes).swap(chunks.back().bytes);  // frees the spare capacity
    chunks.emplace_back();
  }
  chunks.back().add(entry);
}

size_t ChunkList::bytes() const {
  size_t sum = sizeof *this + (chunks.capacity() * sizeof(Chunk));
  for (const Chunk& chunk : chunks) sum += chunk.bytes.capacity() + chunk.last.capacity();
  return sum;
}

}  // namespace ringlet::series_index
