// BackfillLedger: what one shard owes an uplink of one table without having a copy of it. It keeps ranges of write timestamps, whose rows
// were in a file that the backlog evicted, or were sent without columns that the target lacked. Pure.
//
//   awaits_columns -> due -> in_scan -> done       one scan over the table sends its current state for all ranges that were due
//
// Always holds
//   - a range's rows are counted as lost as soon as the table may have removed one of them other than by a later write. The range stays,
//     so what the table still holds is sent all the same
//   - a range leaves only with its scan, with its table, or at the uplink's age limit
//   - there are at most kBackfillRangesMax. Neighbors are merged beyond that, which can only overcount losses
//   - the age of a sent range is never more than the time since its last acknowledgement, so no clock can make owe_again() miss a row
//   - older sent ranges are coarser, which makes owe_again() send more and count more as lost, but never less
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/features/uplink/records.h"

namespace ringlet {

inline constexpr size_t kBackfillRangesMax = 128;
inline constexpr uint64_t kMissingColumnsHoldSeconds = 86400;  // for so long, max_age waits for the target's columns

inline constexpr uint64_t kSentHistorySeconds = uint64_t{90} * 86400;  // older acknowledgements share one range

WriteRange range_of_row(const TableId& table, const RowTimes& times, bool counts);

// Sorts the rows of a file into short ranges, so that a retention horizon within the file makes only the older ones count as lost.
class RangeSplitter {
 public:
  explicit RangeSplitter(const RowSpan& range) : range_(range) {}
  void add(const WriteRange& row);
  std::vector<WriteRange> ranges() const;

 private:
  const RowSpan range_;
  std::map<std::pair<uint64_t, bool>, WriteRange> ranges_;  // true: rows that expire or have tombstones
};

class BackfillLedger {
 public:
  struct Facts {
    std::optional<TableId> table;  // nullopt: it was dropped
    Timestamp horizon = kNoTimestamp;
    LogPosition truncated_through;
    Bytes removal_mark = {};
    bool has_lost_rows = false;  // to corruption that no scrub has removed yet
    RowSpan queued;              // what the queue owes, and may turn into ranges later
    Seconds now{0};
    bool is_clock_trusted = false;
    uint64_t grace_seconds = UINT64_MAX;  // after which the table may purge a tombstone
    uint64_t keep_seconds = UINT64_MAX;
  };
  struct Losses {
    RowSpan removed, expired, aged;
  };

  explicit BackfillLedger(BackfillRecord stored = {}) : stored_(std::move(stored)) {}
  const BackfillRecord& stored() const { return stored_; }

  void add(const WriteRange& range);
  void withhold(WriteRange row);                             // it was sent without the missing columns
  bool set_missing_columns(std::vector<std::string> names);  // true if they have changed
  void pass_time(uint64_t seconds);
  bool note_grace(uint64_t seconds);  // of the table from now on; true if it is the shortest so far
  Losses review(const Facts& facts);

  // --- the scan ---------------------------------------------------------------------------------------------------------
  void begin_scan();  // also over the ranges of a scan that has not ended
  void advance(TableCursor cursor) { stored_.cursor = std::move(cursor); }
  void note_settled(uint64_t rows) { settled_ += rows; }
  void end_scan();
  // Changes whenever the rows that the sender has read for the scan are void.
  uint64_t scan_number() const { return scan_number_; }
  void void_scan() { ++scan_number_; }

  // --- what was sent, for a target that is restored ---------------------------------------------------------------------
  void note_sent(WriteRange rows, size_t ranges_max);
  void age_sent(uint64_t seconds);
  // Owes again what was acknowledged within so many seconds. Returns the rows among them that the table may have removed.
  RowSpan owe_again(uint64_t seconds);

  bool has(WriteRange::State state) const;
  std::vector<WriteRange> in_state(WriteRange::State state) const;
  RowSpan rows_in(WriteRange::State state) const;
  bool has_work() const { return has(WriteRange::State::due) || has(WriteRange::State::in_scan); }
  bool is_empty() const { return stored_.all.empty() && stored_.missing_columns.empty(); }
  RowSpan waiting() const;
  // The oldest write timestamp that max_age has to leave in the table. `queued`: the oldest one in the queue.
  Timestamp needed_from(Timestamp queued) const;

 private:
  void merge_closest();
  void doubt_sent(Timestamp through);
  void cover_lowered_timestamps(Seconds now);

  BackfillRecord stored_;
  uint64_t scan_number_ = 1, settled_ = 0;
};

}  // namespace ringlet
