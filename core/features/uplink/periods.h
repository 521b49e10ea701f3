// PeriodLedger: what one shard owes an uplink of one table without having a copy of it. A period is a range of write timestamps. Its rows
// were in a file that the backlog gave up, or were sent without columns that the target lacked. Pure.
//
//   awaits_columns -> due -> in_pass -> done       one pass over the table sends its current state for all periods that were due
//
// Always holds
//   - a period's rows are counted as lost as soon as the table may have removed one of them other than by a later write. The period stays,
//     so what the table still holds is sent all the same
//   - a period leaves only with its pass, with its table, or at the uplink's age limit
//   - there are at most kUplinkPeriodsMax. Neighbors are merged beyond that, which can only overcount losses
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/features/uplink/records.h"

namespace ringlet {

inline constexpr size_t kUplinkPeriodsMax = 128;
inline constexpr uint64_t kMissingColumnsHoldSeconds = 86400;  // for so long, max_age waits for the target's columns

inline constexpr uint64_t kSentHistorySeconds = uint64_t{90} * 86400;  // older acknowledgements share one period

UplinkPeriod period_of_row(const TableId& table, const RowTimes& times, bool counts);

// Sorts the rows of a file into short periods, so that a retention horizon within the file makes only the older ones count as lost.
class PeriodSlicer {
 public:
  explicit PeriodSlicer(const UplinkLosses& range) : range_(range) {}
  void add(const UplinkPeriod& row);
  std::vector<UplinkPeriod> periods() const;

 private:
  const UplinkLosses range_;
  std::map<std::pair<uint64_t, bool>, UplinkPeriod> slices_;  // true: rows that expire or have tombstones
};

class PeriodLedger {
 public:
  struct Facts {
    std::optional<TableId> table;  // nullopt: it was dropped
    Timestamp horizon = kNoTimestamp;
    LogPosition truncated_through;
    Bytes removal_mark = {};
    bool has_lost_rows = false;  // to corruption that no scrub has removed yet
    UplinkLosses queued;         // what the lane owes, and may turn into periods later
    Seconds now{0};
    bool is_clock_trusted = false;
    uint64_t grace_seconds = UINT64_MAX;  // after which the table may purge a tombstone
    uint64_t keep_seconds = UINT64_MAX;
  };
  struct Losses {
    UplinkLosses removed, expired, aged;
  };

  explicit PeriodLedger(UplinkPeriods stored = {}) : stored_(std::move(stored)) {}
  const UplinkPeriods& stored() const { return stored_; }

  void add(const UplinkPeriod& period);
  void withhold(UplinkPeriod row);                           // it was sent without the missing columns
  bool set_missing_columns(std::vector<std::string> names);  // true if they have changed
  void pass_time(uint64_t seconds);
  bool note_grace(uint64_t seconds);  // of the table from now on; true if it is the shortest so far
  Losses review(const Facts& facts);

  // --- the pass ---------------------------------------------------------------------------------------------------------
  void begin_pass();  // also over the periods of a pass that has not ended
  void advance(TableCursor cursor) { stored_.cursor = std::move(cursor); }
  void note_settled(uint64_t rows) { settled_ += rows; }
  void end_pass();
  // Changes whenever the rows that the sender has read for the pass are void.
  uint64_t pass_number() const { return pass_number_; }
  void void_pass() { ++pass_number_; }

  // --- what was sent, for a target that is restored (fleet/sent_history.cc) ---------------------------------------------
  void note_sent(UplinkPeriod rows, size_t periods_max);
  void age_sent(uint64_t seconds);
  // Owes again what was acknowledged within so many seconds. Returns the rows among them that the table may have removed.
  UplinkLosses owe_again(uint64_t seconds);

  bool has(UplinkPeriod::State state) const;
  std::vector<UplinkPeriod> in_state(UplinkPeriod::State state) const;
  UplinkLosses rows_in(UplinkPeriod::State state) const;
  bool has_work() const { return has(UplinkPeriod::State::due) || has(UplinkPeriod::State::in_pass); }
  bool is_empty() const { return stored_.all.empty() && stored_.missing_columns.empty(); }
  UplinkLosses waiting() const;
  // The oldest write timestamp that max_age has to leave in the table. `queued`: the oldest one in the lane.
  Timestamp needed_from(Timestamp queued) const;

 private:
  void merge_closest();
  void doubt_sent(Timestamp through);
  void cover_lowered_timestamps(Seconds now);

  UplinkPeriods stored_;
  uint64_t pass_number_ = 1, settled_ = 0;
};

}  // namespace ringlet
