// RowInput: one row as selection and filters see it: key components, and for each column that the statement looks at, its
// live cell or cells. Whoever reads storage fills it; nothing is allocated for a row once its vectors have grown.
//
//   RowInput input(shape);
//   input.partition(components);                 // once for each partition
//   input.static_row(encoded, now);              // or no_static_row()
//   input.row(components, encoded, now);         // for each row; or no_row(): only the static one is there
//
// Encoded rows (core/data/row.h) must be merged already, with every deletion over them applied. All views must outlive
// what is done with the row.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "core/base/bytes.h"
#include "core/cql/expr/multi_cell.h"
#include "core/data/schema.h"

namespace ringlet::series {
struct Description;
}

namespace ringlet::cql {

// The static and regular columns that a statement looks at. Slot i of a RowInput is columns()[i].
class RowShape {
 public:
  explicit RowShape(TableRef table) : table_(std::move(table)) {}
  const Table& table() const { return *table_; }
  size_t slot_of(const Column& column);  // adds the column where it is new; static or regular only
  const std::vector<const Column*>& columns() const { return columns_; }
  bool wants_statics() const { return wants_statics_; }
  int slot_of(ColumnId id) const {  // below 0: nobody looks at it
    return id.raw < slots_by_id_.size() ? slots_by_id_[id.raw] : -1;
  }
  // From now on, a static tag without a live cell is taken from the partition's tag set, if the table has one (core/series/tags.h).
  void restore_tags();
  const series::Description* tag_source() const { return tag_source_.get(); }  // null: no tags are restored

 private:
  TableRef table_;
  std::shared_ptr<const series::Description> tag_source_;
  std::vector<const Column*> columns_;
  std::vector<int16_t> slots_by_id_;
  bool wants_statics_ = false;
};

struct RowCopy;

struct ColumnInput {
  bool live = false;         // simple columns: `cell` is the value. Multi-cell: `elements` is not empty
  bool is_restored = false;  // a tag that is not live, and whose value is `whole`
  CellView cell;
  CellRun elements;  // of multi-cell columns
  Bytes counter;     // 8 bytes, for counter columns: the sum

  // Made of `elements` and of the whole value when they are first asked for.
  mutable bool joined = false, split = false;
  mutable Bytes whole;
  mutable std::vector<std::optional<BytesView>> parts;
};

class RowInput {
 public:
  explicit RowInput(const RowShape& shape);

  void partition(std::span<const BytesView> components) { partition_ = components; }
  void no_static_row();
  Status static_row(BytesView encoded, Seconds now);  // corrupt bytes: Errc::corrupt
  void no_row();
  Status row(std::span<const BytesView> clustering, BytesView encoded, Seconds now);

  std::span<const BytesView> partition_key() const { return partition_; }
  std::span<const BytesView> clustering() const { return clustering_; }  // empty: no row here
  // The same row, owning its bytes: for what outlives the views (a group's first row).
  void copy_to(RowCopy& copy) const;
  const ColumnInput& column(size_t slot) const { return columns_[slot]; }
  // Of the row or static row that was given last: its deleted and expired cells, whether the statement looks at them or not.
  uint32_t dead_cells() const { return dead_cells_; }
  Seconds now() const { return now_; }

  // Simple columns and key columns: the value's bytes; null where there is none.
  std::optional<BytesView> simple_value(size_t slot) const {
    const ColumnInput& input = columns_[slot];
    if (!input.live) return input.is_restored ? std::optional<BytesView>(input.whole) : std::nullopt;
    return input.cell.kind == CellKind::counter ? BytesView(input.counter) : input.cell.value;
  }
  // The same of any column: the cells of a collection or user type are put together once for each row.
  std::optional<BytesView> whole_value(size_t slot) const;
  // That value taken apart, once for each row too. Nothing where there is none. Sets and maps are sorted, as all that is stored.
  Result<Parts> parts(size_t slot) const;

 private:
  void clear(bool statics);
  void restore_tags();
  Status load(BytesView encoded, Seconds now);
  void take(size_t slot, const CellView& cell, const RowReader& rest);

  const RowShape* shape_;
  std::span<const BytesView> partition_, clustering_;
  BytesView static_bytes_, row_bytes_;  // encoded
  bool has_row_ = false;
  uint32_t dead_cells_ = 0;
  Seconds now_{0};
  std::vector<ColumnInput> columns_;
};

// A row that owns what it looks at. Used again for the next one, its buffers stay.
struct RowCopy {
  explicit RowCopy(const RowShape& shape) : row(shape) {}
  RowInput row;
  Bytes bytes;
  std::vector<BytesView> partition, clustering;
};

}  // namespace ringlet::cql
