// CellRun: the live cells of one column of an encoded row, in path order. They are found again in the row's bytes whenever they are
// asked for, which must stay where they are: a list of a million elements takes little more memory than its row.
#pragma once

#include <iterator>
#include <vector>

#include "core/data/row.h"

namespace ringlet::cql {

class CellRun {
 public:
  class Iterator {
   public:
    const CellView& operator*() const { return cell_; }
    const CellView* operator->() const { return &cell_; }
    Iterator& operator++();
    bool operator==(std::default_sentinel_t) const { return left_ == 0; }

   private:
    friend class CellRun;
    Iterator(const CellView& cell, const RowReader& rest, size_t left, Seconds now)
        : cell_(cell), rest_(rest), left_(left), now_(now) {}
    CellView cell_;
    RowReader rest_;
    size_t left_;  // with this one
    Seconds now_;
  };

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  void clear() { size_ = 0; }
  // The column's next cell that is live at `now`; `rest` is the reader that gave it.
  void add(const CellView& cell, const RowReader& rest, Seconds now);

  Iterator from(size_t i) const;  // i < size()
  CellView operator[](size_t i) const { return *from(i); }
  size_t lower_bound(BytesView path) const;  // how many have a lesser path

  template <class Action>
  void each(const Action& action) const {
    if (!empty())
      for (Iterator at = from(0); at != std::default_sentinel; ++at) action(*at);
  }

 private:
  // Every so often a cell is kept, and the reader behind it.
  static constexpr size_t kStride = 64;
  struct Mark {
    CellView cell;
    RowReader rest;
  };
  size_t size_ = 0;
  Seconds now_;
  std::vector<Mark> marks_;  // those beyond size_ are of earlier rows: their storage is used again
};

}  // namespace ringlet::cql
