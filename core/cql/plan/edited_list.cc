// Indexes are counted over three things: what was there, what of it is gone, and what was added.
#include "core/cql/plan/edited_list.h"

#include <algorithm>
#include <ranges>

#include "core/data/reconcile.h"

namespace ringlet::cql {
namespace {

CellPath path_of(const CellView& cell) { return {Bytes(cell.path), Bytes(cell.path_as_written)}; }

CellView without_path(CellView cell) {  // whose bytes do not last
  cell.path = cell.path_as_written = {};
  return cell;
}

}  // namespace

EditedList::EditedList(const CellRun& before, const Deletion& cleared) : before_(before), cleared_(cleared) {
  if (cleared.none()) return;
  uint32_t i = 0;
  before.each([&](const CellView& cell) {
    if (cleared.covers(cell.at)) gone_.push_back(i);
    ++i;
  });
}

void EditedList::note(const CellView& cell) {
  if (cleared_.covers(cell.at)) return;
  const auto i = static_cast<uint32_t>(before_.lower_bound(cell.path));
  const bool was_there = i < before_.size() && before_[i].path == cell.path;
  if (!was_there) return note_added(cell, i);
  const auto gone = std::ranges::lower_bound(gone_, i);
  if (gone != gone_.end() && *gone == i) return;
  const CellView now = without_path(cell);
  const auto changed = changed_.find(i);
  if (first_wins(changed == changed_.end() ? before_[i] : changed->second, now)) return;
  changed_.erase(i);
  if (cell.kind == CellKind::tombstone)
    gone_.insert(gone, i);
  else
    changed_.emplace(i, now);
}

void EditedList::note_added(const CellView& cell, uint32_t before) {
  const CellView now = without_path(cell);
  const bool removes = cell.kind == CellKind::tombstone;
  const auto settled = added_.begin() + static_cast<ptrdiff_t>(settled_);
  const auto at = std::lower_bound(added_.begin(), settled, cell.path,
                                   [](const Added& added, BytesView path) { return added.path < path; });
  if (at == settled || at->path != cell.path) {  // new: nothing names a path twice before it was settled
    if (!removes) added_.push_back({Bytes(cell.path), now, before});
  } else if (first_wins(at->cell, now)) {
    return;
  } else if (removes) {
    added_.erase(at);
    --settled_;
  } else {
    at->cell = now;
  }
}

void EditedList::settle() {
  if (settled_ == added_.size()) return;
  const auto fresh = added_.begin() + static_cast<ptrdiff_t>(settled_);
  std::ranges::sort(fresh, added_.end(), {}, &Added::path);
  if (settled_ != 0) {
    std::vector<Added> all;
    all.reserve(added_.size());
    std::ranges::merge(std::move_iterator(added_.begin()), std::move_iterator(fresh), std::move_iterator(fresh),
                       std::move_iterator(added_.end()), std::back_inserter(all),
                       [](const Added& a, const Added& b) { return a.path < b.path; });
    added_ = std::move(all);
  }
  settled_ = added_.size();
}

size_t EditedList::gone_below(size_t i) const {
  return static_cast<size_t>(std::ranges::lower_bound(gone_, i) - gone_.begin());
}

// The index of an added element, but for those added before it.
size_t EditedList::place_of(const Added& added) const { return added.before - gone_below(added.before); }

CellPath EditedList::path_at(size_t i) const {
  const auto all_added = std::views::iota(size_t{0}, added_.size());
  const size_t added_below =
      *std::ranges::partition_point(all_added, [&](size_t a) { return place_of(added_[a]) + a < i; });
  if (added_below < added_.size() && place_of(added_[added_below]) + added_below == i)
    return {added_[added_below].path, {}};
  const size_t left = i - added_below;  // the index among what is left of before_
  const auto all_gone = std::views::iota(size_t{0}, gone_.size());
  return path_of(
      before_[left + *std::ranges::partition_point(all_gone, [&](size_t g) { return gone_[g] - g <= left; })]);
}

std::vector<CellPath> EditedList::holding(const std::set<BytesView>& values, Parts before) const {
  std::vector<CellPath> found;
  auto gone = gone_.begin();
  auto changed = changed_.begin();
  for (size_t i = 0; i < before.size(); ++i) {
    if (gone != gone_.end() && *gone == i) {
      ++gone;
      continue;
    }
    const bool is_changed = changed != changed_.end() && changed->first == i;
    const BytesView value = is_changed ? (changed++)->second.value : *before[i];
    if (values.contains(value)) found.push_back(path_of(before_[i]));
  }
  for (const Added& added : added_)
    if (values.contains(added.cell.value)) found.push_back({added.path, {}});
  return found;
}

}  // namespace ringlet::cql
