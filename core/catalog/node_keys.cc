// Encodes and decodes the entries of node_keys.h, and decides from them.
#include "core/catalog/node_keys.h"

#include <algorithm>

#include "core/base/fields.h"
#include "core/base/must.h"
#include "core/base/planted.h"

namespace ringlet {
namespace {

constexpr uint8_t kKeyEntryVersion = 1;
constexpr std::string_view kNodeKeyPrefix = "keys/node/", kAuthorityEntry = "keys/ca";

bool is_departing(const RingNode& node) {
  return node.state == RingNode::State::leaving || node.state == RingNode::State::dead ||
         node.state == RingNode::State::left;
}

}  // namespace

bool holds_signing_key(const RingNode& node) { return !node.is_witness(); }

static void node_key_fields(Fields& f, NodeKey& key) {
  f.version(kKeyEntryVersion);
  f(key.key, key.address, key.is_signer, key.step);
}

static void authority_fields(Fields& f, ListedAuthority& authority) {
  f.version(kKeyEntryVersion);
  f(authority.step, authority.current, authority.next, authority.excluded);
}

SetEntry key_entry(const NodeId& node, const std::optional<NodeKey>& key) {
  return {std::string(kNodeKeyPrefix) + to_string(node),
          key ? std::optional(encode_record(*key, node_key_fields)) : std::nullopt};
}

Result<NodeKey> decode_node_key(BytesView bytes) {
  return decode_record<NodeKey>(bytes, node_key_fields, "a node's key in the catalog");
}

SetEntry authority_entry(const ListedAuthority& authority) {
  return {std::string(kAuthorityEntry), encode_record(authority, authority_fields)};
}

Result<ListedAuthority> decode_listed_authority(BytesView bytes) {
  return decode_record<ListedAuthority>(bytes, authority_fields, "the CA in the catalog");
}

CatalogEntries key_entries_in(const CatalogEntries& entries) {
  CatalogEntries found;
  for (const auto& [name, value] : entries)
    if (name.starts_with(kNodeKeyPrefix) || name == kAuthorityEntry) found[name] = value;
  return found;
}

KeyList KeyList::of(RingRef ring, const CatalogEntries& entries) {
  KeyList list;
  list.ring = std::move(ring);
  for (const auto& [name, value] : entries_under(entries, kNodeKeyPrefix))
    if (const auto node = parse_uuid(name)) list.nodes[*node] = decode_node_key(value).value_or(NodeKey{});
  if (const auto found = entries.find(kAuthorityEntry); found != entries.end())
    list.authority = decode_listed_authority(found->second).value_or(ListedAuthority{});
  return list;
}

std::span<const RingNode> KeyList::members() const { return ring ? ring->nodes() : std::span<const RingNode>(); }

const NodeKey* KeyList::find(const NodeId& node) const {
  const auto found = nodes.find(node);
  return found == nodes.end() ? nullptr : &found->second;
}

bool KeyList::is_removed(const NodeId& node) const { return ring && !ring->find(node) && nodes.contains(node); }

std::set<NodeId> KeyList::removed() const {
  std::set<NodeId> found;
  for (const auto& [node, key] : nodes)
    if (is_removed(node)) found.insert(node);
  return found;
}

PeerStanding KeyList::standing_of(const PeerCredentials& peer) const {
  if (PLANTED(removed_key_stays_valid) && is_removed(peer.node)) return PeerStanding::member;
  if (!ring || !ring->find(peer.node)) return PeerStanding::outsider;
  if (authority && ring->node(*ring->find(peer.node)).state == RingNode::State::dead) return PeerStanding::outsider;
  if (const NodeKey* listed = find(peer.node))
    return !peer.key.empty() && listed->key == peer.key ? PeerStanding::member : PeerStanding::impostor;
  if (authority) return PeerStanding::unlisted;
  return peer.is_signed ? PeerStanding::member : PeerStanding::impostor;
}

bool KeyList::may_receive_signing_key(const NodeId& node) const {
  const NodeKey* listed = find(node);
  const auto index = ring ? ring->find(node) : std::nullopt;
  return listed != nullptr && listed->is_signer && index && !is_departing(ring->node(*index));
}

bool KeyList::is_up_to_date(const NodeId& node) const {
  const NodeKey* listed = find(node);
  return authority && listed != nullptr && listed->step == authority->step;
}

// A member that does not know its peers' keys recognizes them only by the old CA, and could never catch up.
Status KeyList::check_authority_can_change() const {
  for (const RingNode& node : members()) {
    if (is_departing(node))
      return fail(Errc::busy, "cannot change the CA while node " + node.address +
                                  " is being removed: wait until `ringlet ring` no longer lists it");
    const NodeKey* listed = find(node.id);
    if (authority ? listed != nullptr && listed->step == 0 : listed == nullptr)
      return fail(Errc::busy, "cannot change the CA before node " + node.address +
                                  " has exchanged keys with the ring: start it, or remove it, and try again");
  }
  if (ring && !authority) return fail(Errc::busy, "the nodes are still exchanging keys: try again in a moment");
  return {};
}

std::vector<SetEntry> KeyList::plan_listing(std::map<NodeId, NodeKey> keys, const std::string& certificate) const {
  const auto is_listed = [&](const RingNode& node) { return nodes.contains(node.id) || keys.contains(node.id); };
  const bool completes = !authority && std::ranges::all_of(members(), is_listed);
  std::vector<SetEntry> changes;
  if (completes) changes.push_back(authority_entry({.current = certificate}));
  for (auto& [node, key] : keys) {
    if (completes || authority) key.step = std::max<uint64_t>(key.step, 1);
    if (const NodeKey* listed = find(node); listed == nullptr || *listed != key)
      changes.push_back(key_entry(node, key));
  }
  return changes;
}

std::vector<SetEntry> KeyList::plan_switch() const {
  const ListedAuthority before = authority.value_or(ListedAuthority{});
  MUST(!before.next.empty());
  std::vector<SetEntry> changes;
  changes.push_back(authority_entry({.step = before.step + 1, .current = before.next}));
  for (const NodeId& node : before.excluded)
    if (is_removed(node)) changes.push_back(key_entry(node, std::nullopt));
  return changes;
}

}  // namespace ringlet
