// The engine's indexes: the files that tell where values are (core/data/value_index.h), and reads by them.
//
// Always holds
//   - a file of the table is listed in value_files only where the entries of everything in it are in the files named there: a merge's outputs
//     inherit those of its inputs until they have some of their own
//   - where a file or a memtable has none, nobody reads by the index: reads go through the table, and find the same rows
//   - these files are committed in the manifest, and made anew where they are missing: nothing depends on them but speed
#include <algorithm>

#include "core/base/must.h"
#include "core/storage/engine.h"
#include "core/storage/engine_jobs.h"
#include "core/storage/engine_state.h"
#include "core/storage/index/indexed_stream.h"
#include "core/storage/stream/entry_bounds.h"

namespace ringlet {
namespace {

constexpr size_t kSortBytes = 4u << 20;           // of entries, sorted in memory: one file each
constexpr size_t kStepFragments = 1000;           // of a build, between two looks at who else wants to run
constexpr Duration kTryAgainAfter = seconds(60);  // a build that failed: reads go through the table meanwhile

}  // namespace

// --- which files there are ---------------------------------------------------------------------------------------------

// At the start. What cannot be opened is made anew.
void Engine::open_value_files(TableStore& store, const ManifestState& manifest) {
  if (!store.index) return;
  const TableId entries = store.index->entries()->id;
  std::map<FileId, ValueFiles> by_origin;
  for (const ManifestFile& one : manifest.live) {
    if (one.table != entries || one.shard % shard_count_ != shard_.raw) continue;
    if (one.shard_count != shard_count_) {
      store.unused_values.push_back(one.id);
      continue;
    }
    auto opened = open_file(entries, one.id);
    auto definition = opened ? (*opened)->dictionary() : Result<TableRef>(fail(opened.error()));
    if (!definition || (*opened)->compacted_from().size() != 1) {
      store.unused_values.push_back(one.id);
      continue;
    }
    const FileId origin = (*opened)->compacted_from().front();
    by_origin[origin].push_back(std::make_shared<ValueFile>(*std::move(opened), *std::move(definition)));
  }
  for (const auto& file : *store.files) {
    if (const auto own = by_origin.find(file->id()); own != by_origin.end()) {
      store.value_files[file->id()] = own->second;
      continue;
    }
    ValueFiles inherited;
    const auto inherit = [&](FileId input) {
      const auto found = by_origin.find(input);
      if (found != by_origin.end()) inherited.insert(inherited.end(), found->second.begin(), found->second.end());
      return found != by_origin.end();
    };
    const std::vector<FileId>& inputs = file->compacted_from();
    if (!inputs.empty() && std::ranges::all_of(inputs, inherit)) store.value_files[file->id()] = inherited;
  }
  for (const auto& [origin, files] : by_origin)
    store.known_values.insert(store.known_values.end(), files.begin(), files.end());
}

void Engine::inherit_values(TableStore& store, const std::vector<FileId>& inputs, const std::vector<FileId>& outputs) {
  ValueFiles all;
  bool whole = !inputs.empty();
  for (const FileId input : inputs) {
    const auto found = store.value_files.find(input);
    whole = whole && found != store.value_files.end();
    if (whole) all.insert(all.end(), found->second.begin(), found->second.end());
  }
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  for (const FileId input : inputs) store.value_files.erase(input);
  if (whole)
    for (const FileId output : outputs) store.value_files[output] = all;
}

void Engine::take_value_files(TableStore& store, FileId origin, const TableRef& entries,
                              const std::vector<std::shared_ptr<SstableReader>>& files) {
  ValueFiles& known = store.value_files[origin];
  known.clear();
  for (const auto& file : files) {
    known.push_back(std::make_shared<ValueFile>(file, entries));
    store.known_values.push_back(known.back());
  }
}

// --- reading -----------------------------------------------------------------------------------------------------------

// About how many there are.
static std::pair<uint64_t, uint64_t> rows_and_partitions(const TableStore& store) {
  std::pair<uint64_t, uint64_t> sum{store.active->mutations(), store.active->partitions()};
  for (const auto& memtable : store.frozen) {
    sum.first += memtable->mutations();
    sum.second += memtable->partitions();
  }
  for (const auto& file : *store.files) {
    sum.first += file->statistics().rows;
    sum.second += file->statistics().partitions;
  }
  return sum;
}

static bool lacks_entries(const Memtable& memtable) {
  static const ReadRange kMissing{.first_prefix = Bytes(kEntriesMissing), .one_partition = true};
  return memtable.values() == nullptr || memtable.values()->stream(kMissing, Sequence{UINT64_MAX}) != nullptr;
}

// The rows that the table's indexes find for range.values; null where reading the table is quicker, or some of it has no entries.
std::unique_ptr<FragmentStream> Engine::find_by_values(EngineRead& read, const TableStore& store,
                                                       const ReadRange& range) {
  if (!store.index) return nullptr;
  const auto [rows, partitions] = rows_and_partitions(store);
  if (range.one_partition && !are_wide(rows, partitions)) return nullptr;
  PinnedEntries entries{.memtables = {store.active}, .files = {}, .at = read.at_, .rows = rows};
  entries.memtables.insert(entries.memtables.end(), store.frozen.begin(), store.frozen.end());
  std::vector<TableRef> known;  // what there are entries of, for each part of the table
  for (const auto& memtable : entries.memtables) {
    if (memtable->empty()) continue;
    if (lacks_entries(*memtable)) return nullptr;
    known.push_back(memtable->values()->table());
  }
  std::erase_if(entries.memtables, [](const auto& memtable) { return memtable->values() == nullptr; });
  for (const auto& file : *store.files) {
    const auto found = store.value_files.find(file->id());
    if (found == store.value_files.end()) return nullptr;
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
  return indexed_stream(*this, store.table->id, range, std::move(entries), std::move(conditions));
}

// --- building ----------------------------------------------------------------------------------------------------------

bool Engine::is_built(TableId table, const ValueIndex& index) const {
  const StoreRef store = find(table);
  if (!store) return true;
  const Table& wanted = *index.entries();
  const auto memtable_has = [&](const auto& memtable) {
    return memtable->empty() ||
           (memtable->values() != nullptr && knows_values_of(*memtable->values()->table(), wanted));
  };
  const auto file_has = [&](const auto& file) {
    const auto found = store->value_files.find(file->id());
    const auto knows = [&](const auto& one) { return knows_values_of(*one->entries, wanted); };
    return found != store->value_files.end() && std::ranges::all_of(found->second, knows);
  };
  return memtable_has(store->active) && std::ranges::all_of(store->frozen, memtable_has) &&
         std::ranges::all_of(*store->files, file_has);
}

// Waits on job_ended_, since every change of a table's files, and of its definition, ends a job.
Task<void> Engine::value_loop() {
  for (bool failing = false; !stopping_;) {
    Status done;
    if (const auto [store, file] = next_to_index(); store) {
      done = co_await index_file(store, file);
      const bool failed = !done && !stopping_ && done.error().code != Errc::cancelled;
      if (!std::exchange(failing, failed) && failed)
        env_.log.warning("storage", "cannot build the indexes of " + store->table->keyspace + "." + store->table->name +
                                        ": " + done.error().detail + "; queries scan the table until a retry succeeds");
    } else if (const StoreRef left = next_to_clear(); left) {
      done = co_await clear_values(left);
    } else {
      co_await job_ended_.wait();
      continue;
    }
    if (!done && !stopping_) co_await job_ended_.wait_until(env_.clock.now() + kTryAgainAfter);
  }
}

std::pair<Engine::StoreRef, std::shared_ptr<SstableReader>> Engine::next_to_index() const {
  if (local_.reserve().full()) return {};
  for (const auto& [id, store] : tables_) {
    if (!store->index || !store->may_compact()) continue;
    for (const auto& file : *store->files) {
      const FileId file_id = file->id();
      if (file->shard_count() != shard_count_ || store->damaged.contains(file_id) || store->busy.contains(file_id))
        continue;
      const auto known = store->value_files.find(file_id);
      const auto is_own = [&](const auto& one) {
        return one->file->compacted_from().front() == file_id &&
               knows_values_of(*one->entries, *store->index->entries());
      };
      if (known == store->value_files.end() || !std::ranges::all_of(known->second, is_own)) return {store, file};
    }
  }
  return {};
}

Task<Status> Engine::index_file(StoreRef store, std::shared_ptr<SstableReader> file) {
  const TableRef table = store->table;
  const std::shared_ptr<const ValueIndex> index = store->index;
  const TableRef& entries = index->entries();
  JobHold hold(*store, {file->id()}, jobs_, job_ended_);
  show(hold.entry, "index build");
  hold.entry.progress.bytes_total = file->statistics().data_bytes;
  Executor& home = *Executor::current();
  const ReadRange everything;
  CompactionPause pause(env_.clock,
                        {budget_.get(), &store->cancel_jobs, {&env_.merges, &env_.background, false}, false});
  std::vector<std::shared_ptr<SstableReader>> written;
  std::unique_ptr<FragmentStream> rows;
  Status status;
  for (bool more = true; more && status;) {
    const auto id = co_await next_file_id();
    if (!id) {
      status = fail(id.error());
      break;
    }
    co_await env_.background.hop();
    if (!rows) {
      const auto opened = SstableReader::open(env_.disk, table->id, file->id(), SstableAccess::background, nullptr);
      if (opened) rows = (*opened)->stream(everything);
      if (!opened) status = fail(opened.error());
    }
    Memtable sorted(entries, Memtable::Tokens::ordered);
    if (status) {
      auto sorting = co_await sort_values(*rows, *index, sorted, pause, hold.entry.progress);
      if (sorting) more = *sorting;
      if (!sorting) status = fail(sorting.error());
    }
    if (status) {
      auto part = write_sstable(sorted, entries, *id, {file->id()});
      if (part) written.push_back(*std::move(part));
      if (!part) status = fail(part.error());
    }
    if (!more || !status) rows.reset();
    co_await home.hop();
  }
  if (status) {
    ManifestEdit edit;
    for (const auto& part : written) edit.added.push_back(manifest_file(entries->id, *part));
    status = co_await local_.edit_manifest(std::move(edit));
  }
  if (!status) {
    for (const auto& part : written) store->unused_values.push_back(part->id());
    co_return status;
  }
  for (const auto& part : written) counts_.compaction_written_bytes += part->statistics().file_bytes;
  take_value_files(*store, file->id(), entries, written);
  co_return Status{};
}

// Until `sorted` is full or the rows are at their end: false then.
Task<Result<bool>> Engine::sort_values(FragmentStream& rows, const ValueIndex& index, Memtable& sorted,
                                       CompactionPause& pause, CompactionProgress& progress) {
  uint64_t bytes = 0;
  for (uint64_t number = 1;; ++number) {
    Fragment fragment;
    CO_TRY(const Step step, rows.next(fragment));
    MUST(step != Step::blocked);  // a file that is read in the background does not wait
    if (step == Step::end) co_return false;
    bytes += fragment.row.size();
    const KeyTag tag = fragment.kind == Fragment::Kind::static_row ? KeyTag::static_row : KeyTag::rows;
    sorted.put_entries(index, fragment.prefix, tag, fragment.position, fragment.row, Sequence{number});
    if (sorted.bytes() >= kSortBytes) co_return true;
    if (number % kStepFragments != 0) continue;
    progress.bytes_done += std::exchange(bytes, 0);
    CO_TRY_STATUS(pause.going_on());
    co_await pause.wait(env_.clock.now());
  }
}

// --- what is over -------------------------------------------------------------------------------------------------------

Engine::StoreRef Engine::next_to_clear() const {
  for (const auto& [id, store] : tables_) {
    const auto is_unused = [](const auto& one) { return one.use_count() == 1; };
    if (!store->unused_values.empty() || std::ranges::any_of(store->known_values, is_unused)) return store;
  }
  return nullptr;
}

Task<Status> Engine::clear_values(StoreRef store) {
  std::vector<FileId> dead = std::exchange(store->unused_values, {});
  std::erase_if(store->known_values, [&dead](const auto& one) {
    if (one.use_count() > 1) return false;
    dead.push_back(one->file->id());
    return true;
  });
  ManifestEdit edit;
  edit.removed = dead;
  const Status cleared = co_await local_.edit_manifest(std::move(edit));
  if (cleared)
    forget_files(entries_of(store->table->id), dead);
  else
    store->unused_values.insert(store->unused_values.end(), dead.begin(), dead.end());
  co_return cleared;
}

}  // namespace ringlet
