// The alternative to a column block is measured unless it cannot win: its rows are compressed block by block until they are larger.
#include "core/storage/sstable/column_chooser.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/planted.h"
#include "core/storage/columns/column_block.h"

namespace ringlet {
namespace {

constexpr size_t kRunRowsMin = 16, kRunRowsMax = 1024;
constexpr size_t kRunRowsSpare =
    128;  // a partition's last block may have this many more, instead of leaving a short one
constexpr size_t kWaitingBytesMax = 60u << 10;
constexpr size_t kColumnBlockBytes =
    4u << 10;  // the goal, because a read that misses the cache loads all of it; at most twice that
constexpr size_t kIndexEntryBytes = 24;  // about

}  // namespace

bool is_worth_copying(BytesView prepared) {
  const columns::Head& head = columns::head_of(prepared);
  return head.rows >= kRunRowsMax * 3 / 4 || prepared.size() - head.key_at >= kColumnBlockBytes / 2;
}

Status ColumnChooser::add(size_t prefix_bytes, BytesView key, BytesView row) {
  if (!columns::may_be_encoded(tail_, prefix_bytes, key.size(), row.size())) {
    TRY_STATUS(flush());
    return sink_.put_row(key, row);
  }
  const BytesView head = key.substr(0, key.size() - tail_.bytes() - 1), tail = key.substr(head.size(), tail_.bytes());
  if (head != BytesView(head_)) {
    TRY_STATUS(flush());
    head_ = head;
    follows_columns_ = false;
  }
  MUST(ends_.empty() || tail > BytesView(waiting_).substr(ends_.size() < 2 ? 0 : ends_[ends_.size() - 2], tail.size()));
  waiting_.append(tail).append(row);
  ends_.push_back(static_cast<uint32_t>(waiting_.size()));
  const bool is_full = ends_.size() >= kRunRowsMax + kRunRowsSpare || waiting_.size() >= kWaitingBytesMax;
  return is_full ? emit(std::min(kRunRowsSpare, ends_.size() / 2)) : Status{};
}

size_t ColumnChooser::waiting_bytes() const { return waiting_.size() * percent_on_disk_ / 100; }

Status ColumnChooser::emit(size_t rows_kept) {
  rows_.clear();
  size_t begin = 0;
  for (const uint32_t end : ends_) {
    const BytesView both = BytesView(waiting_).substr(begin, end - begin);
    rows_.push_back({both.substr(0, tail_.bytes()), both.substr(tail_.bytes())});
    begin = end;
  }
  size_t done = 0;
  while (rows_.size() - done > rows_kept) {
    const size_t left = rows_.size() - done, usual = std::min(rows_per_block_, kRunRowsMax);
    const bool takes_all = left <= usual || (rows_kept == 0 && left <= usual + usual / 8);
    TRY(const size_t emitted, emit_some(Rows(rows_).subspan(done, takes_all ? left : usual)));
    done += emitted;
  }
  const uint32_t bytes_done = ends_[done - 1];
  waiting_.erase(0, bytes_done);
  ends_.erase(ends_.begin(), ends_.begin() + static_cast<ptrdiff_t>(done));
  for (uint32_t& end : ends_) end -= bytes_done;
  return {};
}

// Returns how many of the rows it passed on: at least one.
Result<size_t> ColumnChooser::emit_some(Rows rows) {
  while (rows.size() >= kRunRowsMin) {
    const size_t count = columns::encode_block(table_, tail_, head_, rows, kRunRowsMin, encoded_);
    rows = rows.first(std::max(count, kRunRowsMin));
    if (count < kRunRowsMin) {
      percent_on_disk_ = 100;
      break;
    }
    rows_per_block_ = std::max(kRunRowsMin, count * kColumnBlockBytes / encoded_.size());
    if (rows_per_block_ > columns::kGroupRows) rows_per_block_ -= rows_per_block_ % columns::kGroupRows;
    if (encoded_.size() > 2 * kColumnBlockBytes && rows_per_block_ < count) {
      rows = rows.first(rows_per_block_);
      continue;
    }
    size_t row_bytes = 0;
    for (const columns::PlainRow& row : rows) row_bytes += row.row.size();
    percent_on_disk_ = std::min<size_t>(100, 100 * encoded_.size() / (row_bytes + count * tail_.bytes()));
    if (encoded_.size() > columns::kBlockBytesMax || !is_worth_it(rows)) break;
    const Bytes first_key(key_of(rows.front()));
    if (PLANTED(encoder_flips_a_value)) encoded_[encoded_.size() - 2] ^= 1;
    TRY_STATUS(sink_.put_columns({first_key, key_of(rows.back()), encoded_, count, row_bytes}));
    follows_columns_ = true;
    return count;
  }
  TRY_STATUS(put_rows(rows));
  return rows.size();
}

Status ColumnChooser::put_rows(Rows rows) {
  follows_columns_ = false;
  for (const columns::PlainRow& row : rows) TRY_STATUS(sink_.put_row(key_of(row), row.row));
  return {};
}

// A run that does not fill a block of rows would share it with its neighbors, so it is charged only what it adds to the last such run.
// The first one has nothing to be compared with, and stays rows.
bool ColumnChooser::is_worth_it(Rows rows) {
  const size_t open_bytes = sink_.open_block_bytes();
  const size_t cost =
      encoded_.size() + kIndexEntryBytes + (open_bytes == 0 ? 0 : head_.size() + std::min<size_t>(open_bytes / 4, 256));
  const size_t needed = cost + cost / 7;
  if (needed <= rows.size() * sink_.row_bytes_min()) return true;
  size_t as_rows = 0;
  trial_.clear();
  for (const columns::PlainRow& row : rows) {
    trial_.add(key_of(row), row.row);
    if (trial_.bytes() < block_bytes_) continue;
    as_rows += sink_.compressed_bytes(trial_.finish()) + kIndexEntryBytes;
    trial_.clear();
    if (as_rows >= needed) return true;
  }
  if (trial_.empty()) return false;
  const BytesView rest = trial_.finish();
  if (as_rows != 0 || follows_columns_) return as_rows + sink_.compressed_bytes(rest) * 7 / 8 >= needed;
  if (last_short_run_.empty()) {
    last_short_run_ = rest;
    return false;
  }
  const size_t before = sink_.compressed_bytes(last_short_run_);
  const size_t together = sink_.compressed_bytes(last_short_run_.append(rest));
  last_short_run_ = rest;
  return together >= before + needed;
}

BytesView ColumnChooser::key_of(const columns::PlainRow& row) {
  key_.assign(head_).append(row.tail).push_back('\x01');
  return key_;
}

}  // namespace ringlet
