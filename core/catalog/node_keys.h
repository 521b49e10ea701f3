// The ring's public keys as the catalog lists them, and the decisions that follow from them. Pure.
//
// Always holds
//   - no private key is in the catalog, and a member's listed key never changes
//   - a node that has an entry and is not in the ring was removed. Its entry stays until the CA has been replaced
//   - the CA's entry is created when every member has listed its key. From then on the CA's signature means nothing between nodes
//
//   keys/node/ID   version 1: u8 version, sized key, sized address, u8 is_signer, vint step
//   keys/ca        version 1: u8 version, vint step, sized current, sized next, vint n, n IDs of 16 bytes
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/catalog/catalog_entries.h"
#include "core/catalog/ring.h"

namespace ringlet {

// Whether the node may have the CA's private key. A node that may not receives none, creates none and issues no invitations.
bool holds_signing_key(const RingNode& node);

struct NodeKey {
  std::string key;      // SHA-256 of the public key, in hexadecimal digits
  std::string address;  // names the node after its removal
  bool is_signer = true;
  uint64_t step = 0;  // the last ListedAuthority::step that the node has stored; 0: it may not know all its peers' keys
  bool operator==(const NodeKey&) const = default;
};

struct ListedAuthority {
  uint64_t step = 1;          // rises with every change of this entry
  std::string current, next;  // certificates in PEM; `next` is empty unless a change is prepared
  std::set<NodeId> excluded;  // the nodes that were removed before `next` was created
  bool operator==(const ListedAuthority&) const = default;
};

SetEntry key_entry(const NodeId& node, const std::optional<NodeKey>& key);  // nullopt removes it
SetEntry authority_entry(const ListedAuthority& authority);
Result<NodeKey> decode_node_key(BytesView bytes);                  // Errc::corrupt
Result<ListedAuthority> decode_listed_authority(BytesView bytes);  // Errc::corrupt
CatalogEntries key_entries_in(const CatalogEntries& entries);

// What the other side of a connection presented. Only the possession of `key` is proven.
struct PeerCredentials {
  NodeId node;
  std::string key;
  bool is_signed = false;  // by the ring's CA
};

enum class PeerStanding : uint8_t {
  member,
  outsider,  // is not in the ring or was declared dead, and may learn only that
  unlisted,  // is in the ring, but its key has not reached this node yet
  impostor,  // has a member's ID without that member's key
};

struct KeyList {
  RingRef ring;  // null: the node is standalone
  std::map<NodeId, NodeKey> nodes;
  std::optional<ListedAuthority> authority;

  // An entry that cannot be decoded matches no key and no certificate.
  static KeyList of(RingRef ring, const CatalogEntries& entries);

  std::span<const RingNode> members() const;
  const NodeKey* find(const NodeId& node) const;
  bool is_removed(const NodeId& node) const;
  std::set<NodeId> removed() const;
  PeerStanding standing_of(const PeerCredentials& peer) const;
  bool may_receive_signing_key(const NodeId& node) const;
  bool is_up_to_date(const NodeId& node) const;  // it has stored the newest CA
  Status check_authority_can_change() const;     // Errc::busy says what to wait for

  // The changes that list these keys, and the CA too if that completes the list.
  std::vector<SetEntry> plan_listing(std::map<NodeId, NodeKey> keys, const std::string& certificate) const;
  // The changes that make the prepared CA the only one. REQUIRES: one is prepared.
  std::vector<SetEntry> plan_switch() const;
};

}  // namespace ringlet
