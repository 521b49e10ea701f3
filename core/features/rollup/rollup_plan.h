// What a roll-up is, in terms of the schema: the table `SOURCE_60s` has a row for each window of time of each series in SOURCE. Pure.
//
//   source   PRIMARY KEY (series..., time, ...)    time: a clustering column that is a timestamp, a timeuuid or a bigint
//   target   PRIMARY KEY (series..., time, ...)    time: the window's beginning; `samples`: rows in it; v_avg, v_sum, v_min, v_max, v_last
//
// rollup_key.h chooses the target's key.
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
  std::string time = {};             // the time column; empty: the target's, or else that of the source's description
  std::string time_unit = {};        // of a bigint: s, ms, us or ns; empty: as before, or ms
  std::string target() const;
};
struct RollupSetup {
  std::vector<std::string> statements;  // create the target or add columns to it, and give the source its change log
  RollupDefinition definition;
  std::string new_feature;  // not empty: what needs `new_format`
  FormatVersion new_format = kRollupExactFormat;
};
// `disk_bytes` limits a change log that is new. Errc::invalid says what is wrong.
Result<RollupSetup> rollup_setup(const Schema& schema, const RollupWish& wish, FormatVersion format,
                                 uint64_t disk_bytes = UINT64_MAX);

// The wish that defines this roll-up again, given its two tables.
Result<RollupWish> rollup_wish(const Schema& schema, const Table& target, FormatVersion format);

std::string add_columns_statement(const Table& target, const std::string& definitions);

using Cells = std::vector<std::optional<Bytes>>;

Bytes number_bytes(int64_t number);
int64_t number_in(const std::optional<Bytes>& bigint);  // 0 for null
uint64_t row_hash(std::span<const std::optional<Bytes>> key_cells);

// A roll-up as of one version of the schema: its statements, and where their results have what.
struct Rollup {
  // Errc::invalid: the tables do not fit any more.
  static Result<Rollup> of(const Schema& schema, const TableRef& target, FormatVersion format);

  std::optional<int64_t> window_of(int64_t ticks) const;  // its beginning in ms; none: too far from 1970
  int64_t beginning_at(int64_t ms) const;                 // of the nearest window that there can be
  bool is_beginning(int64_t ms) const;                    // a user can write rows with any time to the target
  // The bounds of select_rows for the window that begins then.
  std::pair<int64_t, int64_t> ticks_of(int64_t beginning_ms) const;
  // Answers the series, the ticks, and a cell for each of these columns that is null unless the row has a value in it.
  std::string select_keys(const ColumnMarks& of_columns) const;

  struct Output {  // a column of the target
    Aggregate aggregate;
    TypeRef type;
    size_t cell;  // in select_window's result
  };
  struct Read {  // a column of the source
    const Column* column = nullptr;
    size_t cell = 0;                     // in select_rows' result: the value, then its write timestamp and TTL
    std::optional<std::string> mean_of;  // the source is a roll-up, and this is its average of that column
  };
  struct Input {       // the values for the aggregates that are named after one column of the source
    std::string name;  // in the tally
    const Column* column = nullptr;
    std::vector<size_t> reads;  // indexes; the first that has a value counts. The inputs of one field have the same
    std::vector<Output> outputs;
    uint64_t bit = 0;  // the lowest id among the columns that it reads, which a new sibling does not change
  };
  const Read* value_of(const Input& input, const Cells& row) const;  // in a row of select_rows; null: it has none
  // Replaces the nulls among the source's tags by what the tag set says. `key` begins with the partition key.
  void complete_tags(const Cells& key, Cells& values) const;

  TableRef source, log, target;
  std::string target_name;  // as in CQL
  int64_t every_ms = 0, ticks_per_second = kMillisPerSecond;
  series::Description description;     // of the source
  size_t series_columns = 0;           // those before the time, and then those after it
  std::vector<size_t> trailing_cells;  // of the latter in select_rows' result
  size_t leading_columns() const { return series_columns - trailing_cells.size(); }
  std::vector<Bytes> leading_cells(const Cells& key) const;
  std::vector<size_t> identity_cells;  // the series' columns without its buckets
  size_t key_cells = 0;  // clustering columns from the time on, which follow the time in select_rows' result
  std::optional<size_t> source_samples, source_tally;  // cells of select_rows' result, if the source is a roll-up
  bool has_time_unit = false;                          // the time is a bigint
  bool newest_first = false, has_tally = false;
  std::vector<Input> inputs;
  std::vector<Read> reads;
  series::Columns tags;  // of the source
  ColumnCoverage coverage;
  bool takes_all_columns = false;
  std::string key_selection;  // the series and the ticks
  std::string caveat;         // not empty: why its windows cannot be exact

  // Statements                     markers                         answers
  std::string select_streams;  //                                   stream, its first position
  std::string select_end;      //   stream                          its last position
  std::string
      select_changes;  //   stream, after, through          series, ticks, operation, timestamp, TTL, the key cells,
  //                                   for each read column whether it is set and deleted, then whether each missing one is set
  std::string select_rows;  //   leading columns, from, to         ticks, the cells above, the tags
  std::string
      select_window;  //   series, beginning               samples, the outputs, the tally if it has one, the write timestamp
  std::string insert_window;  //   series, beginning, then those, with the tags before the timestamp
  std::string delete_window;  //   the write timestamp, series, beginning
  std::string select_tags;    //   partition                       the source's tags
  std::string
      select_stored_tags;  //   partition                each tag and its write timestamp, then the first window's samples
  std::string insert_tags;                              //   partition, the tags, the write timestamp
  std::string select_all_windows;                       //                               series, beginning
  std::string select_windows;                           // leading columns, first, last  the same
  std::string select_first_window, select_last_window;  // the same, with one row
  std::string select_earlier;            // series, ticks           a row if the series has one before that time
  std::string select_earlier_elsewhere;  // identity_cells, ticks   the same in any bucket; empty: there are no buckets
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
