// Statistics.db of an sstable that we write for Cassandra, which skips files by what stands there: a bound that is too narrow loses data.
//
//   kind 0   i16-sized partitioner | f64 chance of false positives
//   kind 2   histograms of partitions' bytes and cells, each i32 n, n x (i64 offset, i64 count) | i64 -1, i32 0 | i64 least and greatest
//            timestamp | i32 deletion time, the same | i32 ttl, the same | f64 compression ratio | i32 0, i32 0 | i32 level | i64 repaired
//            at | i32 0, i32 0 | u8 0 | i64 cells | i64 rows | i64 -1, i32 0 | i32 0 | u8 0, u8 0, u8 0
//   kind 3   header.h
#pragma once

#include <array>

#include "core/data/row.h"
#include "core/formats/cassandra/header.h"

namespace ringlet::cassandra {

class Statistics {
 public:
  void wrote(Timestamp at);
  void deleted(const Deletion& deletion);
  void expires(uint32_t ttl, Seconds when);
  void lives() { local_most_ = INT32_MAX; }  // something in the file does, for ever
  void cell() { ++cells_; }
  void row() { ++rows_; }
  void partition(uint64_t bytes);  // ended
  void packed(uint64_t bytes, uint64_t into_bytes) { ratio_ = bytes == 0 ? 1 : double(into_bytes) / double(bytes); }

  void encode(const Table& table, const Bases& bases, ByteWriter& out) const;  // the whole file

 private:
  void local(int64_t seconds);
  void encode_counts(ByteWriter& out) const;

  // As Cassandra's EstimatedHistogram has it.
  static constexpr size_t kSizes = 156, kCellCounts = 119;
  std::array<uint64_t, kSizes> partition_bytes_{};
  std::array<uint64_t, kCellCounts> partition_cells_{};
  int64_t timestamp_least_ = INT64_MAX, timestamp_most_ = INT64_MIN;
  int32_t local_least_ = INT32_MAX, local_most_ = 0, ttl_least_ = INT32_MAX, ttl_most_ = 0;
  uint64_t cells_ = 0, rows_ = 0, cells_before_ = 0;
  double ratio_ = 1;
};

}  // namespace ringlet::cassandra
