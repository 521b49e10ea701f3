// Epoch: which recoveries from a lost majority (`ringlet ring recover`) a node has taken part in.
//
// Always holds
//   - each recovery appends a random ID, so two recoveries from the same ring are rivals and never merge
//   - a node exchanges only check-ins with a lost node, and with a survivor that has not adopted the epoch yet
// It is a setting in metadata.db and no part of the catalog, so it works at every format version.
//
// Encoding: three lists (ids, lost, pending), each a vint count and 16 bytes per element; then vint base.
#pragma once

#include <set>
#include <vector>

#include "core/storage/metadata/local_store.h"

namespace ringlet {

inline constexpr size_t kEpochListMax = 512;

struct Epoch {
  std::vector<Uuid> ids{};     // oldest first; empty in a ring that was never recovered
  std::set<NodeId> lost{};     // in the last recovery
  std::set<NodeId> pending{};  // its survivors that are not known to have this epoch
  SchemaVersion base{};        // of the catalog that it started from

  bool excludes(const NodeId& node) const { return lost.contains(node) || pending.contains(node); }
  bool operator==(const Epoch&) const = default;
};

enum class EpochOrder : uint8_t { same, ahead, behind, rival };
EpochOrder compare_epochs(const Epoch& own, const Epoch& other);  // `ahead`: own descends from other

void encode_epoch(const Epoch& epoch, ByteWriter& out);
Result<Epoch> decode_epoch(ByteReader& in);  // Errc::corrupt

Task<Result<Epoch>> load_epoch(LocalStore& local);
Task<Status> store_epoch(LocalStore& local, const Epoch& epoch);

}  // namespace ringlet
