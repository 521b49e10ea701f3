// Scan: what a front end asks of a table's partitions, and the pieces in which the answer comes. Plain data, so it can go to a replica.
//
// Always holds
//   - partitions come in the order of the ranges, and in token order within a range. All pieces of a partition follow each other
//   - within a partition, points and windows come in clustering order, or against it if the range is reversed
//   - a window is whole in one piece, and a window without a live row is left out
//   - a piece has a bounded size, apart from one large value
#pragma once

#include <optional>
#include <vector>

#include "core/data/read_range.h"
#include "core/data/schema.h"
#include "core/series/summary.h"
#include "core/series/tag_filter.h"

namespace ringlet::series {

struct ScanField {
  ColumnId column;  // a regular column of one cell, or a clustering column
  // An integer column that stands in for a real `column` in the rows that have no value in that.
  std::optional<ColumnId> fallback = {};
  Needs needs = 0;  // for summaries
};

// A row passes if it has a number in that field, whose rank in the field's order_of() is within the range.
struct ScanTest {
  uint32_t field = 0;  // in Scan::fields
  RankRange ranks;
};
inline constexpr size_t kScanTestsMax = 16;

// Where a row's time is. Rows without a time, or with one that Time cannot hold, are left out.
struct TimeAxis {
  ColumnId column;                     // a timestamp or a timeuuid
  std::optional<ColumnId> nanos = {};  // an int with the nanoseconds within the millisecond; only for Tick::nanosecond
};

struct Scan {
  enum class Wants : uint8_t {
    partitions = 0,  // one piece for each, which costs at most one live row
    summaries = 1,   // REQUIRES: the axis is the first clustering column, unless the windows are whole
    points = 2,      // every live row
  };
  Wants wants = Wants::partitions;
  std::vector<ReadRange> ranges;  // many ranges of one partition each are read together
  // Without an axis, times are arbitrary, and "first" and "last" mean clustering order. With one, that order decides at equal times.
  std::optional<TimeAxis> axis;
  WindowRule windows;  // its tick is that of all times
  Window times;        // other rows are left out. The scan narrows the ranges' slices to these where it can
  std::vector<ScanField> fields;
  // Whether SummaryWindow::rows is wanted. If it is not, and the windows are whole, and all fields need only their first or only their
  // last value, then each partition is read from that end until each field has a value.
  bool counts_rows = false;
  uint32_t rows_hint = 1024;  // about how many points or windows of a partition the caller will take
  Seconds now;
  bool checks_rows = true;  // false: Wants::partitions is content with a live static row, and `has_rows` is false then
  bool skips_nan = false;   // a cell that holds NaN counts as missing. From format version 4 on
  // Rows that fail one are left out, like those of other times. Before format version 5, peers are asked for their rows instead.
  // A partition without a passing row may have no piece at all.
  std::vector<ScanTest> tests = {};
  // Partitions that fail it may be left out of ranges of several partitions. Their pieces then have the static row.
  TagFilter tags = {};
  bool may_round = false;  // a sum of doubles may differ in its last bits, depending on how the rows are stored
};

Kind kind_of(const Type& type);

struct SummaryWindow {
  Time first = 0;  // of the window
  uint64_t rows = 0;
};

struct PointColumn {
  std::vector<Word> values;         // one for each time
  std::vector<uint8_t> has_values;  // likewise, or empty if all rows have a value
  bool has(size_t row) const { return has_values.empty() || has_values[row] != 0; }
};

// A part of one partition. A partition with a live static row or a live row in the scan has at least one piece.
struct Piece {
  Bytes prefix;  // core/data/keys.h
  bool begins_partition = false;
  Bytes
      static_row;  // in a partition's first piece, if the range asks for it: encoded, and its cells may be dead at `now`
  bool has_rows = false;     // for Wants::partitions: a live row is in the slices and times
  bool is_by_index = false;  // Scan::tags led to the partition, and the partitions around it were not read
  bool is_inexact = false;   // an empty time or number (blobAsInt(0x)) was taken for a missing one

  std::vector<SummaryWindow> windows;
  std::vector<Summary> summaries;  // for each window, one for each field

  std::vector<Time> times;
  std::vector<PointColumn> columns;  // one for each field

  std::vector<Bytes> bytes;  // a word of Kind::bytes is an index into this
};

}  // namespace ringlet::series
