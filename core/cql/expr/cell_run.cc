// Steps over dead cells as whoever filled the run did. That the row is well-formed was seen then: MUST.
#include "core/cql/expr/cell_run.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet::cql {

CellRun::Iterator& CellRun::Iterator::operator++() {
  if (--left_ == 0) return *this;
  do MUST(rest_.next(cell_));
  while (!cell_.live_at(now_));
  return *this;
}

void CellRun::add(const CellView& cell, const RowReader& rest, Seconds now) {
  if (size_ % kStride == 0) {
    const size_t mark = size_ / kStride;
    if (mark < marks_.size())
      marks_[mark] = {cell, rest};
    else
      marks_.push_back({cell, rest});
    now_ = now;
  }
  ++size_;
}

CellRun::Iterator CellRun::from(size_t i) const {
  MUST(i < size_);
  const Mark& mark = marks_[i / kStride];
  Iterator at(mark.cell, mark.rest, size_ - i / kStride * kStride, now_);
  for (size_t steps = i % kStride; steps > 0; --steps) ++at;
  return at;
}

size_t CellRun::lower_bound(BytesView path) const {
  const auto end = marks_.begin() + static_cast<ptrdiff_t>((size_ + kStride - 1) / kStride);
  const auto above =
      std::partition_point(marks_.begin(), end, [path](const Mark& mark) { return mark.cell.path < path; });
  if (above == marks_.begin()) return 0;
  size_t i = static_cast<size_t>(above - marks_.begin() - 1) * kStride;
  for (Iterator at = from(i); at != std::default_sentinel && at->path < path; ++at) ++i;
  return i;
}

}  // namespace ringlet::cql
