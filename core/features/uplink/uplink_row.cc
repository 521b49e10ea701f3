// Counts rows.
#include "core/features/uplink/uplink_row.h"

#include <algorithm>
#include <set>

namespace ringlet {

void RowQuota::use(const UplinkRow& row) {
  rows -= std::min<size_t>(rows, 1);
  bytes -= std::min(bytes, row.bytes);
}

std::vector<bool> counted_among(const std::vector<const UplinkRow*>& rows) {
  std::set<BytesView> with_rows;
  for (const UplinkRow* row : rows)
    if (row->kind == RowChange::Kind::row) with_rows.insert(row->partition_key);
  std::vector<bool> counts;
  counts.reserve(rows.size());
  for (const UplinkRow* row : rows)
    counts.push_back(row->kind != RowChange::Kind::static_row || !with_rows.contains(row->partition_key));
  return counts;
}

}  // namespace ringlet
