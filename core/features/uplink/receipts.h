// UplinkReceipts: the hashes (row_change.h) of the rows that this node has lately seen acknowledged by an uplink's target. Other replicas
// ask for them, and send every row that no node has a receipt for.
//
// Receipts are only a cache. The newest are in memory and older ones in sorted files, `uplinks/NAME/receipts/NUMBER`, which are never
// synced and never read by a later run.
//
// Always holds
//   - a receipt that is forgotten, unreadable or not found in time causes a duplicate, never a gap
//   - memory is one table of 256 KiB and an index of at most 1,024 files
// Calls may come from any shard's executor, and resume there.
#pragma once

#include <atomic>
#include <deque>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/task.h"

namespace ringlet {

// The tokens and newest timestamps of some rows. It only saves reading files.
struct ReceiptBounds {
  Token first_token{INT64_MAX}, last_token{INT64_MIN};
  Timestamp first{INT64_MAX}, last{INT64_MIN};
  void add(Token token, Timestamp at);
  bool overlaps(const ReceiptBounds& other) const;
  friend bool operator==(const ReceiptBounds&, const ReceiptBounds&) = default;
};

struct ReceiptQuery {
  std::vector<uint64_t> hashes;
  ReceiptBounds bounds;
  bool is_deep = false;  // the rows come from a file, so their receipts may be old
  friend bool operator==(const ReceiptQuery&, const ReceiptQuery&) = default;
};

// The hash of a receipt that only `node` will find: for a row that streaming or repair gives to it, and that no backlog holds.
uint64_t receipt_for(const NodeId& node, uint64_t hash);

// Whether the disk is so nearly full that uplinks have to make room for local writes.
bool lacks_space_for_backlog(const DiskSpace& space);

class UplinkReceipts {
 public:
  UplinkReceipts(Env& env, std::string folder) : env_(env), folder_(std::move(folder)) {}

  void limit(uint64_t bytes) { bytes_max_ = bytes; }  // of the files
  Task<void> add(std::vector<uint64_t> hashes, ReceiptBounds bounds);
  Task<std::vector<bool>> find(ReceiptQuery query, NodeId asker);  // one flag for each hash
  Task<void> close();                                              // no file is written afterwards

 private:
  struct Segment {
    uint64_t number = 0;
    uint32_t checksum = 0;
    ReceiptBounds bounds;
    Instant sealed_at;
  };
  uint64_t& slot_of(uint64_t hash);
  Task<void> seal();
  std::string path_of(const Segment& segment) const;
  Status write(const Segment& segment, BytesView hashes);
  void search(const Segment& segment, const ReceiptQuery& query, const NodeId& asker, std::vector<bool>& found) const;

  Env& env_;
  const std::string folder_;
  std::atomic<uint64_t> bytes_max_{0};
  // The rest belongs to shard 0.
  std::vector<uint64_t> table_;  // open addressing; 0 is a free slot
  size_t in_table_ = 0;
  ReceiptBounds table_bounds_;
  std::deque<Segment> segments_;  // oldest first
  uint64_t last_number_ = 0;
  bool is_closed_ = false;
  Semaphore lock_{1};
};

}  // namespace ringlet
