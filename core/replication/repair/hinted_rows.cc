// Readings are inserted with all their columns, so their hints need no second exchange.
#include "core/replication/repair/hinted_rows.h"

#include <algorithm>

#include "core/data/keys.h"
#include "core/replication/repair/range_repair.h"

namespace ringlet {
namespace {

bool sets_every_column(const Table& table, BytesView row) {
  RowReader reader(row);
  size_t columns = 0;
  for (CellView cell; reader.next(cell);) columns += cell.has_path ? 0 : 1;
  return columns >= table.regulars.size();
}

}  // namespace

Task<void> complete_hinted_rows(Replicas& replicas, PlacementRef placement, const Mutation& hint,
                                const void* permit_owner) {
  const TableRef table = replicas.table(hint.table);
  if (!table || replicas.horizon_of(hint.table) == kNoTimestamp) co_return;
  const auto is_whole = [&table](const RowWrite& write) { return sets_every_column(*table, write.row); };
  if (table->statics.empty() && std::ranges::all_of(hint.rows, is_whole)) co_return;

  ReadRange range{.one_partition = true, .slices = {}};
  append_partition_prefix(hint.token, hint.partition_key, range.first_prefix);
  for (const RowWrite& row : hint.rows) range.slices.push_back({row.position, row.position + kPositionEnd});
  std::vector<NodeIndex> live;
  for (const NodeIndex owner : placement->replicas_of(hint.token).owners)
    if (!replicas.health().is_silent(placement->ring().node(owner).id)) live.push_back(owner);
  if (live.size() < 2) co_return;
  const ReplicaNodes nodes{.owners = live};
  const std::function<Status()> always = [] { return Status{}; };
  std::ignore =
      co_await repair_range(replicas, std::move(placement), nodes, hint.table, std::move(range), always, permit_owner);
}

}  // namespace ringlet
