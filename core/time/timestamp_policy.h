// TimestampPolicy: one shard's entry to the timestamp rules. It reads the clock, asks WriteOrder, and applies the answer to the mutation.
//
// Always holds
//   - after place() a mutation's timestamps are final, so placing it again changes nothing
//   - it is used only on the shard's thread
#pragma once

#include "core/data/mutation.h"
#include "core/time/client_clock.h"
#include "core/time/slow_driver_clock.h"
#include "core/time/stamps.h"
#include "core/time/write_order.h"

namespace ringlet {

struct ReadingBlock;

class TimestampPolicy {
 public:
  TimestampPolicy(const Clock& clock, Stamps& stamps) : clock_(clock), stamps_(stamps) {}

  // Before the first write: Stamps::newest() and Stamps::newest_ahead() of the stored data.
  void begin(Timestamp newest, Timestamp newest_ahead);
  void raise(Timestamp newest, Timestamp newest_ahead);  // the same for data that is added later
  void forget_future(Timestamp now);                     // the clock is right, so timestamps ahead of it were wrong
  // Places later writes above `at`, unless that is deliberately far ahead.
  void continue_above(Timestamp at);

  bool is_clock_trusted() const { return clock_.trusted(); }  // asks the kernel
  // When a TTL starts. While the clock is behind the data that is the data's time, or setting the clock would expire the row.
  Seconds ttl_start(Seconds now) {
    const Seconds newest = to_seconds(stamps_.newest());
    return now < newest && stamps_.behind() ? newest : now;
  }

  // --- on the shard of the connection ---------------------------------------------------------------------------------
  WriteStamp propose(Timestamp client_default, ClientClock& client, Timestamp wall);
  std::optional<SlowDriverClock::Reading> slow_drivers() const {
    return slow_drivers_.last_reading();
  }  // on any thread
  // A write that is below a retention horizon only because a clock is wrong must not be lost. It takes the node's time, or the horizon if
  // the node's clock is the wrong one. Returns true if it has changed `stamp`.
  bool lift_above(Timestamp horizon, WriteStamp& stamp);

  // --- on the shard of the partition ----------------------------------------------------------------------------------
  // For StampedBy::owner, while the partition is locked. The write must also be above what it has read.
  Timestamp next_for(Token token, std::optional<int64_t> client_default);
  void place(Mutation& mutation);
  // Records a write that its coordinator has placed. Returns the timestamp that it needs if it is late, and otherwise kNoTimestamp.
  Timestamp place_copy(const Mutation& mutation);
  // The same for each series of a block. If the series get different marks, which one block cannot express, the first returns the blocks
  // that replace it. REQUIRES: the timestamps are final, or the node has proposed one for all rows.
  [[nodiscard]] std::vector<ReadingBlock> place(ReadingBlock& block);
  std::vector<LateSeries> place_copy(const ReadingBlock& block);

 private:
  NodeTime time();
  void advance_stamps(const WriteOrder::Placed& write);

  const Clock& clock_;
  Stamps& stamps_;
  WriteOrder order_;
  SlowDriverClock slow_drivers_;
};

}  // namespace ringlet
