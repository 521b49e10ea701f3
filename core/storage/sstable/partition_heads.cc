// An entry begins with the previous partition's key, so a collision of hashes is only a miss.
#include "core/storage/sstable/partition_heads.h"

#include "core/base/checksum.h"

namespace ringlet {
namespace {

constexpr size_t kHeadBytesMax = 2048;

CacheKey key_after(FileId file, BytesView previous) { return {file, hash64(previous) | uint64_t{1} << 63}; }

}  // namespace

BlockCache::Handle find_head_after(BlockCache& cache, FileId file, BytesView previous, PartitionHead& head) {
  BlockCache::Handle entry = cache.find(key_after(file, previous));
  if (!entry) return entry;
  ByteReader in(entry.bytes());
  if (in.sized_bytes() != previous) return {};
  head = {in.sized_bytes(), {Timestamp{in.little<int64_t>()}, Seconds{in.signed_vint()}}, in.rest()};
  return entry;
}

void cache_head_after(BlockCache& cache, FileId file, BytesView previous, const PartitionHead& head) {
  if (previous.size() + head.prefix.size() + head.static_row.size() > kHeadBytesMax || cache.pinned(file)) return;
  Bytes entry;
  ByteWriter out(entry);
  out.sized_bytes(previous);
  out.sized_bytes(head.prefix);
  out.little(head.deletion.at.raw);
  out.signed_vint(head.deletion.local.raw);
  out.bytes(head.static_row);
  cache.insert(key_after(file, previous), entry);
}

}  // namespace ringlet
