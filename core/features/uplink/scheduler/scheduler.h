// UplinkScheduler: holds the rows of one table that are in flight, and decides which are sent, retried or counted as lost. Pure.
//
//   fresh    sent in one batch for each partition
//   suspect  its batch failed, so it is sent again in a batch of its own
//   failed   retried with a backoff, while later rows overtake it
//
// Always holds
//   - a row is rejected only if the target is certain, or called it invalid twice in a row and each time accepted other values for the
//     same table in the same exchange. If no other row is due, the last accepted one is sent again for that purpose
//   - a rejection that names the state of the target, such as its disk, never counts against a row
//   - a row of a dropped table that does not fit the target's table fails by itself, because the rows of its successor may fit
//   - only a few failed rows from the future stay, to show when the target takes such rows. The backlog defers the others
//   - fresh and failed rows are each limited; when either limit is reached, the rest waits in the backlog
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "core/features/uplink/uplink_row.h"

namespace ringlet {

class UplinkScheduler {
 public:
  // One call of UplinkTarget::write(). Like all indexes, it is valid until rows are added or removed.
  struct Exchange {
    std::vector<RowBatch> batches;
    std::vector<RowIndexes> rows;  // of each batch; empty for the row that is sent again as evidence
  };
  struct Facts {
    Status link;  // the connection's error, if a row may have caused it
    Instant now;
    Seconds wall{0};
    TableRef table;  // the local one, or null. Rows of any other belong to a dropped table
  };
  struct Outcome {
    UplinkRows rows;  // that have left
    std::vector<RowFate> fates;
    uint64_t unsent_deletions = 0;
    std::optional<Error> table_error;
    bool has_accepted = false, has_orphans = false;
    bool has_row_broken_link = false;  // it has done so repeatedly, so the network is not to blame
  };

  explicit UplinkScheduler(Duration backoff_max);
  void share_among(size_t tables);  // so many schedulers share the memory

  RowQuota room() const;
  void add(UplinkRow row);
  UplinkRows remove(const RowIndexes& indexes);

  RowIndexes due(Instant now) const;
  Instant retry_at() const { return failed_rows() == 0 ? kNever : retry_at_; }
  void retry_now();
  Exchange prepare(const RowIndexes& selection, const TargetTraits& target, Instant now) const;
  Outcome settle(const Exchange& exchange, const Facts& facts);
  // Rejects the failed rows if an operator asks for that, and from then on all orphans of the same tables.
  Outcome skip(bool is_requested);

  struct FutureRows {
    UplinkRows deferred;
    Outcome rejected;
    bool are_failing = false;  // some have stayed
  };
  struct FutureFacts {
    Seconds wall;
    bool is_clock_trusted = false;
    bool is_skipping = false;      // an operator has given them up
    bool is_scan_awaited = false;  // other ranges wait for the end of the present scan
  };
  FutureRows remove_future_rows(const FutureFacts& facts);

  const UplinkRows& rows() const { return rows_; }
  RowIndexes all() const;
  size_t failed_rows() const;
  const UplinkRow* worst_row() const;                    // the failed row with the most failures, or null
  bool is_overtaking() const { return is_overtaking_; }  // others were accepted since the first row failed

 private:
  struct Tally;
  void note_accepted(const Exchange& exchange, const Facts& facts, Tally& tally);
  void note_rejected(const RowIndexes& rows, const RowBatch& batch, Tally& tally);
  void note_unanswered(const Exchange& exchange, const Error& error, Tally& tally);
  void adapt(const Tally& tally, Instant now);

  UplinkRows rows_;
  size_t rows_max_ = 0, bytes_max_ = 0, window_bytes_, rows_at_once_ = 0, batch_writes_;
  Instant retry_at_;
  Duration backoff_, backoff_max_;
  bool is_recovering_ = false, is_overtaking_ = false;
  std::optional<TargetRow> evidence_;
  Instant evidence_at_;
  Timestamp doubted_from_{INT64_MAX};  // rows from here on were deferred as invalid, and come back as fresh ones
  std::set<TableId> skipped_tables_;
};

}  // namespace ringlet
