// TableBacklog: all that one shard owes an uplink of one table. It moves rows into the queue, from there into the backfill ledger, and out
// of both. It is used on the shard's executor.
//
// Always holds
//   - a row leaves only by settle(), or is counted as lost
//   - a row whose file is evicted, or that was sent without some columns, is in a range of the ledger. Before format version 3, an evicted
//     row is counted as lost
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/features/uplink/backlog/account.h"
#include "core/features/uplink/backlog/backfill.h"
#include "core/features/uplink/backlog/segment_file.h"
#include "core/features/uplink/scheduler/replicas.h"

namespace ringlet {

class TableBacklog {
 public:
  using Number = WriteQueue::Number;
  // The segment that is being read. Evicting it closes its file, so that the space is free at once.
  struct OpenSegment {
    Number number = 0;
    bool is_early = false;
    std::shared_ptr<SegmentFile> file;
  };

  TableBacklog(UplinkAccount& account, const UplinkTable& wanted);
  void reroute(UplinkTable wanted);
  void share_among(size_t tables);
  void rewind();  // the rows that were yielded and not settled will be yielded again

  UplinkAccount& account() const { return account_; }
  const UplinkTable& wanted() const { return wanted_; }
  size_t entry() const { return entry_; }  // of the settings' tables
  bool is_of_wildcard() const { return is_of_wildcard_; }
  bool covers(const Table& table) const;
  TableRef definition() const;
  PlacementRef placement() const;  // null: this node sends all its rows by itself
  bool is_accepted() const;        // the target has passed a check, or has accepted rows
  void set_accepted(bool is_accepted);

  // --- rows come and go -------------------------------------------------------------------------------------------------
  void written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end);
  void flushed(const Memtable* memtable, const WaitingFile& file);
  void add(WaitingFile file);
  void settle(const UplinkRows& rows, bool keeps_history);
  void defer(UplinkRows rows);  // REQUIRES: they are in flight, and not from a scan of the table
  void set_missing_columns(std::vector<std::string> names, std::string refusal);

  // --- segments ---------------------------------------------------------------------------------------------------------
  Task<void> flush_spilled();
  Task<void> count_rows(Number segment);
  Task<void> evict(Number segment, std::string why);
  void evict_unreadable(Number segment, const Error& error);
  void drop(Number segment, const std::string& why);  // its rows are lost
  void drop_emptied(Number segment);                  // its memtable was discarded
  void backfill_from(const WaitingFile& file, WriteRange range);

  // --- time -------------------------------------------------------------------------------------------------------------
  void age();
  void follow_schema();
  Task<Status> review();  // counts the rows of ranges that the table may have removed as lost
  void note_progress() { progress_at_ = account_.now(); }
  Duration since_progress() const { return account_.now() - progress_at_; }

  Instant arrival_of(Instant seen, Timestamp written) const;
  bool is_idle() const { return queue.is_empty() && !backfill.has_work(); }
  bool is_reading() const { return open && queue.segments().contains(open->number); }
  bool is_finished() const;  // its table was dropped, and nothing of it is needed
  RowSpan waiting() const;
  Timestamp oldest_waiting() const;  // cheap, because the buffer's first write stands for all of them
  Timestamp needed_from() const;     // by retention
  void add_to(UplinkReport& report) const;
  ReplicaStatus replica_status(bool has_sent_own_backfill) const;

  WriteQueue queue;
  BackfillLedger backfill;
  std::optional<OpenSegment> open;
  Instant flush_at;  // kNever during flush_spilled()

 private:
  WriteRange range_of(const UplinkRow& row, bool counts) const;
  bool withhold(const WriteRange& row, bool is_queued);
  std::atomic<int64_t>& retention_hold() const;
  RowSpan discard(Number segment);
  Task<Status> read_owed(WaitingFile file, const TakeChange& take);

  UplinkAccount& account_;
  UplinkShard& here_;
  UplinkTable wanted_;
  size_t entry_ = 0, sent_ranges_max_ = 0;
  bool is_of_wildcard_ = false;
  bool is_accepted_ = false;         // replaces the bit in UplinkShared::accepted_tables for a wildcard's table
  TableRef filtered_;                // the definition that `filter_` was made for
  std::optional<RowMapper> filter_;  // nullopt: the route does not fit, and every row counts
  std::string alter_refusal_;
  Instant progress_at_, aged_at_;
  uint64_t settled_ = 0, rewinds_ = 0;
};
using TableBacklogRef = std::shared_ptr<TableBacklog>;

}  // namespace ringlet
