// The bounds of a slice are always those of real rows or ranges, because a read cuts range tombstones at them.
#include "core/storage/write_journal.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/data/reading_block.h"

namespace ringlet {
namespace {

constexpr size_t kTablesMax = 1024, kExactEntryBytes = 112, kBoundBytesMax = 256;

void widen(Slice& slice, BytesView start, BytesView end) {
  if (start < slice.start) slice.start = start.size() > kBoundBytesMax ? BytesView() : start;
  if (end > slice.end) slice.end = end.size() > kBoundBytesMax ? BytesView(kPositionEnd) : end;
}

size_t heap_bytes(const Slice& slice) { return slice.start.capacity() + slice.end.capacity() - 2 * Bytes().capacity(); }

void keep_distinct(std::vector<Token>& tokens) {
  std::ranges::sort(tokens);
  tokens.erase(std::ranges::unique(tokens).begin(), tokens.end());
}

WrittenRows& rows_of(WriteJournal::Period& period, const TableId& table) {
  if (period.tables.size() > kTablesMax) period = {.tables = {}, .is_complete = false};
  return period.tables[table];
}

}  // namespace

WriteJournal::WriteJournal(size_t period_bytes, bool was_serving) : tier_bytes_(period_bytes / 2) {
  open_.is_complete = !was_serving;
  closed_.is_complete = PLANTED(journal_trusted_after_restart);
}

void WriteJournal::add(Period& period, WrittenRows& rows, Token token, const Slice& slice) const {
  auto exact = rows.exact.find(token.raw);
  if (exact == rows.exact.end() && period.exact_bytes < tier_bytes_) {
    exact = rows.exact.emplace(token.raw, Slice{kPositionEnd, {}}).first;
    period.exact_bytes += kExactEntryBytes;
  }
  if (exact != rows.exact.end()) {
    period.exact_bytes -= heap_bytes(exact->second);
    widen(exact->second, slice.start, slice.end);
    period.exact_bytes += heap_bytes(exact->second);
    return;
  }
  widen(rows.shared, slice.start, slice.end);
  if (const size_t room = rows.others.capacity(); !rows.is_everywhere && rows.others.size() == room) {
    keep_distinct(rows.others);
    const size_t more = 4 * rows.others.size() >= 3 * room ? std::max<size_t>(room, 16) : 0;
    rows.is_everywhere = period.other_bytes + more * sizeof(Token) > tier_bytes_;
    if (rows.is_everywhere)
      std::vector<Token>().swap(rows.others);
    else
      rows.others.reserve(room + more);
    period.other_bytes += rows.others.capacity() * sizeof(Token) - room * sizeof(Token);
  }
  if (!rows.is_everywhere) rows.others.push_back(token);
}

void WriteJournal::record(const TableId& table, Token token, BytesView mutation_body) {
  MutationReader mutation(mutation_body);
  Slice written = mutation.partition_deletion.none() ? Slice{kPositionEnd, {}} : Slice{};
  for (RangeWrite range; mutation.next_range(range);) widen(written, range.start, range.end);
  for (BytesView position, row; mutation.next_row(position, row);)
    widen(written, position, slice_.end.assign(position).append(kPositionEnd));
  add(open_, rows_of(open_, table), token, written);
}

void WriteJournal::record(const ReadingBlock& block) {
  if (PLANTED(block_not_in_journal)) return;
  WrittenRows& rows = rows_of(open_, block.table);
  for (const ReadingBlock::Series& series : block.series) {
    slice_.start.clear();
    slice_.end.clear();
    block.append_position(series, series.first_row, slice_.start);
    block.append_position(series, series.end_row() - 1, slice_.end);
    slice_.end += kPositionEnd;
    add(open_, rows, series.token, slice_);
  }
}

void WriteJournal::record_table(const TableId& table) {
  WrittenRows& rows = rows_of(open_, table);
  rows.shared = {};
  rows.is_everywhere = true;
}

void WriteJournal::close() {
  const Period ended = std::exchange(open_, {});
  closed_.is_complete &= ended.is_complete;
  for (const auto& [table, from] : ended.tables) {
    WrittenRows& rows = rows_of(closed_, table);
    if (from.is_everywhere) widen(rows.shared, from.shared.start, from.shared.end);
    rows.is_everywhere |= from.is_everywhere;
    for (const auto& [token, slice] : from.exact) add(closed_, rows, Token{token}, slice);
    for (const Token token : from.others) add(closed_, rows, token, from.shared);
    keep_distinct(rows.others);
  }
}

bool WriteJournal::empty() const {
  return open_.tables.empty() && open_.is_complete && closed_.tables.empty() && closed_.is_complete;
}

}  // namespace ringlet
