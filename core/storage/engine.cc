// The engine's tables (create, alter, drop), reads and counts. Writes, flushes, compactions and what empties a table are in
// engine_write.cc, engine_flush.cc, engine_compaction.cc and engine_emptying.cc.
#include "core/storage/engine.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/limits.h"
#include "core/base/murmur3.h"
#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/data/shard_of.h"
#include "core/env/run_on.h"
#include "core/storage/engine_state.h"
#include "core/storage/log/flushed_positions.h"
#include "core/storage/stream/merge_stream.h"

namespace ringlet {

Engine::Engine(Env& env, ShardId shard, uint16_t shard_count, LocalStore& local, EngineOptions options)
    : env_(env),
      shard_(shard),
      shard_count_(shard_count),
      local_(local),
      options_(options),
      cache_(options.cache_bytes, options.large_blocks),
      scan_turns_(options.read_bytes / 2),
      partition_turns_(options.read_bytes / 2),
      replay_bound_(options.memtable_bytes / 2),
      budget_(options.budget ? options.budget : std::make_shared<CompactionBudget>()) {}

Engine::~Engine() { MUST(pins_.empty()); }

Engine::StoreRef Engine::find(TableId table) const {
  const auto it = tables_.find(table);
  return it == tables_.end() ? nullptr : it->second;
}

// --- tables ---------------------------------------------------------------------------------------------------------

void Engine::create_table(TableRef table) {
  must_be_home();
  MUST(!tables_.contains(table->id));
  const TableId id = table->id;
  const StoreRef store = std::make_shared<TableStore>(std::move(table), cache_);
  tables_.emplace(id, store);
  // A table and its change log come in either order.
  if (is_change_log(id)) {
    store->stream = change_stream(manifest_, shard_, shard_count_);
    if (const StoreRef base = find(base_id_of(*store->table))) base->change_log = store;
  } else if (store->table->options.cdc) {
    for (const auto& [other_id, other] : tables_)
      if (is_change_log(other_id) && base_id_of(*other->table) == id) store->change_log = other;
  }
  flush_wanted_.notify_all();
}

void Engine::alter_table(TableRef table) {
  must_be_home();
  if (const StoreRef store = find(table->id)) {
    const std::shared_ptr<const ValueIndex> before = store->index;
    const bool has_new_fields = std::ranges::any_of(table->star(), [&](const Column* column) {
      const Column* old = store->table->find(column->name);
      return old != nullptr && !same_type(*old->type, *column->type);
    });
    store->table = std::move(table);
    store->configure();
    if (!store->index) store->value_files.clear();
    // What is in memory has no entries for a new index: on flash it gets some. And a memtable indexes by the types that it began with.
    if (store->index && (!before || has_new_fields || before->entries()->name != store->index->entries()->name)) {
      freeze(*store);
      if (store->active->empty()) store->active = std::make_shared<Memtable>(store->table);
      if (!store->frozen.empty()) want_flush(*store);
    }
    note_backlog(*store, BacklogChange::found);
  }
  job_ended_.notify_all();     // for pin_loop(): in_memory may have changed
  flush_wanted_.notify_all();  // for flush_loop(): the flush period may have changed
}

void Engine::release_memtables(TableStore& store) {
  for (const auto& memtable : store.frozen) {
    MUST(frozen_bytes_ >= memtable->bytes());
    frozen_bytes_ -= memtable->bytes();
    log_->release(store.table->id, shard_, memtable->log_uses());
  }
  store.frozen.clear();
}

// The table's files, with the one that was written and could not be committed yet.
std::vector<FileId> Engine::files_of(const TableStore& store) {
  std::vector<FileId> files;
  for (const auto& file : *store.files) files.push_back(file->id());
  if (store.written) files.push_back(store.written->id());
  return files;
}

Task<Status> Engine::drop_table(TableId table) {
  must_be_home();
  const StoreRef store = find(table);
  if (!store) co_return Status{};
  store->dropped = true;
  tables_.erase(table);
  store->change_log = nullptr;
  if (const StoreRef base = find(base_id_of(*store->table)); base && base->change_log == store)
    base->change_log = nullptr;
  count_backlog(store->backlog, -1);
  store->backlog = {};
  job_ended_.notify_all();  // for writers that wait for merges of this table
  co_await quiesce(store);
  ManifestEdit edit;
  edit.dropped_tables.push_back(table);
  edit.removed = files_of(*store);
  std::vector<FileId> values = std::exchange(store->unused_values, {});
  for (const auto& one : store->known_values) values.push_back(one->file->id());
  if (store->written_values) values.push_back(store->written_values->id());
  edit.removed.insert(edit.removed.end(), values.begin(), values.end());
  const Status committed = co_await local_.edit_manifest(std::move(edit));
  // The catalog has dropped the table already: no start replays its records, nor counts its files.
  freeze(*store);
  release_memtables(*store);
  const std::vector<FileId> dead = files_of(*store);
  if (committed) {
    forget_files(table, dead);
    forget_files(entries_of(table), values);
  } else {
    for (const FileId id : dead) uncommitted_.push_back({table, id});
    for (const FileId id : values) uncommitted_.push_back({entries_of(table), id});
  }
  flush_done_.notify_all();
  co_return committed;
}

void Engine::forget_files(const TableId& table, const std::vector<FileId>& dead) {
  must_be_home();
  if (dead.empty()) return;
  if (names_kept_ == 0) return behind_.spawn(unlink_files(table, dead));
  for (const FileId id : dead) unlinked_later_.push_back({table, id});
}

// Bit by bit, and on the background executor: a large file's blocks in the cache, and on the medium, are many. The manifest says that
// they are dead, and a start unlinks what is left; it may say no more once no power cut brings a name back, for a rebuild of the
// manifest would take the file for a live one.
Task<void> Engine::unlink_files(TableId table, std::vector<FileId> dead) {
  Executor& home = *Executor::current();
  for (const FileId id : dead)
    for (size_t at = 0; cache_.forget(id, at);) co_await home.yield();
  const auto unlink = [&] {
    std::erase_if(dead, [&](FileId id) { return !env_.disk.remove(sstable_path(table, id)); });
    if (!dead.empty() && !env_.disk.sync_directory(sstable_folder(table))) dead.clear();
  };
  co_await run_on(env_.background, unlink);
  if (!dead.empty()) (void)co_await local_.forget_dead(std::move(dead));  // a failure costs one look at the next start
}

// A large one is given back to the kernel piece by piece: reads go on between.
Task<void> Engine::free_memtable(std::shared_ptr<Memtable> memtable) {
  Executor& home = *Executor::current();
  while (memtable.use_count() == 1 && memtable->free_some()) co_await home.yield();
}

// --- reading --------------------------------------------------------------------------------------------------------

namespace {

// Passes over the partitions of other shards, which a file written under another number of shards holds, too.
class OnlyMine final : public FragmentStream {
 public:
  OnlyMine(std::unique_ptr<FragmentStream> inner, ShardId shard, uint16_t count)
      : inner_(std::move(inner)), shard_(shard), count_(count) {}
  Result<Step> next(Fragment& out) override {
    for (;;) {
      TRY(const Step step, inner_->next(out));
      if (step != Step::fragment || out.kind != Fragment::Kind::partition) return step;
      if (shard_of(token_of_prefix(out.prefix), count_) == shard_) return step;
      inner_->skip_partition();
    }
  }
  Task<Status> load(const RequestContext& context) override { return inner_->load(context); }
  void skip_partition() override { inner_->skip_partition(); }
  Timestamp newest_timestamp() const override { return inner_->newest_timestamp(); }

 private:
  std::unique_ptr<FragmentStream> inner_;
  const ShardId shard_;
  const uint16_t count_;
};

// Can the file hold anything of the range?
bool overlaps(const SstableStatistics& file, const ReadRange& range) {
  if (file.partitions == 0 || file.last_prefix < range.first_prefix) return false;
  if (range.one_partition) return file.first_prefix <= range.first_prefix;
  return range.last_prefix.empty() || file.first_prefix < range.last_prefix;
}

}  // namespace

Result<std::unique_ptr<EngineRead>> Engine::read(TableId table, const ReadRange& range) {
  must_be_home();
  const StoreRef store = find(table);
  if (!store) return fail(Errc::invalid, "the table was dropped or truncated during the read");
  ++counts_.reads;
  std::unique_ptr<EngineRead> read(new EngineRead(*this, last_));
  pins_.push_back(last_);
  if (!range.values.empty() && !range.reversed) {
    if ((read->stream_ = find_by_values(*read, *store, range))) return read;
  }
  const bool keeps_rows = range.one_partition && store->rows->on();
  // The row cache keeps what is hidden too: a column may be added again.
  const auto hide = [&] {
    if (store->hidden) [[unlikely]]
      read->stream_ = without_hidden(std::move(read->stream_), store->hidden);
  };
  if (keeps_rows && (read->stream_ = store->rows->find(range))) {
    hide();
    return read;
  }
  sources_.clear();
  if (auto stream = store->active->stream(range, last_)) {
    read->active_ = store->active;
    sources_.push_back(std::move(stream));
  }
  for (const auto& memtable : store->frozen) {
    auto stream = memtable->stream(range, last_);
    if (!stream) continue;
    read->frozen_.push_back(memtable);
    sources_.push_back(std::move(stream));
  }
  const size_t memtables = sources_.size();
  read->files_ = store->files;
  const uint32_t in_range = range.one_partition ? find_in_files(store->by_token.near(range.first_prefix), range)
                                                : scan_files(*store->files, range);
  if (range.counts != nullptr) [[unlikely]] {
    range.counts->memtables += static_cast<uint32_t>(memtables);
    range.counts->sstables += in_range;
    range.counts->out_of_range += static_cast<uint32_t>(store->files->size()) - in_range;
  }
  if (in_range > 1 && store->read_credits.add(in_range, sources_.size() - memtables)) want_plan_for_reads(*store);
  read->stream_ = merge_all(sources_, range.reversed);
  if (keeps_rows) read->stream_ = store->rows->keep_from(std::move(read->stream_), range);
  hide();
  return read;
}

// Adds a stream to sources_ for each file that may hold the partition. Returns how many files their statistics do not
// rule out.
uint32_t Engine::find_in_files(const Files& files, const ReadRange& range) {
  const uint64_t hash = hash64(range.first_prefix);
  const size_t ahead_bytes = ahead_bytes_of(files.size());
  uint32_t in_range = 0;
  looks_.clear();
  for (const auto& file : files) {
    looks_.push_back(file->look(range, hash));
    in_range += looks_.back().answer == FilterLook::Answer::no ? 0 : 1;
  }
  for (size_t i = 0; i < files.size(); ++i)
    if (auto stream = files[i]->find(range, looks_[i], ahead_bytes)) sources_.push_back(std::move(stream));
  return in_range;
}

uint32_t Engine::scan_files(const Files& files, const ReadRange& range) {
  uint32_t in_range = 0;
  const size_t ahead_bytes = ahead_bytes_of(files.size());
  for (const auto& file : files) {
    if (!overlaps(file->statistics(), range)) continue;
    ++in_range;
    auto stream = file->stream(range, ahead_bytes);
    const bool mine = file->shard_count() == shard_count_;
    sources_.push_back(mine ? std::move(stream) : std::make_unique<OnlyMine>(std::move(stream), shard_, shard_count_));
  }
  return in_range;
}

// Reserves memory by the number of files that the read may touch. A scan holds, of each file, what was read ahead, a
// data block and a block of each index level. A read of one partition holds little more than a stream of each: filters
// rule most files out.
Task<Result<std::unique_ptr<EngineRead>>> Engine::read_in_turn(TableId table, const ReadRange& range,
                                                               const RequestContext& context) {
  must_be_home();
  constexpr size_t kScanFileBytes = 16u << 10, kPartitionFileBytes = 2u << 10, kPartitionBytes = 64u << 10;
  const StoreRef store = find(table);
  size_t files = 0;
  if (store) files = range.one_partition ? store->by_token.near(range.first_prefix).size() : store->files->size();
  const size_t row_bytes = store ? store->row_bytes : 0;
  size_t bytes = range.one_partition ? kPartitionBytes + files * kPartitionFileBytes
                                     : files * (kScanFileBytes + ahead_bytes_of(files));
  // A large row is held up to three times: as it was read, unpacked, and merged. The sum is capped so that a read that
  // is alone always goes.
  // A scan counts with the largest block of each file; a read of one partition waits only if it meets one (large_blocks.h).
  size_t rows_bytes = range.one_partition ? 3 * row_bytes : 0;
  for (size_t i = 0; i < files && !range.one_partition; ++i)
    rows_bytes += 2 * std::max(row_bytes, static_cast<size_t>((*store->files)[i]->statistics().largest_block_bytes));
  bytes = std::max(bytes, std::min(bytes + rows_bytes, options_.read_bytes / 2));
  ReadTurns& turns = range.one_partition ? partition_turns_ : scan_turns_;
  if (!turns.try_begin(bytes)) CO_TRY_STATUS(co_await turns.begin(bytes, files, context));
  auto begun = read(table, range);
  if (!begun) {
    turns.end(bytes);
    co_return fail(std::move(begun.error()));
  }
  (*begun)->turns_ = &turns;
  (*begun)->turn_bytes_ = bytes;
  co_return *std::move(begun);
}

EngineRead::~EngineRead() {
  stream_.reset();
  if (turns_ != nullptr) turns_->end(turn_bytes_);
  engine_.unpin(at_);
}

void Engine::unpin(Sequence at) {
  must_be_home();
  const auto it = std::find(pins_.begin(), pins_.end(), at);
  MUST(it != pins_.end());
  *it = pins_.back();
  pins_.pop_back();
}

Sequence Engine::newest_pin() const {
  return pins_.empty() ? Sequence{0} : *std::max_element(pins_.begin(), pins_.end());
}

// --- counts ---------------------------------------------------------------------------------------------------------

size_t Engine::memtable_bytes() const { return active_bytes_ + frozen_bytes_; }

size_t Engine::sstables(const TableId& table) const {
  const StoreRef store = find(table);
  return store ? store->files->size() : 0;
}

uint64_t Engine::foreign_files() const {
  uint64_t count = 0;
  for (const auto& [id, store] : tables_)
    for (const auto& file : *store->files) count += file->shard_count() != shard_count_ ? 1 : 0;
  return count;
}

EngineCounts Engine::counts() const {
  EngineCounts counts = counts_;
  counts.memtable_bytes = memtable_bytes();
  counts.cache = cache_.counts();
  const Timestamp soon{env_.clock.wall().raw + 60'000'000};
  for (const auto& [id, store] : tables_) {
    counts.row_cache_hits += store->rows->hits();
    counts.row_cache_misses += store->rows->misses();
    counts.pending_flushes += store->frozen.size();
    if (store->flush_error && !store->frozen.empty())  // what could not be flushed may have been truncated since
      counts.flush_error = store->flush_error->detail;
    counts.pending_compactions += (store->compaction_wanted ? 1 : 0) + store->looked_at + store->wanted_alone;
    counts.compactions_held += store->compaction_held ? 1 : 0;
    counts.damaged_sstables += store->damaged_files().size();
    counts.lost_sstables += store->lost.size();
    counts.future_sstables += store->active->max_timestamp() > soon ? 1 : 0;
    for (const auto& memtable : store->frozen) counts.future_sstables += memtable->max_timestamp() > soon ? 1 : 0;
    for (const auto& file : *store->files)  // nobody knows the timestamps of one that cannot be opened
      if (!store->damaged.contains(file->id()))
        counts.future_sstables += file->statistics().max_timestamp > soon ? 1 : 0;
  }
  counts.reads_refused = scan_turns_.refused() + partition_turns_.refused();
  counts.left_batches = left_batches_.size();
  return counts;
}

std::map<TableId, std::set<FileId>> Engine::damaged_files() const {
  must_be_home();
  std::map<TableId, std::set<FileId>> all;
  for (const auto& [id, store] : tables_)
    if (std::set<FileId> files = store->damaged_files(); !files.empty()) all[id] = std::move(files);
  return all;
}

std::map<TableId, TableCounts> Engine::table_counts() const {
  std::map<TableId, TableCounts> all;
  for (const auto& [id, store] : tables_) {
    TableCounts& counts = all[id] = store->counts;
    counts.memtable_bytes = store->memtable_bytes();
    counts.memtable_partitions = store->active->partitions();
    counts.sstables = store->files->size();
    counts.damaged_sstables = store->damaged_files().size();
    for (const auto& file : *store->files) {
      counts.sstable_bytes += file->statistics().file_bytes;
      counts.sstable_partitions += file->statistics().partitions;
      counts.largest_sstable_bytes = std::max(counts.largest_sstable_bytes, file->statistics().file_bytes);
      counts.rows += file->statistics().rows;
      counts.tombstones += file->statistics().tombstones;
    }
  }
  return all;
}

}  // namespace ringlet
