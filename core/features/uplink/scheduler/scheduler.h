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
//   - a connection that breaks with several tables on it counts against no row. Rows that may fail a whole request get their own
//   - fresh and failed rows are each limited. Failed rows that would hold up others are deferred to the backlog, except for some samples
//   - while the target accepts nothing, at most one window of rows is deferred for each retry, and none if the target blames itself
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "core/features/uplink/scheduler/request_window.h"

namespace ringlet {

class UplinkScheduler {
 public:
  // This table's part of one call of UplinkTarget::write(). Like all indexes, it is valid until rows are added or removed.
  struct Exchange {
    std::vector<RowBatch> batches;
    std::vector<RowIndexes> rows;  // of each batch; empty for the row that is sent again as evidence
  };
  struct Facts {
    Status link;  // the connection's error, if a row may have caused it
    Instant now;
    Seconds wall{0};
    TableRef table;          // the local one, or null. Rows of any other belong to a dropped table
    bool is_shared = false;  // the request had other tables' rows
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
  // What the other tables leave of the request's window. It replaces a smaller share, unless the last exchange had failures.
  void lend(RowQuota window) { loan_ = window; }
  RowQuota fresh() const;  // the rows that have not failed

  RowQuota room() const;
  void add(UplinkRow row);
  UplinkRows remove(const RowIndexes& indexes);

  RowIndexes due(Instant now) const;
  Instant retry_at() const { return failed_rows() == 0 ? kNever : retry_at_; }
  void retry_now();
  bool needs_own_request(const RowIndexes& selection, const TargetTraits& target) const;
  Exchange prepare(const RowIndexes& selection, const TargetTraits& target, Instant now) const;
  Outcome settle(const Exchange& exchange, const Facts& facts);
  // Rejects the failed rows if an operator asks for that. From then on it rejects all orphans of the same tables, and the deferred rows
  // that fail again.
  Outcome skip(bool is_requested, Seconds wall);

  struct DeferralFacts {
    Instant now;
    Seconds wall{0};
    bool is_clock_trusted = false;
    bool is_room_awaited = false;  // by rows in the backlog
  };
  UplinkRows defer(const DeferralFacts& facts);
  // When the backlog should yield the deferred rows again. That repeats their accepted neighbors too, so it is rare while it is in vain.
  Instant resume_at(bool is_awaited) const;
  void resume_soon() { deferral_.retry_at = {}; }
  void note_resumed(Instant now);
  void end_deferral() { deferral_ = {}; }  // no deferred or resumed row is left
  bool has_rejected(const UplinkRow& row) const { return deferral_.rejected.contains(row.hash); }

  const UplinkRows& rows() const { return rows_; }
  RowIndexes all() const;
  size_t failed_rows() const;
  const UplinkRow* worst_row() const;                    // the failed row with the most failures, or null
  bool is_overtaking() const { return is_overtaking_; }  // others were accepted since the first row failed

 private:
  struct Tally;
  struct Deferral {
    bool is_active = false, is_skipped = false;
    bool has_unproven_rows = false;  // they failed while the target accepted no others
    bool has_accepted_sample = false;
    Instant earliest = {}, retry_at = {};
    Duration backoff = {};
    std::set<uint64_t> rejected = {};  // hashes of rows that may be yielded again, and must not count twice
  };

  bool is_full_of_failures() const;
  RowIndexes surplus_future_rows(const DeferralFacts& facts);
  RowIndexes surplus_failed_rows();
  void remember_rejected(const Outcome& outcome);
  void note_accepted(const Exchange& exchange, const Facts& facts, Tally& tally);
  void note_rejected(const RowIndexes& rows, const RowBatch& batch, Tally& tally);
  void note_unanswered(const Exchange& exchange, const Facts& facts, Tally& tally);
  void adapt(const Tally& tally, Instant now);

  UplinkRows rows_;
  size_t rows_max_ = 0, bytes_max_ = 0, window_bytes_, rows_at_once_, batch_writes_;
  RowQuota loan_;
  bool was_clean_ = true, was_suspect_ = false;  // the last exchange
  Instant retry_at_;
  Duration backoff_, backoff_max_;
  bool is_recovering_ = false, is_overtaking_ = false;
  bool is_stuck_ = false;  // the last exchange was one of several retries in vain
  Deferral deferral_;
  std::optional<TargetRow> evidence_;
  Instant evidence_at_;
  Timestamp doubted_from_{INT64_MAX};  // rows from here on were deferred as invalid, and come back as fresh ones
  std::set<TableId> skipped_tables_;
};

}  // namespace ringlet
