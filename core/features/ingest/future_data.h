// Overwrites of data whose write timestamps are in the future, from USING TIMESTAMP or from a clock that ran ahead. Pure.
//
// Always holds
//   - a row that a stored value or tombstone would hide is written just above it
//   - every other row keeps the node's time, so new readings do not join the future data
#pragma once

#include <optional>

#include "core/data/mutation.h"
#include "core/env/clock.h"
#include "core/replication/fragment_page.h"

namespace ringlet::ingest {

// What one shard holds of a table, just before a batch is written to it.
struct HeldWrites {
  // True if a write at `at` must first read the rows that it replaces.
  bool may_hide(Timestamp at) const;

  TableId table;
  Timestamp newest = kNoTimestamp;
  Timestamp ordered = kNoTimestamp;  // the newest timestamp, of any table, above which the shard places later writes
};

// Decides whether all writes read first, also for data that only other replicas hold, and so whether batches must be small. The engines
// count data only while it is more than a minute ahead, so the reads continue for a minute after that count was last in doubt.
class FutureWatch {
 public:
  FutureWatch(Instant now, Timestamp wall, bool has_data);

  bool wants_count(Instant now, Timestamp wall) const { return now >= count_at_ || has_stepped_back(now, wall); }
  void counted(Instant now, Timestamp wall, uint64_t future_files, bool is_trusted_in_ring);
  bool is_on(Instant now) const { return now < on_until_ || asks_all_replicas(now); }
  // The nodes of a ring are repaired one after another, so others may hold future data for a while after this one.
  bool asks_all_replicas(Instant now) const { return now < all_until_; }

 private:
  bool has_stepped_back(Instant now, Timestamp wall) const;

  int64_t offset_us_;  // of the wall clock from the monotonic clock, at the last count
  Instant count_at_, on_until_, all_until_;
};

struct Outranked {
  // `proposed` is what the node would now give a write to the partition. Errc::invalid: no timestamp is high enough.
  Status restamp(Timestamp proposed);

  Mutation mutation;
  Timestamp by = kNoTimestamp;  // the newest timestamp that hides a part of it
};

// Moves the rows of `mutation` that would lose to `stored` into a mutation of their own. nullopt: there are none.
std::optional<Outranked> take_outranked(Mutation& mutation, const FragmentPage& stored);

}  // namespace ringlet::ingest
