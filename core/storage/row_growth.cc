// The row is merged as the engine would merge it, but only where both parts together pass the bound.
#include "core/storage/row_growth.h"

#include "core/data/reconcile.h"

namespace ringlet {
namespace {

// The newest of the mutation's own deletions of the partition and of ranges that hold the row.
Deletion deletion_over(const Mutation& mutation, std::optional<BytesView> position) {
  Deletion covering = mutation.partition_deletion;
  for (const RangeWrite& range : mutation.ranges)
    if (position && range.start <= *position && *position < range.end) covering = newer(covering, range.deletion);
  return covering;
}

}  // namespace

bool may_add_to_row(BytesView written, const std::vector<Column>& columns) {
  RowReader reader(written);
  size_t cells = 0;
  for (CellView cell; reader.next(cell); ++cells)
    if (cell.has_path) return true;
  return cells != 0 && cells != columns.size();
}

Status check_row_growth(const Table& table, const Mutation& mutation, std::optional<BytesView> position,
                        BytesView stored, BytesView written, size_t bytes_max) {
  if (stored.size() + written.size() <= bytes_max) return {};
  // The tombstone of a small element is larger than the element.
  const size_t allowed_bytes = mutation.only_deletes() ? 2 * bytes_max : bytes_max;
  Bytes kept, merged;
  const size_t stored_bytes = stored.size();
  if (const Deletion covering = deletion_over(mutation, position); !covering.none()) {
    apply_deletion(stored, covering, kept);
    if (kept.empty()) return {};
    stored = kept;
  }
  const BytesView both[] = {stored, written};
  merge_rows(both, merged);
  if (merged.size() <= std::max(allowed_bytes, stored_bytes)) return {};
  return fail(Errc::invalid,
              "This write would grow a row of " + table.keyspace + "." + table.name + " to " +
                  std::to_string(merged.size()) + " bytes, but the limit is " + std::to_string(bytes_max) +
                  " with this --memory: spread its collections over several rows, or delete the row or a collection");
}

}  // namespace ringlet
