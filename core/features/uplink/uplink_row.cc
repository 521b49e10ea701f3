// Counts rows.
#include "core/features/uplink/uplink_row.h"

#include <algorithm>
#include <set>

namespace ringlet {

void RowQuota::use(const UplinkRow& row) { *this = *this - RowQuota{1, row.bytes}; }

RowQuota RowQuota::operator-(const RowQuota& used) const {
  return {rows - std::min(rows, used.rows), bytes - std::min(bytes, used.bytes)};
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
