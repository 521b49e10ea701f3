// Nodes at other addresses than the ring has: how they are looked for, and how their new addresses get into the ring.
#include <algorithm>
#include <set>

#include "core/membership/ring_keeper.h"

namespace ringlet {

// A node that a majority misses may be at the address of `--join`, where the ring has no node there: about one look in six goes to that address.
void RingKeeper::look_where_told(const Ring& ring, const NodeId& missed) {
  PeerPlaces& places = replicas_->member().places;
  const auto is_there = [&](const RingNode& node) { return peer_address(node.address, node.peer_port) == through_; };
  if (places.has_moved(missed))
    places.guess(missed, "");
  else if (!through_.empty() && std::ranges::none_of(ring.nodes(), is_there) && dice_->below(5) == 0)
    places.guess(missed, through_);
}

// Where no majority answers for a while, all may have moved, this node too, to new addresses or to one another's: one that is found brings the
// others. Each is looked for at its own address and at another by turns; the dice say when, since looking takes longer in some places.
void RingKeeper::look_elsewhere(const Ring& ring) {
  const auto is_away = [&](const RingNode& node) { return replicas_->health().is_down(node.id); };
  constexpr Duration kPatience = seconds(10);  // after a power cut they may only need longer to start
  const Instant now = env_.clock.now();
  if (2 * static_cast<size_t>(std::ranges::count_if(ring.nodes(), is_away)) < ring.nodes().size())
    alone_since_.reset();
  else if (!alone_since_)
    alone_since_ = now;
  PeerPlaces& places = replicas_->member().places;
  if (!alone_since_ || now < *alone_since_ + kPatience) {
    for (const RingNode& node : ring.nodes())
      if (is_away(node) && !places.word_of(node.id)) look_where_told(ring, node.id);
    return;
  }
  std::set<std::string> addresses;  // where nobody is known to be
  if (!through_.empty()) addresses.insert(through_);
  for (const RingNode& node : ring.nodes()) {
    const std::string listed = peer_address(node.address, node.peer_port);
    const bool is_there = node.id != info_.host_id && !is_away(node) && !places.has_moved(node.id);
    is_there ? void(addresses.erase(listed)) : void(addresses.insert(listed));
  }
  addresses.erase(peer_address(info_.address, info_.peer_port));
  for (const RingNode& node : ring.nodes()) {
    if (!is_away(node) || dice_->below(2) == 0) continue;
    const bool tries_another = !places.has_moved(node.id) && !addresses.empty();
    const auto drawn = tries_another ? static_cast<ptrdiff_t>(dice_->below(addresses.size())) : 0;
    const bool tries_through = addresses.contains(through_) && dice_->below(2) == 0;
    places.guess(node.id, !tries_another ? "" : tries_through ? through_ : *std::next(addresses.begin(), drawn));
  }
}

// An entry as the ring should have it: this node's, or that of a peer which answers at another address and has not got that into the ring by
// itself. The peer mends its port for clients afterwards.
std::optional<RingNode> RingKeeper::find_moved(const Ring& ring) const {
  constexpr Duration kPatience = seconds(5);
  const auto own = ring.find(info_.host_id);
  if (!own) return std::nullopt;
  const auto at = [](RingNode node, const std::string& address, uint16_t peer_port, uint16_t cql_port) {
    node.address = address;
    node.peer_port = peer_port;
    node.cql_port = cql_port;
    return node;
  };
  if (const RingNode& node = ring.node(*own);
      !node.is_at(info_.address, info_.peer_port) || node.cql_port != info_.cql_port)
    return at(node, info_.address, info_.peer_port, info_.cql_port);
  for (const RingNode& node : ring.nodes())
    if (const auto word = replicas_->member().places.word_of(node.id);
        word && env_.clock.now() >= word->since + kPatience && !node.is_at(word->host, word->port) &&
        !replicas_->health().is_silent(node.id))
      return at(node, word->host, word->port, node.cql_port);
  return std::nullopt;
}

// Who was at the new address, and is not there any more, gets the old one until it says its own: no two nodes are at one.
Result<CatalogCommand> RingKeeper::put_in_place(const Ring& ring, const RingNode& moved) {
  CatalogCommand command{catalog_.schema()->version, {}};
  const RingNode& before = ring.node(*ring.find(moved.id));
  for (const RingNode& other : ring.nodes()) {
    if (other.id == moved.id || !other.is_at(moved.address, moved.peer_port)) continue;
    if (!replicas_->health().is_silent(other.id) && !replicas_->member().places.has_moved(other.id))
      return fail(Errc::invalid, "another node of the ring is running at " + moved.address +
                                     ": each node needs its own address; set it with --listen or --advertise");
    RingNode gone = other;
    gone.address = before.address;
    gone.peer_port = before.peer_port;
    gone.cql_port = before.cql_port;
    command.changes.emplace_back(PutNode{std::move(gone)});
  }
  command.changes.emplace_back(PutNode{moved});
  return command;
}

Task<void> RingKeeper::tell_place(RingRef ring, RingNode moved) {
  placing_ = true;
  auto command = put_in_place(*ring, moved);
  if (!command && !std::exchange(told_of_conflict_, true)) env_.log.error("ring", command.error().detail);
  const bool is_newest = co_await catalog_.ring() == ring;
  if (command && is_newest) (void)co_await catalog_.propose(*std::move(command));  // else at the next look
  placing_ = false;
}

}  // namespace ringlet
