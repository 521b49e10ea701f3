// The small operations on a shard's shared state that several parts of the engine need.
#include "core/storage/shard_store.h"

#include "core/base/error_payload.h"
#include "core/env/run_on.h"
#include "core/storage/engine.h"
#include "core/storage/gap.h"
#include "core/storage/metadata/disk_plan.h"

namespace ringlet {

constexpr Duration kSpaceCheckInterval = seconds(1);

ShardStore::ShardStore(Env& environment, ShardId shard, uint16_t shards, LocalStore& local_store,
                       EngineOptions engine_options)
    : env(environment),
      id(shard),
      shard_count(shards),
      local(local_store),
      options(std::move(engine_options)),
      budget(options.budget ? options.budget : std::make_shared<CompactionBudget>()),
      cache(options.cache_bytes) {}

StoreRef ShardStore::next_due(bool (*is_due)(const TableStore&), TableId& last) const {
  auto at = tables.upper_bound(last);
  for (size_t left = tables.size(); left > 0; --left, ++at) {
    if (at == tables.end()) at = tables.begin();
    if (!is_due(*at->second)) continue;
    last = at->first;
    return at->second;
  }
  return nullptr;
}

void ShardStore::fit_cache() {
  constexpr size_t kTableBytes = 4096, kFileBytes = 1536, kStepBytes = 1u << 20, kShareKept = 4;
  size_t taken = tables.size() * kTableBytes;
  for (const auto& [table, store] : tables) taken += store->files->size() * kFileBytes;
  taken = std::min(taken / kStepBytes * kStepBytes, options.cache_bytes - options.cache_bytes / kShareKept);
  const size_t bytes = std::min(cache_bytes_max, options.cache_bytes - taken);
  if (bytes != cache.counts().capacity_bytes) cache.resize(bytes);
}

Task<DiskSpace> ShardStore::measure_disk() {
  const auto measure = [this] { return env.disk.space(); };
  const Result<DiskSpace> space = co_await run_on(env.background, measure);
  co_return space && space->total_bytes > 0 ? *space : DiskSpace{UINT64_MAX, UINT64_MAX};
}

Task<void> ShardStore::look_for_space() {
  if (!is_disk_full() || (next_space_check > env.clock.now() && !tombstones.wants_measurement())) co_return;
  tombstones.begin_measurement();
  next_space_check = env.clock.now() + kSpaceCheckInterval;
  co_await local.look_for_space(env);
  const uint64_t workspace = std::min(uint64_t{options.memtable_bytes} * shard_count, kReserveBytesMost) / 2;
  const uint64_t free_bytes = (co_await measure_disk()).free_bytes;
  const uint64_t unflushed_bytes = uint64_t{memtable_bytes()} * shard_count;  // the other shards have about as much
  tombstones.set_space_short(free_bytes < workspace + unflushed_bytes);
}

void ShardStore::request_compaction(TableStore& store) {
  store.compaction.wanted = store.compaction.small_wanted = true;
  compaction_wanted.notify_all();
}

void ShardStore::mark_damaged(TableStore& store, FileId file, const Error& error) {
  if (!store.damaged.insert(file).second) return;
  const char* advice = error.payload.get<Advice>() != nullptr ? "" : ": `ringlet scrub` recovers its readable rows";
  env.log.error("storage", error.detail + "; compactions of " + store.name() + " skip the file" + advice);
}

// The file counts as damaged until the commit removes it, so that nobody fills the gap before the rows are gone.
Task<Status> ShardStore::announce_loss(StoreRef store, FileId file, const SalvageReport& salvage) {
  if (!options.before_loss) co_return Status{};
  store->damaged.insert(file);
  const auto reader = std::ranges::find(*store->files, file, [](const auto& each) { return each->id(); });
  const Gap gap = gap_of(file, salvage, reader == store->files->end() ? nullptr : &(*reader)->statistics());
  co_return co_await options.before_loss(store->table->id, gap);
}

// One write takes at most three quarters of the row size limit, so smaller rows than a quarter need no check.
void ShardStore::note_large_rows(const TableStore& store) {
  if (store.row_bytes_at_most() > options.row_bytes_max / 4)
    with_large_rows.insert(store.table->id);
  else
    with_large_rows.erase(store.table->id);
  std::erase_if(with_large_rows, [this](const TableId& table) { return !tables.contains(table); });
  uint64_t bits = 0;
  for (const TableId& table : with_large_rows) bits |= large_rows_bit(table);
  large_rows_bits.store(bits, std::memory_order_relaxed);
}

Task<void> ShardStore::wait_until_open(StoreRef store) {
  while (store->lock.is_closed() && !store->dropped && !stopping) co_await flush_done.wait();
}

}  // namespace ringlet
