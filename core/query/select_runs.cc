// Numbers are folded a group of 64 rows at a time, and other values one by one. For first() and last(), the rows at both ends of each
// stretch are handed back instead.
#include "core/query/select_runs.h"

#include <algorithm>
#include <utility>

namespace ringlet {

using Need = cql::FoldPlan::Need;

void RunFolder::open(const RowRun& run, bool reversed) {
  cursor_.open(run.block);
  begin_ = run.begin;
  end_ = run.end;
  reversed_ = reversed;
  needs_ends_ = needs_each_row_ = false;
  is_at_first_row_ = true;
  for (const cql::FoldPlan::Call& call : plan_.calls) {
    if (call.need != Need::ends) continue;
    needs_ends_ = true;
    const columns::Slot* const slot = call.column != nullptr ? cursor_.slot(call.column->id) : nullptr;
    needs_each_row_ |= slot != nullptr && !cursor_.is_uniform(*slot);
  }
}

Status RunFolder::check() const { return cursor_.bad() ? Status(columns::corrupt_columns()) : Status{}; }

Result<uint32_t> RunFolder::rows_in_group() {
  if (!selection_.group_is_open()) return 0;
  if (plan_.group_columns == 0 && !plan_.floor) return end_ - begin_;
  if (!selection_.group_edge(reversed_, edge_)) return 0;
  const uint32_t edge = std::clamp(cursor_.find_position(edge_), begin_, end_);
  TRY_STATUS(check());
  starts_group_ = edge != (reversed_ ? begin_ : end_) && !needs_ends_;
  return reversed_ ? end_ - edge : edge - begin_;
}

Result<uint32_t> RunFolder::fold() {
  starts_group_ = false;
  if (needs_each_row_ || (needs_ends_ && std::exchange(is_at_first_row_, false))) return 0;
  TRY(uint32_t count, rows_in_group());
  if (needs_ends_ && count != 0) --count;
  if (count == 0) return 0;
  const uint32_t first = reversed_ ? end_ - count : begin_;
  for (size_t call = 0; call < plan_.calls.size(); ++call) {
    if (plan_.calls[call].need == Need::count) selection_.add_count(call, count);
    if (plan_.calls[call].need == Need::values)
      TRY_STATUS(fold_column(call, *plan_.calls[call].column, first, first + count));
  }
  TRY_STATUS(check());
  if (reversed_)
    end_ -= count;
  else
    begin_ += count;
  return count;
}

Status RunFolder::fold_column(size_t call, const Column& column, uint32_t begin, uint32_t end) {
  using columns::kGroupRows;
  const columns::Slot* const slot = cursor_.slot(column.id);
  if (slot == nullptr) return {};
  const columns::ValueCoding coding = slot->coding;
  if (coding.kind != columns::ValueKind::integer && coding.kind != columns::ValueKind::floating) {
    for (uint32_t i = 0; i < end - begin; ++i) {
      const auto value = cursor_.value(*slot, reversed_ ? end - 1 - i : begin + i);
      TRY_STATUS(check());
      if (value) TRY_STATUS(selection_.add_value(call, *value));
    }
    return {};
  }
  std::array<uint64_t, kGroupRows> words;
  while (begin != end) {
    const uint32_t from = reversed_ ? std::max(begin, (end - 1) / kGroupRows * kGroupRows) : begin;
    const uint32_t to = reversed_ ? end : std::min(end, (begin / kGroupRows + 1) * kGroupRows);
    const std::span<uint64_t> values(words.data(), cursor_.words(*slot, from, to, words.data()));
    if (reversed_) std::ranges::reverse(values);
    TRY_STATUS(selection_.add_words(call, values, coding.width));
    if (reversed_)
      end = from;
    else
      begin = to;
  }
  return {};
}

Status RunFolder::next_row(LiveItem& item) {
  const uint32_t row = reversed_ ? --end_ : begin_++;
  item.kind = LiveItem::Kind::row;
  item.row = cursor_.row(row);
  item.position = cursor_.position(row);
  return check();
}

}  // namespace ringlet
