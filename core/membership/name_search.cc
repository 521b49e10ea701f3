// A newly resolved address is tried at once. After that, all candidates take turns.
#include "core/membership/name_search.h"

#include <algorithm>
#include <set>

namespace ringlet {
namespace {

constexpr Duration kResolveAgainAfter = seconds(2);
constexpr Duration kAddressTurn = seconds(3);  // enough for a handshake and a heartbeat on a slow link

}  // namespace

void NameSearch::search(const RingNode& node, const std::string& name, const std::string& seed, PeerPlaces& places) {
  Search& search = searches_[node.id];
  const Instant now = clock_.now();
  if (!search.is_resolving && now >= search.resolve_at) lookups_.spawn(look_up(search, name, node.peer_port));
  if (places.word_of(node.id)) search.last_word = places.address_of(node.id);
  if (search.resolved.empty()) return;
  if (now >= search.next_turn_at) {
    std::set<std::string> candidates{peer_address(node.address, node.peer_port), search.last_word, seed};
    candidates.insert(search.resolved.begin(), search.resolved.end());
    candidates.erase("");
    const auto next = candidates.upper_bound(search.tried);
    search.tried = next == candidates.end() ? *candidates.begin() : *next;
    search.next_turn_at = now + kAddressTurn;
  }
  if (places.address_of(node.id) != search.tried) places.guess(node.id, search.tried);
}

Task<void> NameSearch::look_up(Search& search, std::string name, uint16_t port) {
  search.is_resolving = true;
  auto found = co_await net_.resolve(std::move(name));
  search.is_resolving = false;
  search.resolve_at = clock_.now() + kResolveAgainAfter;
  if (!found) co_return;
  for (std::string& host : *found) host = peer_address(host, port);
  if (std::ranges::count(search.resolved, found->front()) == 0) {
    search.tried = found->front();
    search.next_turn_at = clock_.now() + kAddressTurn + kAddressTurn;
  }
  search.resolved = *std::move(found);
}

void NameSearch::keep_only(const std::vector<NodeId>& silent) {
  std::erase_if(searches_, [&silent](const auto& one) {
    return !one.second.is_resolving && std::ranges::count(silent, one.first) == 0;
  });
}

std::vector<std::string> NameSearch::resolved(const NodeId& node) const {
  const auto found = searches_.find(node);
  return found == searches_.end() ? std::vector<std::string>() : found->second.resolved;
}

}  // namespace ringlet
