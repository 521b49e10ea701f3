// LiveRows: a stream of fragments as a reader sees it at one moment: partitions with their live static row and live rows,
// every deletion applied. What a client must not see ends here.
//
// Counts tombstones as Cassandra does, in what is left when every deletion is applied: deleted and expired cells, a row of which
// nothing is live and that has no such cell, each end of a range; and a partition's deletion, which is told but fails no read, as in
// Cassandra: a table from which most keys were deleted can be scanned. What a deletion hides is not counted.
// If it is given the table, it leaves out expired readings (core/series/expired_readings.h).
// Cells of rows that are live are counted by who reads them (cql::RowInput::dead_cells), and told here.
#pragma once

#include <vector>

#include "core/base/limits.h"
#include "core/data/schema.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

struct LiveItem {
  enum class Kind : uint8_t { partition, static_row, row, partition_end };
  Kind kind = Kind::partition;
  BytesView prefix;    // of the partition
  BytesView position;  // row
  BytesView row;       // static_row, row: encoded, deletions applied, something live in it
};

uint32_t dead_cells(BytesView row, Seconds now);  // deleted and expired ones

class LiveRows {
 public:
  LiveRows() = default;
  LiveRows(FragmentStream& stream, Seconds now, bool reversed, uint32_t tombstones_max = kTombstoneFail,
           const Table* table = nullptr) {
    begin(stream, now, reversed, tombstones_max, table);
  }
  // Starts over with another stream, and keeps the buffers.
  void begin(FragmentStream& stream, Seconds now, bool reversed, uint32_t tombstones_max, const Table* table);

  // Step::blocked: co_await stream.load(), then again. A partition of which nothing is live is still begun and ended.
  // Errc::tombstones past tombstones_max.
  Result<Step> next(LiveItem& out);
  // Takes the dead cells of the row that next() gave last, and fails as next() does.
  Status count_tombstones(uint32_t number) { return number == 0 ? Status{} : count_dead_cells(number); }
  // Directly after next() has given a row: the rows that follow it, if they are a run (row_run.h) in which everything is live.
  bool take_run(RowRun& run);
  void skip_partition();
  uint32_t tombstones() const { return tombstones_ + deleted_partitions_; }

 private:
  Result<bool> show(const Fragment& fragment, const Deletion& covering, LiveItem& out);  // false: nothing live
  Status count_dead_cells(uint32_t number);
  Status add_tombstones(uint32_t number);

  FragmentStream* stream_ = nullptr;
  const Table* table_ = nullptr;
  std::optional<bool> counts_expired_;  // decided at the first dead cell
  BytesView row_;                       // the last one
  Seconds now_;
  bool reversed_ = false;
  Deletion partition_, range_;
  bool in_partition_ = false, pending_ = false;
  Fragment ahead_;  // the next partition's beginning, while the end of the last one is told
  Bytes prefix_, kept_;
  uint32_t tombstones_ = 0, deleted_partitions_ = 0, tombstones_max_ = kTombstoneFail;
};

}  // namespace ringlet
