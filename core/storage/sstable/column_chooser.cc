// The alternative to a column block is measured unless it cannot win: its rows are compressed block by block until they are larger.
#include "core/storage/sstable/column_chooser.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/planted.h"
#include "core/data/keys.h"
#include "core/series/scan.h"
#include "core/storage/columns/column_block.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {
namespace {

constexpr size_t kRunRowsMin = 16, kRunRowsMax = 1024;
constexpr size_t kRunRowsSpare =
    128;  // a partition's last block may have this many more, instead of leaving a short one
constexpr size_t kWaitingBytesUsual = 60u << 10;
constexpr size_t kWideRowsWaiting = 96, kWideBlockBytes = 48u << 10;
constexpr size_t kColumnBlockBytes =
    4u << 10;  // the goal, because a read that misses the cache loads all of it; at most twice that
constexpr size_t kIndexEntryBytes = 24;  // about
constexpr size_t kTrialsSkippedMax = 15;

bool are_ascending(const RowColumns& rows) {
  for (size_t row = 1; row < rows.rows(); ++row)
    if (rows.position(row) <= rows.position(row - 1)) return false;
  return true;
}

}  // namespace

const columns::BlockVersion& newest_block_version(const Table& table, uint32_t format) {
  const Column* const time = series::time_column(table);
  const auto is_number = [](const Column& column) {
    return series::kind_of(*column.type) != series::Kind::bytes && column.type->kind != TypeKind::timestamp;
  };
  const bool has_measurements =
      time != nullptr && time->kind == ColumnKind::clustering && std::ranges::any_of(table.regulars, is_number);
  return format >= kSummariesFormat && has_measurements ? columns::kSecondVersion : columns::kFirstVersion;
}

bool is_worth_copying(BytesView prepared) {
  const columns::Head& head = columns::head_of(prepared);
  return head.rows >= kRunRowsMax * 3 / 4 || prepared.size() - head.key_at >= kColumnBlockBytes / 2;
}

Status ColumnChooser::add(size_t prefix_bytes, BytesView key, BytesView row) {
  if (!columns::may_be_encoded(tail_, prefix_bytes, key.size(), row.size(), newest_)) {
    TRY_STATUS(flush());
    return sink_.put_row(key, row);
  }
  const BytesView head = key.substr(0, key.size() - tail_.bytes() - 1), tail = key.substr(head.size(), tail_.bytes());
  TRY_STATUS(begin_run(head, tail));
  if (columns_.rows() != 0) {
    if (append_to_columns(key, row)) return emit_if_full();
    convert_to_rows();
  }
  waiting_.append(tail).append(row);
  ends_.push_back(static_cast<uint32_t>(waiting_.size()));
  return emit_if_full();
}

Status ColumnChooser::add(BytesView prefix, const RowColumns& rows) {
  MUST(are_ascending(rows));
  const size_t count = rows.rows(), row_bytes = rows.row_bytes({0, count}) / count;
  const BytesView common = rows.position(0).substr(0, rows.position_bytes - tail_.bytes());
  if (!columns::may_be_encoded(tail_, prefix.size(), prefix.size() + rows.position_bytes + 2, row_bytes, newest_) ||
      !rows.position(count - 1).starts_with(common))
    return add_as_rows(prefix, rows, {0, count});
  TRY_STATUS(begin_run(Bytes(prefix).append(1, static_cast<char>(KeyTag::rows)).append(common),
                       rows.position(0).substr(common.size())));
  const size_t bytes_each = tail_.bytes() + row_bytes;
  for (RowRange part; part.first < count; part.first += part.count) {
    const size_t most = waiting_bytes_max(bytes_each), room = most - std::min(most, waiting_.size() + column_bytes_);
    part.count = std::min({count - part.first, kRunRowsMax + kRunRowsSpare - waiting_rows(), room / bytes_each + 1});
    if (convert_to_columns() && columns_.append(rows, part, newest_.columns_max)) {
      column_bytes_ += part.count * bytes_each;
      TRY_STATUS(emit_if_full());
    } else {
      TRY_STATUS(add_as_rows(prefix, rows, part));
    }
  }
  return {};
}

Status ColumnChooser::begin_run(BytesView head, BytesView first_tail) {
  if (head != BytesView(head_)) {
    TRY_STATUS(flush());
    head_ = head;
    follows_columns_ = false;
  }
  MUST(waiting_rows() == 0 || first_tail > tail_of(waiting_rows() - 1));
  return {};
}

Status ColumnChooser::add_as_rows(BytesView prefix, const RowColumns& rows, RowRange range) {
  Bytes key, row;
  for (size_t i = range.first; i < range.first + range.count; ++i) {
    key.assign(prefix).append(1, static_cast<char>(KeyTag::rows)).append(rows.position(i)).push_back('\x01');
    rows.build_row(i, row);
    TRY_STATUS(add(prefix.size(), key, row));
  }
  return {};
}

// --- the two forms of the waiting rows ---

bool ColumnChooser::append_to_columns(BytesView key, BytesView row) {
  key.remove_prefix(partition_prefix_bytes(key) + 1);
  key.remove_suffix(1);
  if (!spare_.assign_row(key, row) || !columns_.append(spare_, {0, 1}, newest_.columns_max)) return false;
  column_bytes_ += tail_.bytes() + row.size();
  return true;
}

// Many rows stay rows until their block is written. Otherwise, each short run could convert all of them back and forth.
bool ColumnChooser::convert_to_columns() {
  if (ends_.size() > kRunRowsSpare) return false;
  for (size_t i = 0; i < ends_.size(); ++i) {
    if (append_to_columns(key_of(i), row_of(i))) continue;
    columns_.clear();
    column_bytes_ = 0;
    return false;
  }
  waiting_.clear();
  ends_.clear();
  return true;
}

void ColumnChooser::convert_to_rows() {
  std::vector<uint32_t> ends(columns_.rows());
  for (size_t i = 0; i < ends.size(); ++i)
    ends[i] = static_cast<uint32_t>(waiting_.append(tail_of(i)).append(row_of(i)).size());
  ends_.swap(ends);
  columns_.clear();
  column_bytes_ = 0;
}

size_t ColumnChooser::bytes_of(RowRange range) const {
  if (ends_.empty()) return range.count * tail_.bytes() + columns_.row_bytes(range);
  return offset_of(range.first + range.count) - offset_of(range.first);
}

BytesView ColumnChooser::tail_of(size_t row) const {
  if (ends_.empty()) return columns_.position(row).substr(columns_.position_bytes - tail_.bytes());
  return {waiting_.data() + offset_of(row), tail_.bytes()};
}

BytesView ColumnChooser::key_of(size_t row) {
  resize_for_overwrite(key_, head_.size() + tail_.bytes() + 1);
  *std::ranges::copy(tail_of(row), std::ranges::copy(head_, key_.data()).out).out = '\x01';
  return key_;
}

BytesView ColumnChooser::row_of(size_t row) {
  if (!ends_.empty()) return {waiting_.data() + offset_of(row) + tail_.bytes(), waiting_.data() + ends_[row]};
  columns_.build_row(row, row_);
  return row_;
}

// --- blocks ---

size_t ColumnChooser::waiting_bytes() const { return (waiting_.size() + column_bytes_) * percent_on_disk_ / 100; }

size_t ColumnChooser::waiting_bytes_max(size_t row_bytes) const {
  return std::clamp<size_t>(kWideRowsWaiting * row_bytes, kWaitingBytesUsual, newest_.rows_bytes_max);
}

// Each column has a header in each block, so wide rows get a whole group of them where that keeps the block's size moderate.
size_t ColumnChooser::rows_per_block(RowRange range) const {
  size_t rows = range.count * kColumnBlockBytes / encoded_.size();
  if (newest_.number > 1)
    rows = std::max(rows, std::min<size_t>(columns::kGroupRows, range.count * kWideBlockBytes / encoded_.size()));
  return std::max(kRunRowsMin, rows > columns::kGroupRows ? rows - rows % columns::kGroupRows : rows);
}

Status ColumnChooser::emit_if_full() {
  const size_t bytes = waiting_.size() + column_bytes_;
  const bool is_full = waiting_rows() >= kRunRowsMax + kRunRowsSpare ||
                       (bytes >= kWaitingBytesUsual && bytes >= waiting_bytes_max(bytes / waiting_rows()));
  return is_full ? emit(std::min(kRunRowsSpare, waiting_rows() / 2)) : Status{};
}

Status ColumnChooser::emit(size_t rows_kept) {
  RowRange left{0, waiting_rows()};
  rows_.clear();
  if (left.count < kRunRowsMin || (!follows_columns_ && waiting_.size() + column_bytes_ < sink_.run_bytes_min())) {
    TRY_STATUS(put_rows(left));
    left = {left.count, 0};
  }
  while (left.count > rows_kept) {
    const size_t usual = std::min(rows_per_block_, kRunRowsMax);
    const bool takes_all = left.count <= usual || (rows_kept == 0 && left.count <= usual + usual / 8);
    TRY(const size_t emitted, emit_some({left.first, takes_all ? left.count : usual}));
    left = {left.first + emitted, left.count - emitted};
  }
  if (ends_.empty()) {
    column_bytes_ = bytes_of(left);
    std::swap(columns_, spare_);
    columns_.clear();
    columns_.append(spare_, left, newest_.columns_max);
    return {};
  }
  const uint32_t bytes_done = ends_[left.first - 1];
  waiting_.erase(0, bytes_done);
  ends_.erase(ends_.begin(), ends_.begin() + static_cast<ptrdiff_t>(left.first));
  for (uint32_t& end : ends_) end -= bytes_done;
  return {};
}

size_t ColumnChooser::encode(RowRange range) {
  if (ends_.empty()) return columns::encode_block(table_, tail_, head_, columns_, range, encoded_, newest_);
  for (size_t i = rows_.size(); i < range.first + range.count; ++i) rows_.push_back({tail_of(i), row_of(i)});
  return columns::encode_block(table_, tail_, head_, range.of(rows_), kRunRowsMin, encoded_, newest_);
}

// Returns how many of the rows it passed on: at least one.
Result<size_t> ColumnChooser::emit_some(RowRange range) {
  while (range.count >= kRunRowsMin) {
    const size_t count = encode(range);
    range.count = std::max(count, kRunRowsMin);
    if (count < kRunRowsMin) {
      percent_on_disk_ = 100;
      break;
    }
    rows_per_block_ = rows_per_block(range);
    if (encoded_.size() > 2 * kColumnBlockBytes && rows_per_block_ < count) {
      range.count = rows_per_block_;
      continue;
    }
    const size_t bytes = bytes_of(range);
    percent_on_disk_ = std::min<size_t>(100, 100 * encoded_.size() / bytes);
    if (encoded_.size() > columns::kBlockBytesMax || !is_worth_it(range)) break;
    const Bytes first_key(key_of(range.first));
    if (PLANTED(encoder_flips_a_value)) encoded_[encoded_.size() - 2] ^= 1;
    TRY_STATUS(sink_.put_columns(
        {first_key, key_of(range.first + count - 1), encoded_, count, bytes - count * tail_.bytes()}));
    follows_columns_ = true;
    return count;
  }
  TRY_STATUS(put_rows(range));
  return range.count;
}

Status ColumnChooser::put_rows(RowRange range) {
  follows_columns_ = false;
  for (size_t i = range.first; i < range.first + range.count; ++i) TRY_STATUS(sink_.put_row(key_of(i), row_of(i)));
  return {};
}

// A run that does not fill a block of rows would share it with its neighbors, so it is charged only what it adds to the last such run.
// The first one has nothing to be compared with, and stays rows.
bool ColumnChooser::is_worth_it(RowRange range) {
  const size_t open_bytes = sink_.open_block_bytes();
  const size_t cost =
      encoded_.size() + kIndexEntryBytes + (open_bytes == 0 ? 0 : head_.size() + std::min<size_t>(open_bytes / 4, 256));
  const size_t needed = cost + cost / 7;
  if (needed <= range.count * sink_.row_bytes_min()) return true;
  if (needed <= range.count * tried_row_bytes_ * 3 / 4 && trials_skipped_++ < kTrialsSkippedMax) return true;
  tried_row_bytes_ = trials_skipped_ = 0;
  size_t as_rows = 0;
  trial_.clear();
  for (size_t i = 0; i < range.count; ++i) {
    trial_.add(key_of(range.first + i), row_of(range.first + i));
    if (trial_.bytes() < block_bytes_) continue;
    as_rows += sink_.compressed_bytes(trial_.finish()) + kIndexEntryBytes;
    trial_.clear();
    if (note_trial(as_rows, i + 1, needed)) return true;
  }
  if (trial_.empty()) return false;
  const BytesView rest = trial_.finish();
  if (as_rows != 0 || follows_columns_)
    return note_trial(as_rows + sink_.compressed_bytes(rest) * 7 / 8, range.count, needed);
  if (last_short_run_.empty()) {
    last_short_run_ = rest;
    return false;
  }
  const size_t before = sink_.compressed_bytes(last_short_run_);
  const size_t together = sink_.compressed_bytes(last_short_run_.append(rest));
  last_short_run_ = rest;
  return note_trial(together - std::min(together, before), range.count, needed);
}

// Returns whether the columns have won.
bool ColumnChooser::note_trial(size_t as_rows, size_t rows, size_t needed) {
  if (as_rows >= needed) tried_row_bytes_ = as_rows / rows;
  return as_rows >= needed;
}

}  // namespace ringlet
