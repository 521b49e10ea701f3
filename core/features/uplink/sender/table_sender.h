// TableSender: moves the rows of one table from the backlog through the scheduler to the target. A turn selects rows, and a
// request (request.h) then carries them as one exchange.
//
// Always holds
//   - a row is settled only when the scheduler has given it a fate and that is counted, a node has a receipt for it, or it is empty
//   - a row has its receipt before it is settled: a peer that sees this node idle sends every row that has none
#pragma once

#include <string>
#include <vector>

#include "core/features/uplink/backlog/backlog.h"
#include "core/features/uplink/backlog/reader.h"
#include "core/features/uplink/scheduler/scheduler.h"
#include "core/features/uplink/sender/schema_sync.h"

namespace ringlet {

class TableSender {
 public:
  TableSender(UplinkBacklog& backlog, TableBacklogRef table, UplinkConnection& connection);

  const TableBacklogRef& table() const { return table_; }
  UplinkScheduler& scheduler() { return scheduler_; }
  bool needs_open_segment() const;  // it has one, and is getting on with it

  Task<Instant> take_turn(bool may_open_segment);  // returns when there is more to do
  bool has_schema_step();                          // its next turn uses the connection
  void end_interval() { is_interval_over_ = true; }
  void skip_failing_rows() { wants_skip_ = true; }
  void retry_now();

  RowQuota window_use() const;

  // The rows that the last turn has selected. No turn may come between begin_exchange() and end_exchange().
  struct Exchange {
    UplinkScheduler::Exchange rows;
    KnownTags::Pending tags = {};
  };
  struct Evidence {
    bool has_accepted = false, has_row_broken_link = false;
  };
  RowQuota selected() const;
  bool needs_own_request() const;
  Task<Exchange> begin_exchange();  // REQUIRES: the target is connected
  // `link`: the connection's error, if a row may have caused it. `is_shared`: the request had other tables' rows.
  Task<Evidence> end_exchange(Exchange exchange, Status link, bool is_shared);

  ReplicaStatus replica_status() const;
  bool is_failing() const;
  bool is_blocked() const { return static_cast<bool>(blocked_); }
  Instant undelivered_since() const;  // the arrival of the oldest write that the target can expect. Only between turns
  void add_to(UplinkReport& report) const;
  void describe_failing_rows(std::string& text) const;

 private:
  bool is_stopped() const { return connection_.is_stopped(); }
  Instant expected_since(const UplinkRows& rows) const;
  void defer_rows();
  Instant resume_deferred_rows();
  Task<Instant> sync_schema();
  void follow_missing_columns();
  void rewind(std::vector<std::string> withheld);
  void block(const std::string& why);
  Task<Instant> select(bool may_open_segment);
  Task<bool> fill(PlacementRef placement, bool may_open_segment);
  bool admit(RowPage& page);
  void settle(const UplinkRows& rows);
  Task<void> ask_peers(PlacementRef placement, RowIndexes selection);
  Task<void> omit_known_tags(Exchange& exchange);
  Task<void> finish(UplinkScheduler::Outcome outcome);

  UplinkBacklog& backlog_;
  UplinkAccount& account_;
  const Clock& clock_;
  const TableBacklogRef table_;
  UplinkConnection& connection_;
  const bool is_site_;  // whose target keeps its rows apart from those of other writers
  ReplicaTracker replicas_;
  BacklogReader reader_;
  UplinkScheduler scheduler_;
  SchemaSync schema_;
  RowIndexes selection_;
  UplinkProblem blocked_, failing_, unreadable_;
  // What failing_ was when its rows left without a fate, for example by expiring. It counts on if the next rows fail by lapsed_until_.
  UplinkProblem lapsed_;
  Instant lapsed_until_;
  Instant blocked_until_, poll_at_, segment_at_, backfill_at_;
  Instant deferred_since_ = kNever;   // expected_since() of the deferred rows
  Instant finishing_since_ = kNever;  // arrival of the oldest row that has left the scheduler and has no receipt yet
  bool is_interval_over_ = false, wants_skip_ = false;
  bool has_outdated_rows_ = false;  // they were read before the last change of the schema
};

}  // namespace ringlet
