// What a node has said is forgotten as soon as the ring has another address for it than when it was said.
#include "core/cluster/peer_places.h"

#include <algorithm>

#include "core/env/run_on.h"

namespace ringlet {

void PeerPlaces::set_ring(const Ring& ring, const NodeId& self) {
  std::map<NodeId, Place> places;
  for (const RingNode& node : ring.nodes()) {
    if (node.id == self) continue;
    Place& place = places[node.id] = {peer_address(node.address, node.peer_port), {}};
    const auto before = places_.find(node.id);
    if (before != places_.end() && before->second.listed == place.listed) place.said = before->second.said;
  }
  places_ = std::move(places);
  tell_net();
}

Task<void> PeerPlaces::heard(NodeId node, std::string address) {
  if (address.empty() && !some_moved_.load(std::memory_order_relaxed)) co_return;
  const auto note = [&] {
    const auto found = places_.find(node);
    if (found != places_.end() && found->second.said != address) {
      found->second.said = std::move(address);
      tell_net();
    }
  };
  co_await run_on(home_, note);
}

void PeerPlaces::try_by_turns(const NodeId& node, const std::string& address) {
  const auto found = places_.find(node);
  if (found == places_.end()) return;
  found->second.said = found->second.said.empty() ? address : std::string();
  tell_net();
}

bool PeerPlaces::has_moved(const NodeId& node) const {
  const auto found = places_.find(node);
  return found != places_.end() && !found->second.said.empty();
}

void PeerPlaces::tell_net() {
  std::vector<PeerAddress> peers;
  bool some_moved = false;
  for (const auto& [node, place] : places_) {
    peers.push_back({node, place.said.empty() ? place.listed : place.said});
    some_moved |= !place.said.empty();
  }
  some_moved_ = some_moved;
  env_.net.set_peers(std::move(peers));
}

}  // namespace ringlet
