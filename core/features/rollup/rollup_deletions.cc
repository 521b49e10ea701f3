// Each row has one entry, with the timestamp of its newest deletion.
#include "core/features/rollup/rollup_deletions.h"

#include <algorithm>

namespace ringlet {

void SingleDeletions::note_deletion(uint64_t row, uint64_t columns, int64_t at, size_t rows_max) {
  if (columns == 0 || (rows_.size() >= rows_max && !rows_.contains(row))) return;
  Deleted& deleted = rows_[row];
  deleted.columns |= columns;
  deleted.at = std::max(deleted.at, at);
  deleted.may_be_gone = true;
}

void SingleDeletions::note_instant(uint64_t likely_row, int64_t at) {
  note_deletion(likely_row, kAllColumns, at);
  if (const auto found = rows_.find(likely_row); found != rows_.end()) found->second.is_instant = true;
}

void SingleDeletions::note_values(uint64_t row, uint64_t columns, int64_t at) {
  const auto found = rows_.find(row);
  if (found == rows_.end() || at <= found->second.at) return;
  found->second.columns &= ~columns;
  found->second.may_be_gone = false;
}

DeletedItems SingleDeletions::of_column(uint64_t column, const Counted& before) const {
  DeletedItems items;
  for (const auto& [row, deleted] : rows_) {
    if (before.span != 0 && deleted.at < before.oldest()) continue;
    const bool is_of_rows = column == 0 || column == kAllColumns;
    const bool is_named = (deleted.columns & column) == column && (deleted.may_be_gone || !is_of_rows);
    if (is_named) items.key_hashes.push_back(row);
    if (is_named || deleted.is_instant) ++items.count;
    items.has_unknown_keys |= deleted.is_instant;
  }
  return items;
}

}  // namespace ringlet
