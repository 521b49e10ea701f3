// Where reads go on: pages of clients' SELECTs, and of what replicas send.
#include "core/data/read_range.h"

#include "core/base/must.h"

#include <algorithm>

namespace ringlet {
namespace {

void cut_slices(std::vector<Slice>& slices, const Bytes& row, bool reversed) {
  const Bytes after = row + kPositionEnd;  // no row's position is the beginning of another's
  for (Slice& slice : slices) {
    if (reversed)
      slice.end = std::min(slice.end, row);
    else
      slice.start = std::max(slice.start, after);
  }
  std::erase_if(slices, [](const Slice& s) { return s.start >= s.end; });
}

}  // namespace

bool has_all_bits(BytesView filter, BytesView wanted) {
  const size_t both = std::min(filter.size(), wanted.size());
  for (size_t i = 0; i < both; ++i)
    if ((filter[i] & wanted[i]) != wanted[i]) return false;
  return wanted.find_first_not_of('\0', both) == wanted.npos;
}

ReadRange one_partition_of(const ReadRange& range, BytesView prefix) {
  ReadRange one = range;
  if (range.slices_of_first && prefix == range.first_prefix) one.slices = *range.slices_of_first;
  one.slices_of_first.reset();
  one.first_prefix = prefix;
  one.one_partition = true;
  return one;
}

bool narrow(ReadRange& range, BytesView first, BytesView last) {
  MUST(!range.one_partition);
  if (first > range.first_prefix) {
    range.first_prefix = first;
    range.slices_of_first.reset();
  }
  if (!last.empty() && (range.last_prefix.empty() || last < range.last_prefix)) range.last_prefix = last;
  return range.last_prefix.empty() || range.first_prefix < range.last_prefix;
}

bool resume_after(ReadRange& range, const ReadPosition& at) {
  if (range.one_partition) {
    if (range.first_prefix != at.prefix) return true;
    if (!at.row) return false;
    cut_slices(range.slices, *at.row, range.reversed);
    return true;
  }
  if (!range.last_prefix.empty() && range.last_prefix <= at.prefix) return false;
  if (range.first_prefix > at.prefix) return true;
  if (!at.row) {
    range.first_prefix = at.prefix + kPositionEnd;  // past everything of that partition: prefixes are free of prefixes
    range.slices_of_first.reset();
    return true;
  }
  if (range.first_prefix != at.prefix || !range.slices_of_first) range.slices_of_first = range.slices;
  range.first_prefix = at.prefix;
  cut_slices(*range.slices_of_first, *at.row, range.reversed);
  return true;
}

}  // namespace ringlet
