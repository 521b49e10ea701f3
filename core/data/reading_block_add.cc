// add_mutation(): one pass checks that a block can express the mutation, and a second one appends it.
#include <algorithm>

#include "core/base/limits.h"
#include "core/data/reading_block.h"

namespace ringlet {
namespace {

Liveness liveness_of_cell(const CellView& cell) { return {cell.at, cell.ttl, cell.local, cell.boot}; }

bool is_plain_row(const RowReader& row) {
  return row.deletion().none() && row.clustering_as_written().empty() && row.complex_deletions().empty();
}

bool is_plain_cell(const CellView& cell, const Liveness& liveness) {
  return !cell.has_path && cell.kind == (liveness.ttl == 0 ? CellKind::live : CellKind::expiring) &&
         liveness_of_cell(cell) == liveness;
}

uint8_t field_width_of(BytesView value) { return value.size() <= 8 ? static_cast<uint8_t>(value.size()) : 0; }

uint64_t word_of_bytes(BytesView bytes) {
  char word[8] = {};
  bytes.copy(word + 8 - bytes.size(), bytes.size());
  return load_big<uint64_t>(word);
}

class SeriesAdder {
 public:
  SeriesAdder(ReadingBlock& block, const Mutation& mutation) : block_(block), mutation_(mutation) {}

  bool fits() {
    if (mutation_.rows.empty() || !mutation_.ranges.empty() || !mutation_.partition_deletion.none()) return false;
    const BytesView first = mutation_.rows.front().position, key = mutation_.partition_key;
    if (first.size() < size_t{8} + block_.tail_bytes || key.empty() || key.size() > kPartitionKeyBytesMax) return false;
    head_ = first.substr(0, first.size() - 8 - block_.tail_bytes);
    liveness_ = RowReader(mutation_.rows.front().row).liveness();
    if (head_.size() > kReadingHeadBytesMax || !take_statics() || (!block_.empty() && !matches_block())) return false;
    for (const RowWrite& write : mutation_.rows)
      if (write.position.size() != first.size() || !write.position.starts_with(head_) || !note_row(write.row))
        return false;
    return stays_within_limits();
  }

  void add() {
    if (block_.empty()) begin_block();
    for (const Use& use : uses_) prepare_field(use);
    for (ReadingBlock::Field& field : block_.fields) field.words.resize(block_.rows() + mutation_.rows.size());
    for (const RowWrite& write : mutation_.rows) add_row(write);
    block_.series_at.resize(block_.series.size(), block_.at);
    block_.series_at.push_back(liveness_.at);
    block_.add_series(mutation_.token, mutation_.partition_key, head_, statics_,
                      static_cast<uint32_t>(mutation_.rows.size()));
  }

 private:
  struct Use {  // of one column by the mutation's rows
    ColumnId column;
    uint8_t width;
    size_t bytes;
  };

  bool take_statics() {
    if (mutation_.static_row.empty()) return true;
    RowReader row(mutation_.static_row);
    for (CellView cell; row.next(cell);) {
      if (statics_.empty()) liveness_ = liveness_of_cell(cell);
      if (!is_plain_cell(cell, liveness_)) return false;
      append_static_cell(cell.column, cell.value, statics_);
    }
    return is_plain_row(row) && row.liveness().none() && liveness_.expiring() == (liveness_.ttl != 0);
  }

  bool matches_block() const {
    const StampMarks &a = block_.marks, &b = mutation_.marks;
    return block_.table == mutation_.table && a.given == b.given && a.by_clock == b.by_clock && a.ahead == b.ahead &&
           block_.stamp.by == mutation_.stamp.by && block_.ttl == liveness_.ttl && block_.boot == liveness_.boot &&
           (statics_.empty() || block_.expires == liveness_.expires);
  }

  bool note_row(BytesView encoded) {
    RowReader row(encoded);
    const Liveness& own = row.liveness();
    if (!is_plain_row(row) || own.none() || own.ttl != liveness_.ttl || own.boot != liveness_.boot ||
        own.expiring() != (own.ttl != 0))
      return false;
    auto use = uses_.begin();
    for (CellView cell; row.next(cell);) {
      if (!is_plain_cell(cell, own) || cell.value.size() > kReadingValueBytesMax || uses_.size() > kReadingFieldsMax)
        return false;
      while (use != uses_.end() && use->column < cell.column) ++use;
      if (use == uses_.end() || use->column != cell.column)
        use = uses_.insert(use, {cell.column, field_width_of(cell.value), 0});
      if (use->width != cell.value.size()) use->width = 0;
      use->bytes += cell.value.size();
    }
    return true;
  }

  auto place_of(ColumnId column) const {
    return std::ranges::lower_bound(block_.fields, column, {}, &ReadingBlock::Field::column);
  }

  bool stays_within_limits() const {
    const size_t rows = block_.rows() + mutation_.rows.size();
    size_t fields = block_.fields.size();
    size_t bytes =
        block_.names.size() + block_.texts.size() + mutation_.partition_key.size() + head_.size() + statics_.size();
    for (const Use& use : uses_) {
      const auto field = place_of(use.column);
      const bool is_new = field == block_.fields.end() || field->column != use.column;
      const size_t width = is_new ? use.width : field->width;
      fields += is_new ? 1 : 0;
      if (use.width == 0 || width != use.width) bytes += use.bytes + width * block_.rows();
    }
    return rows <= kReadingRowsMax && fields <= kReadingFieldsMax && rows * fields <= kReadingCellsMax &&
           bytes <= kReadingTextBytesMax;
  }

  void begin_block() {
    block_.table = mutation_.table;
    block_.schema = mutation_.schema;
    block_.stamp = mutation_.stamp;
    block_.marks = mutation_.marks;
    block_.at = liveness_.at;
    block_.ttl = liveness_.ttl;
    block_.boot = liveness_.boot;
    block_.expires = liveness_.expires;
  }

  // A field whose values differ in length becomes text.
  void prepare_field(const Use& use) {
    auto field = place_of(use.column);
    if (field == block_.fields.end() || field->column != use.column)
      field = block_.fields.insert(field, {use.column, use.width, {}, std::vector<uint8_t>(block_.rows(), 1)});
    if (field->width == use.width || field->width == 0) return;
    char buffer[8];
    for (size_t row = 0; row < block_.rows(); ++row)
      if (field->has(row)) field->words[row] = block_.add_text(block_.value(*field, row, buffer));
    field->width = 0;
  }

  void add_row(const RowWrite& write) {
    const size_t at = block_.rows();
    RowReader row(write.row);
    add_times(row.liveness());
    block_.times.push_back(load_big<uint64_t>(&write.position[head_.size()]));
    block_.tails.push_back(word_of_bytes(BytesView(write.position).substr(head_.size() + 8)));
    CellView cell;
    bool has_cell = row.next(cell);
    for (ReadingBlock::Field& field : block_.fields) {
      const bool is_absent = !has_cell || cell.column != field.column;
      if (is_absent || !field.absent.empty()) field.absent.resize(at + 1);
      if (is_absent) {
        field.absent[at] = 1;
        continue;
      }
      field.words[at] = field.width == 0 ? block_.add_text(cell.value) : word_of_bytes(cell.value);
      has_cell = row.next(cell);
    }
  }

  // The rows get lists of their own with the first row that needs one.
  void add_times(const Liveness& own) {
    if (block_.row_at.empty() && own.at != liveness_.at) {
      for (size_t i = 0; i < block_.series.size(); ++i)
        block_.row_at.resize(block_.series[i].end_row(), block_.static_liveness(i).at);
      block_.row_at.resize(block_.rows(), liveness_.at);
    }
    if (!block_.row_at.empty() || own.at != liveness_.at) block_.row_at.push_back(own.at);
    if (block_.row_expires.empty() && own.expires == block_.expires) return;
    block_.row_expires.resize(block_.rows(), block_.expires);
    block_.row_expires.push_back(own.expires);
  }

  ReadingBlock& block_;
  const Mutation& mutation_;
  BytesView head_;
  Bytes statics_;
  Liveness liveness_;  // of the static cells, or else of the first row
  std::vector<Use> uses_;
};

}  // namespace

bool add_mutation(ReadingBlock& block, const Mutation& mutation) {
  SeriesAdder adder(block, mutation);
  if (!adder.fits()) return false;
  adder.add();
  block.schema = std::max(block.schema, mutation.schema);
  return true;
}

}  // namespace ringlet
