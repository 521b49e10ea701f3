// Counts what goes into an sstable, for its properties: planning, pruning of reads and dropping of whole expired files.
#pragma once

#include "core/storage/sstable/sstable.h"

namespace ringlet {

class StatisticsBuilder {
 public:
  void keep_bounds(const Table& table);  // before any row. The table must outlive the builder
  void partition(BytesView prefix);
  void partition_deletion(const Deletion& deletion);
  void marker(BytesView position, const Deletion& before, const Deletion& after);
  void static_row(BytesView row);
  void row(BytesView position, BytesView row);
  void rows(const RowColumns& rows);
  void data_block(size_t bytes);
  uint64_t tombstones() const { return statistics_.tombstones; }
  SstableStatistics result() const;

 private:
  void written(Timestamp at);
  void deletion(const Deletion& deletion);
  void expires(Seconds when, Seconds made);
  void lives();
  void place(BytesView position);
  void content(BytesView row, bool is_static);
  void cell(const CellView& cell);

  const Table* table_ = nullptr;  // null: it keeps no bounds
  SstableStatistics statistics_;
  bool any_position_ = false, any_lives_ = false;
};

}  // namespace ringlet
