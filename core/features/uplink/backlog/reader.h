// BacklogReader: yields the rows of a TableBacklog, a page at a time, from its buffer, its segments and the table itself.
//
// Always holds
//   - reading settles nothing. A stored position advances only in advance(), and never past a row that is in flight
//   - once its sender has stopped, it does not touch the backlog
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/features/uplink/backlog/table_backlog.h"

namespace ringlet {

// One call's result. After an error it still has the rows that were yielded before.
struct RowPage {
  RowQuota room;
  PlacementRef placement;   // null: this node sends all its rows by itself
  bool is_ordered = false;  // no write may come before an earlier one
  UplinkRows rows;
  bool has_advanced = false;
};

class BacklogReader {
 public:
  BacklogReader(TableBacklog& table, const ReplicaTracker& replicas, const bool& is_stopped)
      : table_(table), account_(table.account()), replicas_(replicas), is_stopped_(is_stopped) {}

  const std::vector<std::string>& withheld() const { return withheld_; }  // the columns that its rows lack
  void rewind(std::vector<std::string> withheld);                         // REQUIRES: no row is in flight

  // After it has yielded all new writes, the next ones are gathered for UplinkSettings::gather_seconds.
  Status read_buffer(RowPage& page);
  Instant gathers_until() const { return gathers_until_; }
  void end_gathering() { gathers_until_ = {}; }
  Task<Status> read_segment(RowPage& page);
  void plan_backfill(const Placement* placement, bool is_failing);  // then advance(), then read_backfill()
  Task<Status> read_backfill(RowPage& page);
  bool has_sent_own_backfill() const { return scan_.stage >= ReadStage::awaits_peers; }
  Task<std::optional<TargetRow>> read_static_row(const TargetRow& of_partition);  // as the table has it now

  void defer(UplinkRows rows);  // REQUIRES: they are in flight
  uint64_t deferred_rows() const { return table_.queue.deferred().rows + scan_.deferred_rows; }
  bool has_deferred() const { return table_.queue.deferred() != RowSpan{} || scan_.deferred_page.has_value(); }
  bool is_scan_awaited() const;         // it has yielded all its rows, and other ranges wait for its end
  bool is_midway() const;               // through a segment or a scan
  void resume_deferred(Instant since);  // then rewind()

  bool has_unread_rows() const;
  Instant unread_since(bool with_backfill) const;  // the arrival of the oldest write that is still to be yielded
  Instant arrival_of(const UplinkRow& row) const;

  // `in_flight`: all rows that were yielded and not settled. Returns those that the backlog has evicted or will yield again.
  RowIndexes advance(const UplinkRows& in_flight);

 private:
  using OpenSegment = TableBacklog::OpenSegment;
  struct Scan {
    uint64_t number = 0;  // BackfillLedger::scan_number()
    ReadStage stage = ReadStage::reads_own;
    Instant began{};
    TableCursor next{};
    uint64_t last_page = 0;
    std::map<uint64_t, TableCursor> pages{};  // where those of the second read begin that have rows in flight
    std::optional<uint64_t> deferred_page{};  // the first with deferred rows, which stays in `pages`
    uint64_t deferred_rows = 0;
  };

  bool yield(RowPage& page, const RowMapper& mapper, const OwedChange& owed, UplinkRow::Place place,
             uint64_t copy) const;
  uint64_t copy_number(bool is_copy) const;
  Status choose_mapper(const TableRef& written);
  Status read_write(RowPage& page, WriteQueue::Number number);
  WriteQueue::Number first_unread_segment() const;
  std::optional<OpenSegment> next_segment(const RowPage& page) const;
  Task<Result<bool>> read_file(RowPage& page, OpenSegment& open);
  Task<Result<bool>> read_memtable(RowPage& page, const OpenSegment& open);
  Task<Status> read_table(RowPage& page);
  void restart_void_scan();
  bool is_obsolete(const UplinkRow::Place& place) const;

  TableBacklog& table_;
  UplinkAccount& account_;
  const ReplicaTracker& replicas_;
  const bool& is_stopped_;
  const uint64_t resend_id_ = account_.progress.resend_id;
  std::vector<std::string> withheld_;
  std::optional<RowMapper> mapper_;
  Scan scan_;
  Instant others_at_, gathers_until_;
};

}  // namespace ringlet
