// A reading block's conversion to mutations, and the selection of its series.
#include "core/data/reading_block.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr size_t kBlockMutationBytesGoal = 32u << 10;

CellView cell_with(const Liveness& liveness) {
  return {.kind = liveness.expiring() ? CellKind::expiring : CellKind::live,
          .at = liveness.at,
          .ttl = liveness.ttl,
          .local = liveness.expires,
          .boot = liveness.boot};
}

// Takes rows of the series from `row` on until they have `bytes_goal`, and returns the next row.
size_t fill_mutation(const ReadingBlock& block, size_t index, size_t row, size_t bytes_goal, Mutation& out) {
  const ReadingBlock::Series& series = block.series[index];
  out.table = block.table;
  out.schema = block.schema;
  out.token = series.token;
  out.partition_key = block.key(series);
  out.partition_deletion = {};
  out.ranges.clear();
  out.stamp = block.stamp;
  out.marks = block.marks;
  out.static_row.clear();
  if (row == series.first_row) block.append_static_row(index, out.static_row);
  size_t count = 0;
  for (size_t bytes = 0; row < series.end_row() && bytes < bytes_goal; ++row, ++count) {
    RowWrite& write = count < out.rows.size() ? out.rows[count] : out.rows.emplace_back();
    write.position.clear();
    write.row.clear();
    block.append_position(series, row, write.position);
    block.append_row(index, row, write.row);
    bytes += write.position.size() + write.row.size() + series.key_bytes;  // a change log repeats the key in each row
  }
  out.rows.resize(count);
  return row;
}

template <class T>
std::vector<T> pick(const std::vector<T>& all, std::span<const uint32_t> indexes) {
  std::vector<T> picked(all.empty() ? 0 : indexes.size());
  for (size_t i = 0; i < picked.size(); ++i) picked[i] = all[indexes[i]];
  return picked;
}

}  // namespace

bool ReadingBlock::is_within_limits() const {
  return rows() <= kReadingRowsMax && fields.size() <= kReadingFieldsMax &&
         rows() * fields.size() <= kReadingCellsMax && names.size() + texts.size() <= kReadingTextBytesMax;
}

size_t ReadingBlock::bytes() const {
  const size_t words = rows() * (2 + fields.size()) + series_at.size() + row_at.size() + row_expires.size();
  return sizeof *this + series.size() * sizeof(Series) + fields.size() * sizeof(Field) + names.size() + texts.size() +
         8 * words;
}

size_t ReadingBlock::mutation_bytes() const {
  const size_t of_expiry = ttl == 0 ? 0 : 9;
  size_t total = names.size() + texts.size() + 24 * series.size() + rows() * (19 + tail_bytes + of_expiry);
  for (const Series& one : series) total += size_t{one.head_bytes} * one.rows;
  for (const Field& field : fields)
    total += (rows() - static_cast<size_t>(std::ranges::count(field.absent, 1))) * (3 + field.width + of_expiry);
  return total;
}

Timestamp ReadingBlock::newest_timestamp() const {
  if (row_at.empty()) return series_at.empty() ? at : std::ranges::max(series_at);
  Timestamp newest = std::ranges::max(row_at);
  for (size_t i = 0; i < series.size(); ++i)
    if (series[i].statics_bytes > 0) newest = std::max(newest, static_liveness(i).at);
  return newest;
}

void ReadingBlock::append_position(const Series& one, size_t row, Bytes& out) const {
  char words[16];
  store_big(words + tail_bytes, tails[row]);
  store_big(words, times[row]);
  out.append(head(one)).append(words, size_t{8} + tail_bytes);
}

void ReadingBlock::append_row(size_t index, size_t row, Bytes& out) const {
  const Liveness of_row = liveness(index, row);
  RowBuilder builder(out);
  builder.liveness(of_row);
  CellView cell = cell_with(of_row);
  char buffer[8];
  for (const Field& field : fields) {
    if (!field.has(row)) continue;
    cell.column = field.column;
    cell.value = value(field, row, buffer);
    builder.cell(cell);
  }
  builder.finish();
}

void ReadingBlock::append_static_row(size_t index, Bytes& out) const {
  RowBuilder builder(out);
  CellView cell = cell_with(static_liveness(index));
  for (ByteReader in(statics(series[index])); !in.done();) {
    cell.column = ColumnId{static_cast<uint32_t>(in.unsigned_vint())};
    cell.value = in.sized_bytes();
    builder.cell(cell);
  }
  builder.finish();
}

void ReadingBlock::add_series(Token token, BytesView its_key, BytesView its_head, BytesView its_statics,
                              uint32_t count) {
  MUST(count > 0 && !its_key.empty() && its_key.size() <= kPartitionKeyBytesMax &&
       its_head.size() <= kReadingHeadBytesMax);
  const size_t name_at = names.size();
  series.push_back({token, empty() ? 0 : series.back().end_row(), count, static_cast<uint32_t>(name_at),
                    static_cast<uint32_t>(its_statics.size()), static_cast<uint16_t>(its_key.size()),
                    static_cast<uint16_t>(its_head.size())});
  if (its_key.data() + its_key.size() == its_head.data() && its_head.data() + its_head.size() == its_statics.data())
    names.append(its_key.data(), its_key.size() + its_head.size() + its_statics.size());
  else
    names.append(its_key).append(its_head).append(its_statics);
}

uint64_t ReadingBlock::add_text(BytesView value) {
  MUST(value.size() <= kReadingValueBytesMax);
  const uint64_t word = uint64_t{texts.size()} << 32 | value.size();
  texts += value;
  return word;
}

void ReadingBlock::clear() {
  series_at.clear();
  row_at.clear();
  row_expires.clear();
  series.clear();
  names.clear();
  texts.clear();
  times.clear();
  tails.clear();
  fields.clear();
}

void append_static_cell(ColumnId column, BytesView value, Bytes& statics) {
  ByteWriter out(statics);
  out.unsigned_vint(column.raw);
  out.sized_bytes(value);
}

Mutation mutation_of(const ReadingBlock& block, size_t index) {
  Mutation mutation;
  fill_mutation(block, index, block.series[index].first_row, SIZE_MAX, mutation);
  return mutation;
}

bool BlockMutations::next(Mutation& out) {
  if (at_end()) return false;
  if (row_ == block_.series[index_].end_row()) ++index_;
  row_ = fill_mutation(block_, index_, row_, kBlockMutationBytesGoal, out);
  return true;
}

ReadingBlock select_series(const ReadingBlock& block, std::span<const uint32_t> indexes) {
  ReadingBlock part{.table = block.table,
                    .schema = block.schema,
                    .stamp = block.stamp,
                    .marks = block.marks,
                    .at = block.at,
                    .series_at = pick(block.series_at, indexes),
                    .ttl = block.ttl,
                    .boot = block.boot,
                    .expires = block.expires,
                    .tail_bytes = block.tail_bytes};
  size_t name_bytes = 0, row_count = 0;
  for (const uint32_t index : indexes) {
    const ReadingBlock::Series& one = block.series[index];
    name_bytes += one.statics_bytes + one.key_bytes + one.head_bytes;
    row_count += one.rows;
  }
  part.series.reserve(indexes.size());
  part.names.reserve(name_bytes);
  std::vector<uint32_t> rows(row_count);
  auto next = rows.begin();
  for (const uint32_t index : indexes) {
    const ReadingBlock::Series& one = block.series[index];
    part.add_series(one.token, block.key(one), block.head(one), block.statics(one), one.rows);
    for (uint32_t row = one.first_row; row < one.end_row(); ++row) *next++ = row;
  }
  part.row_at = pick(block.row_at, rows);
  part.row_expires = pick(block.row_expires, rows);
  part.times = pick(block.times, rows);
  part.tails = pick(block.tails, rows);
  part.fields.resize(block.fields.size());
  for (size_t i = 0; i < part.fields.size(); ++i) {
    const ReadingBlock::Field& all = block.fields[i];
    ReadingBlock::Field& field = part.fields[i];
    field = {all.column, all.width, pick(all.words, rows), pick(all.absent, rows)};
    for (size_t row = 0; field.width == 0 && row < row_count; ++row)
      if (field.has(row)) field.words[row] = part.add_text(block.text(field.words[row]));
  }
  return part;
}

}  // namespace ringlet
