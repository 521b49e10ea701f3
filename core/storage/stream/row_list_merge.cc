// Lists are few and their tokens interleave at random, so each step looks at all heads without a branch.
#include "core/storage/stream/row_list_merge.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "core/base/must.h"
#include "core/storage/stream/shortcut_stream.h"

namespace ringlet {

RowList RowListMerge::merge(std::span<const RowList> lists, uint64_t end) {
  MUST(lists.size() <= kListsMax);
  shares_.resize(lists.size());
  rows_.clear();
  origins_.clear();
  if (lists.size() == 1) return {lists[0].begin(), std::ranges::lower_bound(lists[0], end, {}, &ListedRow::token)};
  std::array<uint64_t, kListsMax> tokens{};
  std::array<const ListedRow*, kListsMax> heads{};
  for (size_t i = 0; i < lists.size(); ++i) {
    heads[i] = lists[i].data();
    tokens[i] = heads[i]->token;
  }
  for (;;) {
    uint64_t least = end;
    uint64_t second = end;
    size_t from = 0;
    for (size_t i = 0; i < lists.size(); ++i) {
      second = std::min(second, std::max(least, tokens[i]));
      from = tokens[i] < least ? i : from;
      least = std::min(least, tokens[i]);
    }
    if (least == second) return rows_;
    const ListedRow* const last = &lists[from].back();
    do {
      rows_.push_back(*heads[from]);
      origins_.push_back(static_cast<uint8_t>(from));
      if (heads[from]++ == last) return rows_;
    } while (!heads[from]->begins_partition);
    tokens[from] = heads[from]->token;
  }
}

std::span<const size_t> RowListMerge::shares(size_t count) {
  std::ranges::fill(shares_, shares_.size() == 1 ? count : 0);
  if (shares_.size() != 1)
    for (const uint8_t origin : std::span(origins_).first(count)) ++shares_[origin];
  return shares_;
}

}  // namespace ringlet
