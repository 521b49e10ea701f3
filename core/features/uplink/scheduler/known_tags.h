// KnownTags: the static values that a site's target has, so that an exchange need not repeat them with a newer timestamp. Pure.
//
// Always holds
//   - a value is known only if it was the table's current one, had no TTL, and was acknowledged on this connection within the hour
//   - a deletion of the partition or any other static write travels together with the table's newer static values. So it cannot win at
//     the target over a write that was omitted, whatever their order, and also after a restart
//   - a batch is sent again in full if the target's retention may have removed the values that it relied on
#pragma once

#include <list>
#include <map>

#include "core/features/uplink/scheduler/scheduler.h"

namespace ringlet {

class KnownTags {
 public:
  struct Change {  // a batch that may change its partition's static values
    size_t batch;
    const UplinkRow* oldest;  // of the rows that do so
  };
  struct Link {
    uint64_t connection = 0;
    bool derives_tags = false;  // from the series key, so they cost next to nothing
    bool is_shared = false;     // with other replicas, whose writes this node does not follow, so nothing becomes known
    bool operator==(const Link&) const = default;
  };

  struct Values {
    std::vector<uint64_t> hashes;
    Timestamp written{INT64_MAX};  // the oldest of them at the target
  };
  struct Use {
    size_t batch;
    uint64_t partition;
    Values values;  // without hashes if the batch omits them
  };
  struct Pending {  // what one exchange keeps until it is answered
    std::vector<Change> changes;
    std::vector<Use> uses;
    std::list<TargetRow> added;
  };

  // Removes known values from the batches. Each of the changes needs add_current() before the exchange is sent.
  Pending omit(UplinkScheduler::Exchange& exchange, const std::vector<UplinkRow>& rows, Link link, Instant now);
  // `current` is the partition's static row in the table.
  void add_current(const Change& change, TargetRow current, RowBatch& batch, Pending& pending) const;
  void follow(std::vector<RowBatch>& batches, Pending pending);  // once they are answered; it may withdraw an answer

 private:
  bool is_known(const UplinkRow& row) const;
  void strip(size_t batch, UplinkScheduler::Exchange& exchange, const std::vector<UplinkRow>& rows,
             Pending& pending) const;

  std::map<uint64_t, Values> known_;  // by a hash of the table and the partition
  Link link_;
  Instant forget_at_;
};

}  // namespace ringlet
