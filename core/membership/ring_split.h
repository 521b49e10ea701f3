// RingSplit: what a node knows of a ring that has become two. It holds for one epoch, so a recovery that the node takes part in ends it.
//
// Stored, version 1: u8 version, vint recoveries, u8 flags (bit 0 diverged, 1 a rejected recovery follows), [16 bytes recovery], then
// 16 bytes for each node of the other side. Earlier releases do not read that setting.
#pragma once

#include "core/membership/epoch.h"

namespace ringlet {

struct RingSplit {
  uint64_t recoveries = 0;                  // of the epoch that it belongs to
  bool has_diverged = false;                // two members' catalogs contradict each other
  std::set<NodeId> other_side{};            // the members whose catalogs are known to contradict this node's
  std::optional<Uuid> rejected_recovery{};  // by a minority, while this node's side kept running
  bool operator==(const RingSplit&) const = default;
};

Bytes encode_ring_split(const RingSplit& split);
Result<RingSplit> decode_ring_split(BytesView bytes);  // Errc::corrupt

Task<Result<RingSplit>> load_ring_split(LocalStore& local, uint64_t recoveries);  // empty if it is of another epoch
Task<Status> store_ring_split(LocalStore& local, const RingSplit& split);

}  // namespace ringlet
