// Nodes at other addresses than the ring has: how they are looked for, and how their new addresses get into the ring.
#include <algorithm>
#include <set>

#include "core/membership/ring_keeper.h"

namespace ringlet {

void RingKeeper::use(GuestNet& net) {
  if (std::exchange(guests_, &net) == nullptr) names_.emplace(env_.clock, net);
}

ListedMember RingKeeper::own_listing() const {
  ListedMember own{.name = info_.advertised_name};
  if (!secret_.empty()) own.secrets = {secret_};
  return own;
}

// After a failure the next look tries again.
Task<void> RingKeeper::list_own_name() {
  const RingRef ring = co_await catalog_.ring();
  CatalogCommand command{catalog_.schema()->version, {}};
  if (catalog_.format() >= kMemberNamesFormat && ring && !ring->has_left(info_.host_id))
    command.changes = plan_member_entries(*ring, *catalog_.entries(), info_.host_id, own_listing());
  if (command.changes.empty()) {
    listed_at_ = command.base;
    co_return;
  }
  placing_ = true;
  std::ignore = co_await catalog_.propose(std::move(command));
  placing_ = false;
}

// A name that several members share says nothing about where one of them is.
void RingKeeper::search_by_name(const Ring& ring) {
  if (!names_ || task_.is_stopping()) return;
  std::vector<NodeId> sought;
  for (const RingNode& node : ring.nodes()) {
    if (!replicas_->health().is_down(node.id)) continue;
    const std::string name = member_name(*catalog_.entries(), node.id);
    if (find_named(ring, *catalog_.entries(), name, node.peer_port) == nullptr) continue;
    sought.push_back(node.id);
    names_->search(node, name, alone_since_ ? through_ : "", replicas_->member().places);
  }
  names_->keep_only(sought);
}

std::vector<std::string> RingKeeper::resolved_addresses(const NodeId& node) const {
  return names_ ? names_->resolved(node) : std::vector<std::string>();
}

// Once a member's name resolves, its former address may belong to any other machine.
bool RingKeeper::is_expected_at(const RingNode& node, const std::string& address) const {
  const std::vector<std::string> resolved = resolved_addresses(node.id);
  if (resolved.empty()) return address == peer_address(node.address, node.peer_port);
  return std::ranges::count(resolved, address) > 0;
}

bool RingKeeper::may_miss(const AskMissed& asked) const {
  if (replicas_ == nullptr || was_let_go()) return true;
  return std::ranges::any_of(ring_->nodes(), [&](const RingNode& node) {
    if (node.id == info_.host_id || replicas_->health().state(node.id).report_is_fresh) return false;
    return (!asked.name.empty() && asked.name == member_name(*catalog_.entries(), node.id)) ||
           is_expected_at(node, peer_address(asked.address, node.peer_port)) ||
           is_expected_at(node, peer_address(asked.missed, node.peer_port));
  });
}

// The stranger then closes its port for clients (missed_node.h). It is told repeatedly, because it may be erased again.
Task<void> RingKeeper::tell_stranger(NodeId missed, std::string address) {
  constexpr Duration kTellEvery = seconds(20), kTellTimeout = seconds(1);
  std::erase_if(tell_again_, [this](const auto& again) { return again.second <= env_.clock.now(); });
  if (guests_ == nullptr || tell_again_.contains(address)) co_return;
  TellMissed told{ring_->node(*ring_->find(missed)).address, peer_address(info_.address, info_.peer_port)};
  if (info_.is_witness)  // it issues no invitations
    for (const RingNode& node : ring_->nodes())
      if (node.id != missed && !node.tokens.empty()) told.there = peer_address(node.address, node.peer_port);
  if (co_await guests_->ask_as_guest(address, {}, encode_question(told), env_.clock.now() + kTellTimeout))
    tell_again_[address] = env_.clock.now() + kTellEvery;
}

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
  const auto is_guessed = [&](const RingNode& node) { return is_away(node) && resolved_addresses(node.id).empty(); };
  constexpr Duration kPatience = seconds(10);  // after a power cut they may only need longer to start
  const Instant now = env_.clock.now();
  if (2 * static_cast<size_t>(std::ranges::count_if(ring.nodes(), is_away)) < ring.nodes().size())
    alone_since_.reset();
  else if (!alone_since_)
    alone_since_ = now;
  PeerPlaces& places = replicas_->member().places;
  if (!alone_since_ || now < *alone_since_ + kPatience) {
    for (const RingNode& node : ring.nodes())
      if (is_guessed(node) && !places.word_of(node.id)) look_where_told(ring, node.id);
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
    if (!is_guessed(node) || dice_->below(2) == 0) continue;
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
