// PeerRouter: which service of this node receives a peer's request, by the tag of its envelope (core/peer/peer_envelope.h).
//
// Always holds
//   - a tag has at most one route, which is never removed, so its service must outlive the network
//   - a request without a route belongs to the replicas, which also reject what they do not know
// Routes are added on shard 0's executor, and looked up on any shard's.
#pragma once

#include <array>
#include <atomic>

#include "core/env/net.h"
#include "core/peer/peer_envelope.h"

namespace ringlet {

class PeerRouter {
 public:
  // An exempt service also hears a peer that the fence keeps out (core/membership/fence.h), so that a person can look at a broken ring.
  enum class Fencing : uint8_t { applies, exempt };

  void add(PeerTag tag, PeerService& service, Fencing fencing = Fencing::applies) {
    const auto index = static_cast<uint8_t>(tag);
    MUST(fenced_[index] == nullptr && exempt_[index] == nullptr);
    (fencing == Fencing::applies ? fenced_ : exempt_)[index].store(&service, std::memory_order_release);
  }

  // Null if the request has no route of that kind. Raft's messages have no envelope.
  PeerService* find(const PeerRequest& request, Fencing fencing) const {
    const std::optional<PeerTag> tag = tag_of(request.bytes);
    if (!tag || request.traffic == Traffic::control) return nullptr;
    return (fencing == Fencing::applies ? fenced_ : exempt_)[static_cast<uint8_t>(*tag)].load(
        std::memory_order_acquire);
  }

 private:
  using Routes = std::array<std::atomic<PeerService*>, 256>;
  Routes fenced_{}, exempt_{};
};

}  // namespace ringlet
