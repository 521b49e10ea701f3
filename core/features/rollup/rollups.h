// Rollups: fills the tables of roll-ups (rollup_plan.h), as a client would: it reads in the source's change log which windows were written
// to, and makes each of them anew from the source's rows once it is over.
//
// Always holds
//   - a window is made of the rows that are there, however often: what is done twice after a power cut changes nothing
//   - a source may expire or be deleted, and its roll-up stays. Only deletions behind older readings correct it (rollup_housekeeping.h)
//   - a window that is left as it was after a change is listed by left_windows(), and recompute() computes it again
//   - a window that lacks samples which were written to the source is counted, logged, and reported by status() and losses()
//   - rows have their windows by their own times. The node's clock only says when a window is over, and none waits for longer than it is long
//   - where the log may have lost changes that were not read, and at first, all of the source is read
//   - the source's max_age waits for the windows that are not written yet, unless the roll-up has been behind for hours
//   - a column that joins the roll-up gets the values that the source holds. max_age waits for that, and for missing columns, within limits
//   - what fails is tried again, and status() says why it failed
// On shard 0's executor. In a ring each node follows its own log, and reads and writes at LOCAL_QUORUM.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/env/event.h"
#include "core/env/periodic_task.h"
#include "core/features/retention/retention_hold.h"
#include "core/features/rollup/rollup_deletions.h"
#include "core/features/rollup/rollup_expiry.h"
#include "core/features/rollup/rollup_housekeeping.h"
#include "core/features/rollup/rollup_losses.h"
#include "core/features/rollup/rollup_plan.h"
#include "core/features/rollup/rollup_ranges.h"
#include "core/features/rollup/rollup_record.h"
#include "core/features/rollup/rollup_window.h"
#include "core/storage/change_expiry.h"

namespace ringlet {

class Node;
struct QueryOptions;

struct RollupStatus {
  std::string keyspace, source, target;
  uint32_t every_seconds = 0;
  const char* state = "";        // filling, up to date, waiting
  uint64_t written_windows = 0;  // since the start
  uint64_t open_windows = 0;     // that have changes, and are not written yet
  std::string trouble;
  uint64_t incomplete_windows = 0;  // that this node has found, also before a restart
  uint64_t incomplete_since_start = 0;
  std::string warning;  // why windows are incomplete; stays for a day after the last one
  ColumnScope scope = ColumnScope::unrecorded;
  std::vector<std::string> missing_columns;  // of the source, which the roll-up cannot or may not add by itself
  std::string gap, gap_advice;               // what follows from those, and the commands that end it
};

struct LeftStatus {
  std::vector<std::string> series;  // COLUMN=VALUE, as RecomputeWish takes them; none: several series
  LeftReason reason = LeftReason::housekeeping;
  int64_t from_ms = 0, to_ms = 0;  // the end is excluded
};

struct RecomputeWish {
  std::string keyspace, table;           // of the roll-up
  std::vector<std::string> series = {};  // COLUMN=VALUE; none: all
  std::optional<int64_t> from_ms = {}, to_ms = {};
  bool discards_history = false;  // also where no reading is left, or readings have expired
  bool is_dry_run = false;
  Bytes next = {};  // of the previous report
};

struct RecomputeReport {  // counts windows
  uint64_t recomputed = 0, removed = 0, unchanged = 0, kept = 0;
  uint64_t dropped_samples = 0;  // that the recomputed and removed ones no longer count
  bool has_kept = false;         // in this part or an earlier one
  Bytes next;                    // empty: that was all
};

class Rollups final : public RetentionHold {
 public:
  explicit Rollups(Node& node);  // which outlives it
  // A roll-up that has not begun does not begin while this is true. Tables that a restore fills become complete one by one, and a window
  // that is computed in between would replace the restored one.
  void postpone_new_while(std::function<bool()> is_restoring) { is_restoring_ = std::move(is_restoring); }
  void start();
  Task<void> stop();  // before the node stops

  // Of a roll-up that is there: adds columns, and reads all of the source again. Errc::invalid says what is wrong.
  Task<Status> add(RollupWish wish);
  Task<Status> remove(std::string keyspace,
                      std::string target);  // its table stays, and so does the source's change log
  std::vector<RollupStatus> status() const;
  RollupLosses losses() const;  // that any node has found, until an administrator dismisses them
  Task<Status> dismiss_losses();
  std::vector<LeftStatus> left_windows(const std::string& keyspace, const std::string& target) const;  // by this node
  // Recomputes stored windows from the readings that are left. It works for a few seconds, and the report says how to go on.
  Task<Result<RecomputeReport>> recompute(RecomputeWish wish);
  // After the last part of a recomputation on any node. `has_kept`: it kept a window as it was.
  void note_recomputed(const RecomputeWish& wish, bool has_kept);
  void follow_schema() { task_.wake(); }  // without it, a roll-up that others define begins within a minute
  // Waits a few seconds until that roll-up, and those that feed it, have read all changes so far. Errc::busy: one has not.
  Task<Status> catch_up(TableRef target);
  void hurry(const TableId& target);  // its next pass begins now

  Timestamp needed_from(const TableId& table) const override;
  bool reads_change_logs() const override { return true; }

 private:
  static constexpr int64_t kGraceMs = 2000;                // for rows of a window's last moment
  static constexpr Duration kPassEveryMost = seconds(60);  // so long a late row waits at most
  static constexpr const char* kRemovedUnread =
      "windows may be missing: retention removed rows of the source before they were read";

  struct Pending {                                   // a window that waits
    Instant latest;                                  // when it is written at the latest
    int64_t oldest = INT64_MAX, newest = INT64_MIN;  // timestamps of its changes in the log
    ExpiringValues expiring = {};                    // among those changes
    uint64_t last_change = 0;  // a hash of the last one's row, columns and timestamp; 0: there is none
    bool is_counted = false;   // as incomplete
    Timestamp needed_from = kNothingNeeded;
    Timestamp unlogged_from =
        kNothingNeeded;  // a scan found it, and may have found writes since then that the log lacks
    int64_t beginning_ms = 0;
    SingleDeletions deletions = {};
    Removals removals = {};
    bool is_only_checked = false;    // no change has made it pending
    bool has_all_neighbors = false;  // the stored windows that differ only in their trailing columns are pending too
    size_t heap_bytes() const { return expiring.heap_bytes() + deletions.heap_bytes(); }
  };
  // By the series' leading columns, the beginning and its trailing columns, so that windows which share a read are neighbors.
  using Windows = std::map<Bytes, Pending>;
  // Deletions that did not explain all that their window lacks. The log may still show the others.
  struct Unapplied {
    SingleDeletions deletions;
    Instant since;
  };
  struct Request {  // of recompute()
    Excuse excuse;
    bool is_dry_run;
    RecomputeReport report;
  };
  struct Work {  // of one roll-up
    RollupCursors read;
    std::optional<RollupCursors> done, settling;  // `settling` is done once no window waits that was noted before it
    Instant settled_at{}, next_pass{};
    bool scans = false, scans_again = false, has_passed = false, lacks_space = false;
    Timestamp scan_needs_from = kNothingNeeded;  // the changes that the log has dropped were written since
    ColumnMarks columns;                         // that are in the target, or that the scan brings there
    ColumnMarks scans_for;                       // not empty: the scan only looks for rows with these new columns
    std::string scan_statement;
    std::optional<Bytes> scanned;  // the scan's paging state
    Windows windows;
    std::map<Bytes, Unapplied> unapplied;  // by window
    bool has_new_unapplied = false;
    int held_passes = 0;  // in a row, in which the cursors stayed because of that
    size_t windows_bytes = 0;
    uint64_t written = 0, incomplete = 0;  // since the start
    RollupRecord record;                   // store() fills in its columns and its wait
    std::string alter_error;               // why the missing columns were not added
    Instant next_alter{}, wait_counted_at{};
    Duration waited{};                                     // by max_age, for missing columns
    bool has_odd_times = false, has_likely_times = false;  // among the windows of a bigint time
    TableId target;
    std::string name, trouble, caveat, omission;  // omission: of the last incomplete window
    Instant omitted_at{}, logged_at{};
    Timestamp unread_from = kNoTimestamp;  // when the log was last read; none: not since the start
    Instant caught_up_at{};                // the last pass that left nothing to do, or the start
    // Earlier values of unread_from, oldest first, and when the next is due.
    std::array<Timestamp, 3> earlier_reads = {kNoTimestamp, kNoTimestamp, kNoTimestamp};
    Instant next_earlier_read{};
    bool is_resumed = false;             // the roll-up is older than the start
    Timestamp new_since = kNoTimestamp;  // a roll-up that is not resumed did not exist yet at this time
    bool has_log_gap = false;            // until a scan begins for it
    bool has_stale_plan = false;         // the source got a column while the log was read, so the pass is repeated
    StreamPositions accounted, accounted_settling;  // become record.accounted as `read` and `settling` become `done`
    Timestamp settling_read_at{0};                  // becomes record.accounted_at with them
    // Of the values that only a scan can find, because the log dropped their changes or the target lacked their columns.
    std::optional<int64_t> unwatched_expiry_us;
    Timestamp dropped_from = kNothingNeeded;  // the oldest write whose change was dropped before the first pass
    std::map<ShardId, uint64_t> empty_at;     // the log's flushes on each shard, when its stream was last seen empty
    std::map<Cells, DeletionRun> runs;        // by Rollup::identity_cells
    std::map<Cells, int64_t> none_before;     // likewise: ticks before which this pass found no reading
    std::optional<int64_t> waits_until_us;    // of this pass: the first window that waits for its run to pause
    bool is_hurried = false;                  // by add(), for this pass
    Instant next_review{};
    size_t reviewed = 0;                // spans of left windows
    bool has_found_recomputed = false;  // since the last review
    std::optional<Request> request;     // set: this Work is not the loop's
  };
  struct Write {
    const std::string* statement = nullptr;
    Cells values;                     // a null leaves the stored cell as it is and writes no tombstone,
    std::vector<size_t> erased = {};  // except at these indexes
  };
  struct Judgement {
    std::optional<LeftReason> leaves;
    bool waits = false;
  };
  struct Computation;
  struct Batch;
  struct Page {
    std::vector<Cells> rows;
    std::optional<Bytes> next;
  };

  std::vector<TableRef> targets() const;
  TableRef source_of(const Table& target) const;  // null: there is none
  Task<Status> define(std::string keyspace, std::string target, RollupDefinition definition, bool is_new_table = false);
  Task<void> load();
  Work& work_for(const Table& target);
  Task<void> run();
  PeriodicTask& task() { return task_; }
  Task<Status> pass(const TableRef& target, Work& work);
  Task<Status> follow_log(const Rollup& rollup, Work& work);
  Task<Status> read_stream(const Rollup& rollup, Work& work, Cells range);  // the markers of select_changes
  void begin_scan(Work& work, Timestamp unread_from, bool of_all, const ColumnMarks& new_columns);
  Task<Status> scan_some(const Rollup& rollup, Work& work);
  // `times` are those of the readings that may be missing. Unread changes may have been of any earlier time.
  // `key` is counted once. With another `last_change` it has lost more, and the finding returns if it was dismissed.
  void count_omission(Work& work, BytesView key, std::optional<TimeSpan> times, std::string omission,
                      uint64_t last_change = 0);
  Task<Status> store();

  // rollups_windows.cc
  Task<Status> make_room(const Rollup& rollup, Work& work);  // for a page of further windows
  Pending& pending_for(const Rollup& rollup, Work& work, const Cells& series, int64_t beginning_ms, bool only_checks);
  void note_change(const Rollup& rollup, Work& work, const Cells& change, Pending& pending);
  Task<Status> note_windows(const Rollup& rollup, Work& work, const std::vector<Cells>& rows);
  Task<Status> write_windows(const Rollup& rollup, Work& work, bool open_ones_too);
  // The windows differ only in their trailing columns.
  Task<Status> compute_windows(const Rollup& rollup, Work& work, std::span<const Windows::iterator> windows,
                               Batch& batch);
  Task<Status> finish_window(const Rollup& rollup, Work& work, Computation& computed, Batch& batch);
  Task<Result<std::optional<RollupWindow::Outcome>>> decide_window(const Rollup& rollup, Work& work,
                                                                   Computation& computed, Timestamp horizon,
                                                                   bool may_wait);  // none: it waits
  static void report_outcome(const Computation& computed, RollupWindow::Outcome& outcome, Request& request);
  Task<Status> write_batch(Work& work, Batch& batch);
  void keep_unapplied(Work& work, const Windows::value_type& window);
  void count_incomplete(const Rollup& rollup, Work& work, const Windows::value_type& window, const std::string& why,
                        bool is_loss = true);

  // rollups_deletions.cc
  void note_run(const Rollup& rollup, Work& work, const Cells& key, int64_t ticks, int64_t written_us);
  Task<Status> note_range(const Rollup& rollup, Work& work, const DeletedRange& range);
  Task<Status> note_whole_series(const Rollup& rollup, Work& work, const DeletedRange& range);
  Task<Result<bool>> trim_to_stored(const Rollup& rollup, LeftSpan& span);
  Task<Status> note_stored(const Rollup& rollup, Work& work, const std::vector<Bytes>& series, int64_t first_ms,
                           int64_t last_ms, const DeletedRange* range = nullptr);
  Task<Result<bool>> has_reading_before(const Rollup& rollup, const Cells& key, int64_t ticks);
  Task<Result<Judgement>> judge(const Rollup& rollup, Work& work, const Pending& pending, const Cells& key,
                                Remains remains, bool may_wait);
  Task<Status> review_left(const Rollup& rollup, Work& work);

  // rollups_claims.cc
  Task<Status> store_losses();
  Task<Status> write_losses();  // the caller holds storing_losses_

  // rollups_statements.cc
  Task<Status> write(const Write& one);
  Task<Status> write_together(std::span<const Write> writes);  // so that they share syncs of the commit log
  Task<Result<Page>> query(const std::string& text, const Cells& values = {}, const std::optional<Bytes>& page = {},
                           bool of_log = false);
  Task<Result<Page>> execute(const std::string& text, QueryOptions options, bool of_log);

  // rollups_gaps.cc
  void note_caught_up(Work& work);
  static Timestamp needed_by_peers(const Table& target, const Work& work);
  Task<Result<bool>> has_emptied_stream(const Rollup& rollup, Work& work, size_t streams);
  Task<Result<bool>> note_dropped_expiry(const Rollup& rollup, Work& work);  // true: a span was dropped
  Timestamp answerable_horizon(const Table& source) const;
  static void begin_settling(Work& work, Instant settled_at);
  static void note_unwatched(Work& work, int64_t expires_us);
  static void account_for(Work& work, const StreamPositions& positions);
  void advance_cursors(const Rollup& rollup, Work& work, Instant written_through);

  // rollups_follow.cc
  ColumnCoverage coverage_of(const Table& source, const Table& target) const;
  Task<void> add_missing_columns(const TableRef& target, Work& work);
  Task<Status> copy_tags(const Rollup& rollup, Cells partition);  // cells after the partition key are ignored
  bool has_gained_columns(const Rollup& rollup) const;
  void watch_majority();
  bool awaits_columns(const Table& source, const Table& target, const Work& work) const;
  bool holds_for_columns(const Table& source, const Table& target, const Work& work) const;
  void count_wait(const Table& target, Work& work);
  void report_columns(const Table& target, const Work* work, RollupStatus& status) const;

  Node& node_;
  PeriodicTask task_;
  std::function<bool()> is_restoring_;
  std::map<TableId, Work> work_;  // by target; run() alone adds and removes
  std::map<TableId, RollupCursors> stored_;
  RollupRecords stored_records_;
  LeftWindowsByTarget left_, stored_left_;
  RollupLosses unstored_losses_, kept_losses_;  // not in the catalog yet, and those of them that metadata.db has
  Semaphore storing_losses_{1};                 // the loop and a dismissal take turns
  Instant stored_at_{}, next_count_store_{};
  Timestamp listed_at_ = kNoTimestamp;  // when every roll-up last had its Work
  bool has_loaded_ = false;             // stored_ and stored_records_
  bool has_unstored_count_ = false;
  std::optional<Instant> schema_known_from_;  // in a ring; none: this node was last seen without a leader
};

}  // namespace ringlet
