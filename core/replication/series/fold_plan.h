// FoldPlan: a scan's columns as one version of the table stores them, and the parts of ranges that the scan must read. Pure.
#pragma once

#include "core/series/scan.h"

namespace ringlet::series {

struct FoldPlan {
  struct Source {
    const Column* column = nullptr;  // null: there is none
    uint32_t width = 0;              // of its values; 0: they are not numbers of one width
    uint32_t offset = 0;             // of a clustering value in a position of `position_bytes`
    bool is_key() const { return column != nullptr && column->kind == ColumnKind::clustering; }
  };
  struct Field {
    Source value, fallback;
    Kind kind = Kind::bytes;
    Needs needs = 0;
    bool is_only_counted = false, is_tested = false;
  };

  // The table and the scan must outlive the plan. Errc::invalid if they do not fit together.
  static Result<FoldPlan> make(const Table& table, const Scan& scan);
  // Narrows the range to the scan's times, and turns it to the end from which the scan stops early.
  void adapt(ReadRange& range) const;

  const Table& table;
  const Scan& scan;
  Source time{}, nanos{};
  std::vector<Field> fields{};
  std::vector<ColumnId> columns{};  // the regular ones that it reads, ascending
  size_t position_bytes = 0;        // if no clustering value is empty; 0: their widths vary
  bool reads_keys = false;
  bool counts_expired = true;  // as tombstones
  bool stops_early = false;
  bool is_time_first = false;    // in the clustering key
  bool is_in_time_order = true;  // false: rows within a millisecond may come in any order
};

void clip(ReadRange& range, const Slice& bounds);

// Where a scan of one range continues.
struct ResumePoint {
  Bytes prefix;    // empty: at the beginning of the range
  Bytes position;  // of the next row; empty: after the partition
};
bool resume_at(ReadRange& range, const ResumePoint& point);  // false: nothing is left

constexpr int64_t kNanosPerMilli = 1'000'000, kUuidTicksPerMilli = 10'000;
constexpr int64_t floor_divide(int64_t a, int64_t b) { return a / b - (a % b < 0 ? 1 : 0); }

}  // namespace ringlet::series
