// Outbox: the rows of one table that are on their way to the target, and the decision what a failure means. Pure.
//
//   fresh    sent in one batch for each partition
//   suspect  its batch failed, so it is sent again in a batch of its own
//   failed   retried with a backoff of 1 to 60 s, while later rows pass it
//
// Always holds
//   - a row leaves unsent only if the target called it invalid twice in a row, and each time accepted other values for the same table in
//     the same exchange. If no other row is due, the last accepted one is sent again for that purpose
//   - a rejection that names the state of the target, such as its disk, never counts against a row
//   - a row of a dropped table that does not fit the target's table fails by itself, because the rows of its successor may fit
//   - fresh and failed rows are each limited; when either limit is reached, the rest waits in the backlog
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/features/uplink/target.h"

namespace ringlet {

// Cassandra rejects batches of some tens of kilobytes only if they span partitions. These limits keep the wait for one answer short.
inline constexpr size_t kUplinkBatchBytesMax = 256u << 10, kUplinkBatchStatementsMax = 500;

enum class Blame : uint8_t {
  table,    // it is missing or different, or the role may not write to it
  target,   // overloaded, unavailable or full
  row,      // invalid, unless every row is
  unknown,  // a timeout or a failure, which may be the row's fault or that of one of the target's nodes
};
Blame blame_for(const Error& rejection);

struct UplinkRow {
  std::vector<cassandra::Statement> statements;
  TableRef table;       // there
  Bytes partition_key;  // there
  Bytes prefix;         // of the partition here; only for a static row or the deletion of a partition
  Token token;
  RowTimes times;
  uint64_t hash = 0;
  TableId table_id;  // here
  RowChange::Kind kind = RowChange::Kind::row;
  bool counts = true;       // as a row (shown_rows.h)
  bool is_partial = false;  // it lacks columns that the target lacks

  // Where the backlog has it (lane.h).
  uint64_t change = 0;              // 0: in a file, or in the table
  uint64_t part = 0, position = 0;  // in the table: 0, and the page of the pass
  Instant arrived;                  // of a change
  bool is_early = false;            // from the first of the two readings of a file or the table
  bool is_copy = false;

  // The outbox's own.
  enum class State : uint8_t { fresh, suspect, failed, left };
  State state = State::fresh;
  size_t bytes = 0;
  uint32_t failures = 0;
  uint8_t strikes = 0, unanswered = 0;
  bool was_invalid = false;
  bool waits_for_target = false;  // it last failed because of the target's state
  bool is_below_horizon = false;  // the target accepted it, but does not keep it
  bool is_of_dropped_table = false;
  bool is_misfit =
      false;  // it is of a dropped table, and last failed because the target's table is missing or different
  bool failed_among_accepted = false;  // the last time
  std::string why;                     // it failed last

  bool is_from_table() const { return change == 0 && part == 0; }
  size_t measure() const;  // its size on the wire, roughly
};

// For each of these, whether it counts as a row among them: a static row does unless a row of its partition is there, too.
std::vector<bool> counted_among(const std::vector<const UplinkRow*>& rows);

class Outbox {
 public:
  using Selection = std::vector<size_t>;  // indexes of rows(); valid until rows leave
  struct Exchange {
    std::vector<UplinkBatch> batches;
    std::vector<Selection> rows;  // of each batch; empty for the row that is sent again as evidence
  };
  struct Outcome {
    std::vector<UplinkRow> sent, refused;
    std::optional<Error> table_error;
    bool has_misfits = false;
    bool has_row_broken_link = false;  // it has done so repeatedly, so the network is not to blame
  };

  explicit Outbox(size_t tables);  // so many outboxes share the memory
  void share_among(size_t tables);

  struct Room {
    size_t rows = 0, bytes = 0;
    bool any() const { return rows > 0 && bytes > 0; }
    void use(const UplinkRow& row);
  };
  Room room() const;
  void add(UplinkRow row);
  void note_current_table(const Table* table);  // all other rows are of dropped tables. Null: there is none

  Selection select(Instant now) const;  // what is due
  Instant retry_at() const { return failed_rows() == 0 ? kNever : retry_at_; }
  void retry_now();
  void allow_backoff(Duration most) { backoff_most_ = most; }  // instead of 60 s
  Exchange prepare(const Selection& selection, Instant now, Seconds wall) const;
  // `link`: how the connection fared while the exchange was sent.
  Outcome settle(const Exchange& exchange, const Status& link, Instant now);
  std::vector<UplinkRow> take(const Selection& selection);

  const std::vector<UplinkRow>& rows() const { return rows_; }
  size_t failed_rows() const;
  const UplinkRow* worst_row() const;                          // the failed row with the most failures, or null
  bool is_passing_failed_rows() const { return is_passing_; }  // others were accepted since the first of them failed
  // The row fails while the target takes others, and does not merely wait for its retry after an outage.
  bool is_passed(const UplinkRow& row) const {
    return is_passing_ && row.state == UplinkRow::State::failed && row.failed_among_accepted;
  }

 private:
  struct Tally;
  void reject(const Selection& rows, const Error& error, Tally& tally);
  void note_unanswered(const Exchange& exchange, const Error& error, Tally& tally);
  void adapt(const Tally& tally, Instant now);

  size_t rows_max_ = 0, bytes_max_ = 0;
  std::vector<UplinkRow> rows_;
  size_t window_bytes_, rows_at_once_ = 0, batch_statements_ = kUplinkBatchStatementsMax;
  Instant retry_at_;
  Duration backoff_, backoff_most_ = seconds(60);
  bool is_recovering_ = false, is_passing_ = false;
  std::optional<UplinkRow> accepted_;
  Instant accepted_at_;
};

}  // namespace ringlet
