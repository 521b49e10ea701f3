// Sorts a row's live cells into the slots of the columns that the statement looks at.
#include "core/cql/expr/row_input.h"

#include "core/base/must.h"
#include "core/data/counter.h"
#include "core/data/value.h"
#include "core/series/tags.h"

namespace ringlet::cql {

size_t RowShape::slot_of(const Column& column) {
  MUST(column.kind == ColumnKind::static_ || column.kind == ColumnKind::regular);
  if (const int known = slot_of(column.id); known >= 0) return static_cast<size_t>(known);
  if (column.id.raw >= slots_by_id_.size()) slots_by_id_.resize(column.id.raw + 1, -1);
  slots_by_id_[column.id.raw] = static_cast<int16_t>(columns_.size());
  columns_.push_back(&column);
  wants_statics_ |= column.kind == ColumnKind::static_;
  return columns_.size() - 1;
}

void RowShape::restore_tags() {
  if (!wants_statics_) return;
  series::Description description = series::describe(*table_);
  if (description.tag_set != nullptr) tag_source_ = std::make_shared<series::Description>(std::move(description));
}

RowInput::RowInput(const RowShape& shape) : shape_(&shape), columns_(shape.columns().size()) {}

void RowInput::clear(bool statics) {
  for (size_t slot = 0; slot < columns_.size(); ++slot) {
    if ((shape_->columns()[slot]->kind == ColumnKind::static_) != statics) continue;
    ColumnInput& column = columns_[slot];
    column.live = column.is_restored = column.joined = column.split = false;
    column.elements.clear();
  }
  (statics ? static_bytes_ : row_bytes_) = {};
}

void RowInput::restore_tags() {
  if (shape_->tag_source() == nullptr) return;
  for (size_t slot = 0; slot < columns_.size(); ++slot) {
    const Column& column = *shape_->columns()[slot];
    if (column.kind != ColumnKind::static_ || columns_[slot].live) continue;
    auto value = series::tag_value(*shape_->tag_source(), column, partition_, {}, now_);
    columns_[slot].is_restored = value.has_value();
    if (value) columns_[slot].whole = *std::move(value);
  }
}

void RowInput::no_static_row() {
  clear(true);
  restore_tags();
}

Status RowInput::static_row(BytesView encoded, Seconds now) {
  clear(true);
  static_bytes_ = encoded;
  TRY_STATUS(load(encoded, now));
  restore_tags();
  return {};
}

void RowInput::no_row() {
  clear(false);
  clustering_ = {};
  has_row_ = false;
}

Status RowInput::row(std::span<const BytesView> clustering, BytesView encoded, Seconds now) {
  clear(false);
  clustering_ = clustering;
  row_bytes_ = encoded;
  has_row_ = true;
  return load(encoded, now);
}

Status RowInput::load(BytesView encoded, Seconds now) {
  now_ = now;
  dead_cells_ = 0;
  if (encoded.empty()) return {};  // an empty row has no header either
  RowReader reader(encoded);
  CellView cell;
  while (reader.next(cell)) {
    if (!cell.live_at(now)) {
      ++dead_cells_;
      continue;
    }
    const int slot = shape_->slot_of(cell.column);
    if (slot >= 0) take(static_cast<size_t>(slot), cell, reader);
  }
  if (reader.bad())
    return fail(Errc::corrupt, "cannot decode a row of table " + shape_->table().keyspace + "." + shape_->table().name);
  return {};
}

void RowInput::copy_to(RowCopy& copy) const {
  size_t total = static_bytes_.size() + row_bytes_.size();
  for (const BytesView view : partition_) total += view.size();
  for (const BytesView view : clustering_) total += view.size();
  copy.bytes.clear();
  copy.bytes.reserve(total);  // views into it must stay where they are
  const auto keep = [&copy](BytesView view) {
    const size_t at = copy.bytes.size();
    copy.bytes.append(view);
    return BytesView(copy.bytes).substr(at, view.size());
  };
  copy.partition.assign(partition_.begin(), partition_.end());
  copy.clustering.assign(clustering_.begin(), clustering_.end());
  for (BytesView& view : copy.partition) view = keep(view);
  for (BytesView& view : copy.clustering) view = keep(view);
  copy.row.partition(copy.partition);
  MUST(copy.row.static_row(keep(static_bytes_), now_).has_value());  // as this one was
  if (has_row_)
    MUST(copy.row.row(copy.clustering, keep(row_bytes_), now_).has_value());
  else
    copy.row.no_row();
}

std::optional<BytesView> RowInput::whole_value(size_t slot) const {
  const ColumnInput& input = columns_[slot];
  const Type& type = *shape_->columns()[slot]->type;
  if (!input.live || !type.is_multi_cell()) return simple_value(slot);
  if (!input.joined) input.whole = assemble(type, input.elements);
  input.joined = true;
  return input.whole;
}

Result<Parts> RowInput::parts(size_t slot) const {
  const ColumnInput& input = columns_[slot];
  const auto whole = whole_value(slot);
  if (!whole) return Parts{};
  if (!input.split) {
    TRY(input.parts, split_elements(*shape_->columns()[slot]->type, *whole));
  }
  input.split = true;
  return Parts(input.parts);
}

void RowInput::take(size_t slot, const CellView& cell, const RowReader& rest) {
  ColumnInput& input = columns_[slot];
  input.live = true;
  if (cell.has_path) return input.elements.add(cell, rest, now_);
  input.cell = cell;
  if (cell.kind != CellKind::counter) return;
  input.counter.clear();
  ByteWriter(input.counter).big<int64_t>(counter_sum(cell.value));
}

}  // namespace ringlet::cql
