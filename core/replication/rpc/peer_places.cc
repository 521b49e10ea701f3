// What a node has said is forgotten as soon as the ring has another address for it than when it was said.
#include "core/replication/rpc/peer_places.h"

#include <algorithm>
#include <charconv>

#include "core/env/run_on.h"

namespace ringlet {

void PeerPlaces::set_ring(const Ring& ring, const NodeId& self) {
  std::map<NodeId, Place> places;
  for (const RingNode& node : ring.nodes()) {
    if (node.id == self) continue;
    Place& place = places[node.id] = {peer_address(node.address, node.peer_port), {}};
    const auto before = places_.find(node.id);
    if (before != places_.end() && before->second.listed == place.listed) place = before->second;
  }
  places_ = std::move(places);
  tell_net();
}

Task<void> PeerPlaces::heard(NodeId node, std::string address) {
  constexpr Duration kBelievedFor = seconds(5);
  const auto note = [&] {
    const auto found = places_.find(node);
    if (found == places_.end()) return;
    Place& place = found->second;
    place.guess_from = env_.clock.now() + kBelievedFor;
    if (!place.own_word_since || place.said != address) place.own_word_since = env_.clock.now();
    if (std::exchange(place.said, address) != address) tell_net();
  };
  co_await run_on(home_, note);
}

void PeerPlaces::guess(const NodeId& node, const std::string& address) {
  const auto found = places_.find(node);
  if (found == places_.end() || env_.clock.now() < found->second.guess_from) return;
  found->second.said = address == found->second.listed ? std::string() : address;
  found->second.own_word_since.reset();
  tell_net();
}

std::string PeerPlaces::address_of(const NodeId& node) const {
  const auto found = places_.find(node);
  if (found == places_.end()) return {};
  return found->second.said.empty() ? found->second.listed : found->second.said;
}

bool PeerPlaces::has_moved(const NodeId& node) const {
  const auto found = places_.find(node);
  return found != places_.end() && !found->second.said.empty();
}

std::optional<PeerPlaces::Word> PeerPlaces::word_of(const NodeId& node) const {
  const auto found = places_.find(node);
  if (found == places_.end() || !found->second.own_word_since) return std::nullopt;
  const std::string& said = found->second.said;
  const size_t colon = said.rfind(':');
  uint16_t port = 0;
  if (colon == std::string::npos ||
      std::from_chars(said.data() + colon + 1, said.data() + said.size(), port).ec != std::errc{})
    return std::nullopt;
  return Word{said.substr(0, colon), port, *found->second.own_word_since};
}

void PeerPlaces::tell_net() {
  std::vector<PeerAddress> peers;
  for (const auto& [node, place] : places_) peers.push_back({node, place.said.empty() ? place.listed : place.said});
  env_.net.set_peers(std::move(peers));
}

}  // namespace ringlet
