// What a mutation weighs in Cassandra's objects, not on our flash: clients and their tests know these numbers.
#include "core/query/batch_size.h"

#include <set>

#include "core/base/must.h"

namespace ringlet {
namespace {

// Bytes of Cassandra 5.0's PartitionUpdate.dataSize().
constexpr size_t kPartitionBytes = 8, kRowBytes = 21, kExpiringRowBytes = 12, kCellBytes = 20, kCollectionBytes = 12;
constexpr size_t kRangesBytes = 4, kRangeBytes = 12;
constexpr size_t kOrderBytes = 1;  // the ordered form of most values is this much longer

size_t weight_of(BytesView row) {
  size_t bytes = kRowBytes;
  if (row.empty()) return bytes;
  RowReader reader(row);
  if (reader.liveness().expiring()) bytes += kExpiringRowBytes;
  ColumnId collection{UINT32_MAX};
  for (CellView cell; reader.next(cell);) {
    bytes += weight_of_cell(cell);
    if (cell.has_path && cell.column != collection) bytes += kCollectionBytes;
    if (cell.has_path) collection = cell.column;
  }
  return bytes;
}

size_t weight_of(const Mutation& mutation, const Table& table) {
  size_t bytes = kPartitionBytes + weight_of(mutation.static_row);
  for (const RowWrite& row : mutation.rows)
    bytes += row.position.size() - table.clustering.size() * kOrderBytes + weight_of(row.row);
  if (!mutation.ranges.empty()) bytes += kRangesBytes;
  for (const RangeWrite& range : mutation.ranges) bytes += kRangeBytes + range.start.size() + range.end.size();
  return bytes;
}

std::string joined(const std::set<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "[" : ", ") + name;
  return text + "]";
}

}  // namespace

size_t weight_of_cell(const CellView& cell) {
  return kCellBytes + cell.value.size() + (cell.has_path ? cell.path.size() - kOrderBytes : 0);
}

Status check_batch_size(const std::vector<cql::PartitionWork>& work, const std::vector<Mutation>& mutations,
                        bool logged, const BatchBounds& bounds, std::vector<std::string>& warnings) {
  MUST(work.size() == mutations.size());
  // Tables of one keyspace share a mutation in Cassandra where their partition keys are the same.
  std::set<std::pair<std::string, BytesView>> places;
  std::set<BytesView> keys;
  std::set<std::string> tables;
  size_t bytes = 0;
  for (size_t i = 0; i < work.size(); ++i) {
    if (mutations[i].empty()) continue;
    places.emplace(work[i].table->keyspace, work[i].key);
    keys.insert(work[i].key);
    tables.insert(work[i].table->keyspace + "." + work[i].table->name);
    bytes += weight_of(mutations[i], *work[i].table);
  }
  if (places.size() <= 1) return {};
  if (bounds.fail_bytes != 0 && bytes > bounds.fail_bytes) return fail(Errc::invalid, "Batch too large");
  if (bounds.warn_bytes != 0 && bytes > bounds.warn_bytes)
    warnings.push_back("Batch for " + joined(tables) + " is of size " + std::to_string(bytes) +
                       ", exceeding specified threshold of " + std::to_string(bounds.warn_bytes) + " by " +
                       std::to_string(bytes - bounds.warn_bytes) + ".");
  if (!logged && keys.size() > bounds.warn_partitions)
    warnings.push_back("Unlogged batch covering " + std::to_string(keys.size()) + " partitions detected against table" +
                       (tables.size() == 1 ? " " : "s ") + joined(tables) +
                       ". You should use a logged batch for atomicity, or asynchronous writes for performance.");
  return {};
}

}  // namespace ringlet
