// The hash of a key is seeded with its partition and its kind. Only mix() depends on the fragments before.
#include "core/storage/sstable/given_content.h"

#include <bit>

#include "core/base/checksum.h"
#include "core/storage/columns/column_block.h"

namespace ringlet {

void ContentDigest::add(const Fragment& fragment) {
  const uint64_t seed = partition_ + static_cast<uint64_t>(fragment.kind);
  switch (fragment.kind) {
    case Fragment::Kind::partition:
      partition_ = hash64(fragment.prefix);
      if (fragment.deletion.none()) break;
      mix(partition_);
      mix(fragment.deletion);
      break;
    case Fragment::Kind::static_row:
      mix(hash64(fragment.row, seed));
      break;
    case Fragment::Kind::row:
      add_row(fragment.position, fragment.row);
      break;
    case Fragment::Kind::marker:
      mix(hash64(fragment.position, seed));
      mix(fragment.before);
      mix(fragment.after);
      break;
  }
}

void ContentDigest::add_row(BytesView position, BytesView row) {
  mix(hash64(position, partition_ + static_cast<uint64_t>(Fragment::Kind::row)));
  mix(hash64(row));
}

void ContentDigest::add_block(BytesView prepared) {
  mix(hash64(prepared.substr(columns::head_of(prepared).key_at), partition_));
}

// A bijection of the state for each hash, and of the hash for each state: one differing hash always changes the result.
void ContentDigest::mix(uint64_t hash) {
  constexpr uint64_t kOddMultiplier = 0x9E3779B97F4A7C15;
  constexpr int kRotation = 29;
  value_ = std::rotl((value_ ^ hash) * kOddMultiplier, kRotation) + 1;
}

void ContentDigest::mix(const Deletion& deletion) {
  mix(static_cast<uint64_t>(deletion.at.raw));
  if (!deletion.none()) mix(static_cast<uint64_t>(deletion.local.raw));
}

}  // namespace ringlet
