// PartitionIndex: where a memtable's partition is, without walking down the list: most reads and overwrites name one. Open
// addressing over the nodes; tokens are hashes already, so their bits choose the place. It grows a little with each add: nobody
// waits until a large one is filled anew.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/types.h"
#include "core/storage/memtable/zeroed_array.h"

namespace ringlet {

template <class Node>
class PartitionIndex {
 public:
  Node* find(BytesView prefix) const {
    const auto has_prefix = [prefix](const Node& node) { return node.key() == prefix; };
    Node* node = find_in(slots_, hash_of(prefix), has_prefix);
    return node != nullptr ? node : find_in(old_, hash_of(prefix), has_prefix);
  }
  // Where a partition with this token would be found, brought near: the slot first, and once it is here, its node.
  void prefetch_slot(Token token) const {
    for (const Slots* slots : {&slots_, &old_})
      if (slots->size() != 0) __builtin_prefetch(&(*slots)[place(*slots, hash_of(token))]);
  }
  // Returns the node, which may be another token's or null.
  Node* prefetch_node(Token token) const {
    const auto any = [](const Node&) { return true; };
    Node* node = find_in(slots_, hash_of(token), any);
    if (node == nullptr) node = find_in(old_, hash_of(token), any);
    if (node == nullptr) return nullptr;
    __builtin_prefetch(node);
    __builtin_prefetch(node + 1);  // about where its key is
    return node;
  }
  void add(Node* node) {  // not there yet
    if ((count_ + 1) * 3 > slots_.size() * 2) grow();
    move_some();
    put(node);
    ++count_;
  }
  size_t bytes() const { return (slots_.size() + old_.size()) * sizeof(Node*); }

 private:
  // A slot is a node's address, with three bits of its hash where alignment leaves zeros: seven of eight other nodes on the way are
  // passed without a cache miss. 0: empty.
  using Slots = ZeroedArray<uintptr_t>;
  static constexpr uintptr_t kTagBits = 7;
  static constexpr size_t kMovedAtOnce = 8;  // slots: all are moved long before the new ones are full

  // Of all of the token's bits: the high ones are alike within a shard's slice of the ring.
  static uint64_t hash_of_biased(uint64_t biased) { return biased * 0x9E3779B97F4A7C15u; }
  static uint64_t hash_of(BytesView prefix) { return hash_of_biased(load_big<uint64_t>(prefix.data())); }
  static uint64_t hash_of(Token token) {
    return hash_of_biased(static_cast<uint64_t>(token.raw) ^ (uint64_t{1} << 63));
  }
  static size_t place(const Slots& slots, uint64_t hash) { return (hash >> 20) & (slots.size() - 1); }
  static uintptr_t tag_of(uint64_t hash) { return static_cast<uintptr_t>(hash >> 61); }
  static Node* node_in(uintptr_t slot) { return reinterpret_cast<Node*>(slot & ~kTagBits); }
  static Node* find_in(const Slots& slots, uint64_t hash, const auto& is_wanted) {
    if (slots.size() == 0) return nullptr;
    for (size_t at = place(slots, hash); slots[at] != 0; at = (at + 1) & (slots.size() - 1))
      if ((slots[at] & kTagBits) == tag_of(hash) && is_wanted(*node_in(slots[at]))) return node_in(slots[at]);
    return nullptr;
  }
  void put(Node* node) {
    static_assert(alignof(Node) > kTagBits);
    const uint64_t hash = hash_of_biased(node->head);
    size_t at = place(slots_, hash);
    while (slots_[at] != 0) at = (at + 1) & (slots_.size() - 1);
    slots_[at] = reinterpret_cast<uintptr_t>(node) | tag_of(hash);
  }
  // Moves some nodes to the new slots. They stay in the old ones, too, so that searches through those still find their
  // way.
  void move_some() {
    if (old_.size() == 0) return;
    const size_t end = std::min(moved_ + kMovedAtOnce, old_.size());
    for (size_t next = end; next < std::min(end + kMovedAtOnce, old_.size()); ++next)
      if (old_[next] != 0) __builtin_prefetch(node_in(old_[next]));
    for (; moved_ < end; ++moved_)
      if (old_[moved_] != 0) put(node_in(old_[moved_]));
    if (moved_ == old_.size()) old_ = {};
  }
  void grow() {
    while (old_.size() != 0) move_some();
    old_ = std::exchange(slots_, Slots(slots_.size() == 0 ? 16 : slots_.size() * 2));
    moved_ = 0;
  }

  Slots slots_;  // a power of two of them, at most two thirds taken
  Slots old_;    // half as many; those below moved_ are in slots_
  size_t moved_ = 0;
  size_t count_ = 0;
};

}  // namespace ringlet
