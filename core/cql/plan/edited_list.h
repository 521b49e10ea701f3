// EditedList: a list as a statement sees it that has changed it already. What was there stays where it is; what is kept here is only
// what the statement adds, sets and removes, so that an index costs a search among those.
//
// The cells that were there must outlive it, and the values of those that are noted.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "core/cql/expr/multi_cell.h"

namespace ringlet::cql {

class EditedList {
 public:
  // `cleared`: what the statement deletes of the whole column.
  EditedList(const CellRun& before, const Deletion& cleared);
  const Deletion& cleared() const { return cleared_; }

  // One more of the statement's cells. Of two with one path the one stays that reconciliation prefers.
  void note(const CellView& cell);
  void settle();  // after the last one, before anything is asked

  size_t added() const { return added_.size(); }
  size_t size() const { return before_.size() - gone_.size() + added_.size(); }
  CellPath path_at(size_t i) const;  // i < size()
  // Paths of the elements that are one of `values`. `before`: the values of the cells that were there.
  std::vector<CellPath> holding(const std::set<BytesView>& values, Parts before) const;

 private:
  struct Added {
    Bytes path;
    CellView cell;    // without its path
    uint32_t before;  // so many of before_ have a lesser path
  };
  void note_added(const CellView& cell, uint32_t before);
  size_t gone_below(size_t i) const;
  size_t place_of(const Added& added) const;

  const CellRun& before_;
  const Deletion cleared_;
  std::vector<uint32_t> gone_;            // of before_, rising
  std::map<uint32_t, CellView> changed_;  // of before_: what they are now
  std::vector<Added> added_;              // by path, but for those that are not settled
  size_t settled_ = 0;
};

}  // namespace ringlet::cql
