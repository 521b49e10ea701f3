// Hints: writes that a node has missed, kept on this node's disk until it is back.
//
// Always holds
//   - what keep() has taken is on the medium kHintSyncMillis later, with one sync for many; who wants to know waits for it
//   - they are given out in the order in which they came, and a file goes once all of it has arrived
//   - bounded (core/base/ring_limits.h): what a full store, a damaged file or age takes away is counted in forgotten()
// Everything happens on the background executor; each call hops there and back.
//
// File `hints/NODE/lost`: empty; some are lost. File `hints/NODE/NUMBER`: a log of records (core/storage/metadata/record_log.h), magic "RINGHINT", version 1. Kind 1: a mutation
// (core/data/mutation.h); the record's number is the wall's microseconds when it was kept. Kind 2, from format version 3 on: table 16 bytes, a reading block
// (core/storage/log/reading_codec.h).
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/catalog/ring.h"
#include "core/data/mutation.h"
#include "core/env/env.h"
#include "core/env/task_group.h"
#include "core/storage/metadata/record_log.h"

namespace ringlet {

struct Hint {
  Timestamp kept;
  Mutation mutation;
  Bytes block{};  // encoded; if there is one, the mutation only names its table
};

class DiskReserve;

class Hints {
 public:
  // With a `reserve`, no hint is stored while the disk is full.
  explicit Hints(Env& env, const DiskReserve* reserve = nullptr) : env_(env), reserve_(reserve) {}

  Task<Status> open();  // finds what earlier runs have left
  Task<void> stop();    // REQUIRES: nobody calls keep() any more

  enum class Until : uint8_t { taken, on_medium };
  Task<Status> keep(NodeId node, const Mutation& mutation, Until until);  // Errc::overloaded at the bound
  Task<Status> keep_block(NodeId node, const TableId& table, BytesView encoded, Until until);
  Task<std::vector<NodeId>> missed_by();  // nodes with hints
  Task<std::vector<Hint>> oldest(
      NodeId node);  // one file's: what is kept from now on goes to another; none: there are no more
  Task<size_t> oldest_bytes(NodeId node);  // the size of that file; 0: there is none
  Task<void> forget_oldest(NodeId node);   // that file

  // Nodes that have missed writes which are not here: they need a repair, and have to be told so.
  Task<std::vector<NodeId>> lost_for();
  Task<void> lose(NodeId node);
  Task<void> suspect_lost(NodeId node);  // the same, but not counted: nobody knows whether there were any
  Task<void> was_told(NodeId node);

  bool empty() const { return unwritten_bytes_ == 0 && bytes_ == 0; }  // in memory and on disk
  uint64_t forgotten() const { return forgotten_.load(std::memory_order_relaxed); }
  uint64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

 private:
  struct OfNode {
    std::deque<std::pair<uint64_t, uint64_t>> files;  // number, bytes
    std::unique_ptr<RecordLogWriter> writer;          // of the last; null: the next hint begins a file
    bool lost = false;                                // hints/NODE/lost is there, if the disk took it
  };
  struct Unwritten {
    NodeId node;
    uint32_t kind = 0;
    Bytes payload;  // empty if memory had no room for it
  };
  struct Batch {  // what one sync is for
    std::vector<Unwritten> hints;
    size_t bytes = 0;
    std::optional<Status> result;
    Event written;
  };
  Status find_left();
  Task<Status> keep_encoded(Unwritten hint, Until until);
  Task<Status> keep_here(Unwritten hint, Until until);
  Task<void> write_soon();
  Status write(const Batch& batch);
  Status write_to(const NodeId& node, std::span<const LoggedRecord> records);
  std::vector<Hint> read_oldest(const NodeId& node);
  void drop_oldest(const NodeId& node);
  void lose_here(const NodeId& node);

  Env& env_;
  const DiskReserve* reserve_;
  uint64_t bytes_max_ = UINT64_MAX;  // a share of the disk; kHintBytesMax applies too
  std::map<NodeId, OfNode> nodes_;
  std::shared_ptr<Batch> batch_;  // null: nobody waits for the next sync
  std::atomic<uint64_t> bytes_{0}, forgotten_{0}, unwritten_bytes_{0};
  Event due_;  // the batch, before its time
  TaskGroup writing_;
};

struct HintFile {
  std::vector<Hint> hints;
  bool damaged = false;  // `hints` is what stood before
};
HintFile decode_hints(BytesView bytes);

}  // namespace ringlet
