// A node's epoch only grows, so the number of its recoveries tells the epochs apart.
#include "core/membership/ring_split.h"

namespace ringlet {
namespace {

constexpr const char* kSplitSetting = "ring-split";
constexpr uint8_t kRingSplitVersion = 1;
constexpr unsigned kSplitDiverged = 1, kSplitRejected = 2;

}  // namespace

Bytes encode_ring_split(const RingSplit& split) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kRingSplitVersion);
  out.unsigned_vint(split.recoveries);
  out.u8(
      static_cast<uint8_t>((split.has_diverged ? kSplitDiverged : 0) | (split.rejected_recovery ? kSplitRejected : 0)));
  if (split.rejected_recovery) out.bytes(split.rejected_recovery->bytes());
  for (const NodeId& node : split.other_side) out.bytes(node.bytes());
  return bytes;
}

Result<RingSplit> decode_ring_split(BytesView bytes) {
  ByteReader in(bytes);
  const bool is_known = in.u8() == kRingSplitVersion;
  RingSplit split{.recoveries = in.unsigned_vint()};
  const unsigned flags = in.u8();
  split.has_diverged = (flags & kSplitDiverged) != 0;
  const bool has_recovery = (flags & kSplitRejected) != 0;
  if (!is_known || in.bad() || in.left() % sizeof(Uuid) != 0 || (has_recovery && in.done()))
    return fail(Errc::corrupt, "metadata.db: the record of the ring's split is corrupt");
  if (has_recovery) split.rejected_recovery = uuid_from_bytes(in.bytes(sizeof(Uuid)));
  while (!in.done()) split.other_side.insert(uuid_from_bytes(in.bytes(sizeof(Uuid))));
  return split;
}

// Peers repeat what a corrupt record said.
Task<Result<RingSplit>> load_ring_split(LocalStore& local, uint64_t recoveries) {
  CO_TRY(const auto stored, co_await local.setting(kSplitSetting));
  const auto split = decode_ring_split(stored.value_or(Bytes()));
  co_return split && split->recoveries == recoveries ? *split : RingSplit{.recoveries = recoveries};
}

Task<Status> store_ring_split(LocalStore& local, const RingSplit& split) {
  return local.set_setting(kSplitSetting, encode_ring_split(split));
}

}  // namespace ringlet
