// A list begins with the key of the partition before its heads, and is cached under that key's hash. A collision is only a miss.
#include "core/storage/sstable/partition_heads.h"

#include <utility>

#include "core/base/checksum.h"

namespace ringlet {
namespace {

constexpr size_t kListBytes = 1024, kHeadBytesMax = 2048;

CacheKey key_after(FileId file, BytesView previous) { return {file, hash64(previous) | uint64_t{1} << 63}; }

}  // namespace

bool PartitionHeads::find_after(BytesView previous, PartitionHead& head) {
  for (bool has_looked_up = false;; has_looked_up = true) {
    while (!unread_.done()) {
      head = {unread_.sized_bytes(), {}, unread_.sized_bytes()};
      if (unread_.u8() != 0) head.deletion = {Timestamp{unread_.signed_vint()}, Seconds{unread_.signed_vint()}};
      if (std::exchange(last_read_, head.prefix) == previous) return true;
    }
    if (has_looked_up) return false;
    list_ = cache_.find(key_after(file_, previous));
    if (!list_) return false;
    store();
    unread_ = ByteReader(list_.bytes());
    last_read_ = unread_.sized_bytes();
  }
}

void PartitionHeads::add(BytesView previous, const PartitionHead& head) {
  if (previous.size() + head.prefix.size() + head.static_row.size() > kHeadBytesMax) return;
  if (previous != last_added_) store();
  ByteWriter out(added_);
  if (added_.empty()) out.sized_bytes(previous);
  out.sized_bytes(head.prefix);
  out.sized_bytes(head.static_row);
  out.u8(head.deletion.none() ? 0 : 1);
  if (!head.deletion.none()) {
    out.signed_vint(head.deletion.at.raw);
    out.signed_vint(head.deletion.local.raw);
  }
  last_added_ = head.prefix;
  if (added_.size() >= kListBytes) store();
}

// A list stands for many blocks. Two uses keep the blocks of the same scan from evicting it.
void PartitionHeads::store() {
  if (!added_.empty() && !cache_.pinned(file_)) {
    const CacheKey key = key_after(file_, ByteReader(added_).sized_bytes());
    cache_.insert(key, added_);
    cache_.find(key);
    cache_.find(key);
  }
  added_.clear();
}

}  // namespace ringlet
