// Pins the index entries of all memtables and files for one read.
#include "core/storage/index/index_lookup.h"

#include <algorithm>

#include "core/data/value_index.h"
#include "core/storage/index/indexed_stream.h"
#include "core/storage/stream/entry_bounds.h"

namespace ringlet {
namespace {

// Estimates the table's rows and partitions.
std::pair<uint64_t, uint64_t> rows_and_partitions(const TableStore& store) {
  std::pair<uint64_t, uint64_t> sum{store.active->rows(), store.active->partitions()};
  for (const auto& memtable : store.frozen) {
    sum.first += memtable->rows();
    sum.second += memtable->partitions();
  }
  for (const auto& file : *store.files) {
    sum.first += file->statistics().rows;
    sum.second += file->statistics().partitions;
  }
  return sum;
}

bool lacks_entries(const Memtable& memtable) {
  static const ReadRange kMissing{.first_prefix = Bytes(kEntriesMissing), .one_partition = true};
  return memtable.values() == nullptr || memtable.values()->stream(kMissing, Sequence{UINT64_MAX}) != nullptr;
}

}  // namespace

std::unique_ptr<FragmentStream> find_by_index(Engine& engine, const TableStore& store, const ReadRange& range,
                                              Sequence at) {
  if (!store.index) return nullptr;
  const auto [rows, partitions] = rows_and_partitions(store);
  if (range.one_partition && !are_wide(rows, partitions)) return nullptr;
  PinnedEntries entries{.memtables = {store.active}, .files = {}, .at = at, .rows = rows};
  entries.memtables.insert(entries.memtables.end(), store.frozen.begin(), store.frozen.end());
  std::vector<TableRef> known;  // the definition of the entries of each memtable and file
  for (const auto& memtable : entries.memtables) {
    if (memtable->empty()) continue;
    if (lacks_entries(*memtable)) return nullptr;
    known.push_back(memtable->values()->table());
  }
  std::erase_if(entries.memtables, [](const auto& memtable) { return memtable->values() == nullptr; });
  for (const auto& file : *store.files) {
    const auto found = store.index_files.by_data_file.find(file->id());
    if (found == store.index_files.by_data_file.end()) return nullptr;
    for (const auto& one : found->second) {
      if (one->file->statistics().last_prefix == kEntriesMissing) return nullptr;
      known.push_back(one->entries);
      entries.files.push_back(one->file);
    }
  }
  std::ranges::sort(entries.files, {}, [](const auto& file) { return file->id(); });
  entries.files.erase(std::unique(entries.files.begin(), entries.files.end()), entries.files.end());
  std::vector<ValueCondition> conditions = range.values;
  std::erase_if(conditions, [&known](const ValueCondition& condition) {
    const auto knows = [&](const TableRef& table) { return knows_value(*table, condition.ranges[0].first); };
    return !std::ranges::all_of(known, knows);
  });
  if (conditions.empty()) return nullptr;
  return indexed_stream(engine, store.table->id, range, std::move(entries), std::move(conditions));
}

bool is_index_built(const TableStore& store, const ValueIndex& index) {
  const Table& wanted = *index.entries();
  const auto memtable_has = [&](const auto& memtable) {
    return memtable->empty() ||
           (memtable->values() != nullptr && knows_values_of(*memtable->values()->table(), wanted));
  };
  const auto file_has = [&](const auto& file) {
    const auto found = store.index_files.by_data_file.find(file->id());
    const auto knows = [&](const auto& one) { return knows_values_of(*one->entries, wanted); };
    return found != store.index_files.by_data_file.end() && std::ranges::all_of(found->second, knows);
  };
  return memtable_has(store.active) && std::ranges::all_of(store.frozen, memtable_has) &&
         std::ranges::all_of(*store.files, file_has);
}

}  // namespace ringlet
