// What a roll-up is, in terms of the schema: the table `SOURCE_60s` has a row for each window of time of each series in SOURCE. Pure.
//
//   source   PRIMARY KEY (series..., time, ...)    time: a clustering column that is a timestamp, a timeuuid or a bigint
//   target   PRIMARY KEY (series..., time)         time: the window's beginning; `samples`: rows in it; v_avg, v_sum, v_min, v_max, v_last
//
// The target's columns say what is kept (rollup_columns.h), and its extensions hold the rest of the definition (rollup_definition.h).
//
// A target that is created at format version 2 has exact types for its sums and the column `rollup_tally` (rollup_tally.h). Any target
// keeps the columns and types that it has.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/features/rollup/rollup_columns.h"

namespace ringlet {

inline constexpr uint32_t kRollupSecondsMax = 86400;
inline constexpr size_t kRollupsMax = 32;

struct RollupWish {
  std::string keyspace, table;
  uint64_t every_seconds = 60;
  std::vector<std::string> keep;     // avg, sum, min, max, last; all but the last are of numbers alone
  std::vector<std::string> columns;  // none: all outside the key, also later ones, but no collection that is not frozen
  std::string time =
      {};  // the time column; empty: the target's, else the first timestamp or timeuuid, else the only bigint
  std::string time_unit = {};  // of a bigint: s, ms, us or ns; empty: as before, or ms
  std::string target() const;
};
struct RollupSetup {
  std::vector<std::string> statements;  // create the target or add columns to it, and give the source its change log
  RollupDefinition definition;
  std::string new_feature;  // not empty: what needs format version 2
};
// `exact`: format version 2 is active. `disk_bytes` limits a change log that is new. Errc::invalid says what is wrong.
Result<RollupSetup> rollup_setup(const Schema& schema, const RollupWish& wish, bool exact,
                                 uint64_t disk_bytes = UINT64_MAX);

std::string add_columns_statement(const Table& target, const std::string& definitions);

using Cells = std::vector<std::optional<Bytes>>;

Bytes number_bytes(int64_t number);
int64_t number_in(const std::optional<Bytes>& bigint);  // 0 for null
uint64_t row_hash(std::span<const std::optional<Bytes>> key_cells);

// A roll-up as of one version of the schema: its statements, and where their results have what.
struct Rollup {
  // Errc::invalid: the tables do not fit any more.
  static Result<Rollup> of(const Schema& schema, const TableRef& target, bool exact);

  std::optional<int64_t> window_of(int64_t ticks) const;  // its beginning in ms; none: too far from 1970
  // The bounds of select_rows for the window that begins then.
  std::pair<int64_t, int64_t> ticks_of(int64_t beginning_ms) const;
  // Answers the series, the ticks, and a cell for each of these columns that is null unless the row has a value in it.
  std::string select_keys(const ColumnMarks& of_columns) const;

  struct Output {  // a column of the target
    Aggregate aggregate;
    TypeRef type;
    size_t cell;  // in select_window's result
  };
  struct Input {  // a column of the source
    std::string name;
    TypeRef type;
    size_t cell;                         // in select_rows' result: the value, then its write timestamp and TTL
    std::optional<std::string> mean_of;  // the source is a roll-up, and this is its average of that column
    std::vector<Output> outputs;
    ColumnId id;
  };

  TableRef source, log;
  int64_t every_ms = 0, ticks_per_second = kMillisPerSecond;
  size_t series_columns = 0;
  size_t key_cells = 0;  // clustering columns from the time on, which follow the time in select_rows' result
  std::optional<size_t> source_samples, source_tally;  // cells of select_rows' result, if the source is a roll-up
  bool has_time_unit = false;                          // the time is a bigint
  bool newest_first = false, has_tally = false;
  std::vector<Input> inputs;
  size_t tags = 0;
  ColumnCoverage coverage;
  bool takes_all_columns = false;
  std::string key_selection;  // the series and the ticks
  std::string caveat;         // not empty: why its windows cannot be exact

  // Statements                     markers                         answers
  std::string select_streams;  //                                   stream, its first position
  std::string select_end;      //   stream                          its last position
  std::string
      select_changes;  //   stream, after, through          series, ticks, operation, timestamp, TTL, the key cells,
  //                                   not null for each input set, then for each missing column set
  std::string select_rows;  //   series, from, to                ticks, the cells above, the tags
  std::string
      select_window;  //   series, beginning               samples, the outputs, the tally if it has one, the write timestamp
  std::string insert_window;  //   series, beginning, then those, with the tags before the timestamp
  std::string select_tags;    //   partition                       the source's tags
  std::string
      select_stored_tags;  //   partition                each tag and its write timestamp, then the first window's samples
  std::string insert_tags;  //   partition, the tags, the write timestamp
};

// How far this node has read a source's change log: every window with a change up to there is in the target.
struct RollupCursors {
  TableId log{};
  std::map<int64_t, int64_t> positions;  // by stream
  friend bool operator==(const RollupCursors&, const RollupCursors&) = default;
};
// Version 1: u8 version, vint n, n x (target's id, log's id, vint streams x (signed vint stream, signed vint position)).
Bytes encode_rollup_cursors(const std::map<TableId, RollupCursors>& by_target);
Result<std::map<TableId, RollupCursors>> decode_rollup_cursors(BytesView bytes);

}  // namespace ringlet
