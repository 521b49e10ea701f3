// Both loops sleep on ShardStore::job_ended, because every change of a table's files ends a job.
#include "core/storage/retention/cutter.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/storage/compaction/compactor.h"
#include "core/storage/flusher.h"
#include "core/storage/many_tables.h"
#include "core/storage/metadata/disk_plan.h"
#include "core/storage/retention/cut_run.h"
#include "core/storage/retention/duplicates.h"
#include "core/storage/retention/slice_inputs.h"

namespace ringlet {
namespace {

CompactionPause::Options pause_of_cut(const ShardStore& shard, const TableStore& store) {
  return {.budget = shard.budget.get(),
          .cancelled = &store.lock.cancelled(),
          .small = true,
          .large_rows = shard.options.large_rows,
          .largest_row_bytes = store.largest_row_bytes()};
}

constexpr Duration kCutRetryAfter = seconds(10);
constexpr uint64_t kCutOutputBytesMax = 256u << 20;
constexpr uint64_t kCutOutputsMax = 64;
constexpr size_t kSplitsMax = 8;                   // beyond that, the newest two become one
constexpr size_t kSampledFilesMax = 256;           // in one call; the rest count by their statistics
constexpr double kDuplicateShareLeast = 1.0 / 32;  // that is worth a rewrite
constexpr CutRule kDuplicatesOnly{.removes_duplicates = true};

bool has_partition_level_data(const SstableStatistics& s) {
  return s.static_rows + s.partition_deletions + s.markers > 0;
}

// Whether `other` may have a row that keeps something of `input`.
bool may_witness(const SstableStatistics& other, const SstableStatistics& input) {
  if (other.last_prefix < input.first_prefix || input.last_prefix < other.first_prefix) return false;
  return has_partition_level_data(input) ||
         (other.first_position <= input.last_position && input.first_position <= other.last_position);
}

const SstableReader& file_of(const TableStore& store, FileId id) {
  const auto found = std::ranges::find(*store.files, id, [](const auto& file) { return file->id(); });
  MUST(found != store.files->end());
  return **found;
}
const SstableStatistics& statistics_of(const TableStore& store, FileId id) { return file_of(store, id).statistics(); }

// Nothing of such a file can be read, and all of it is past the horizon.
std::vector<FileId> damaged_below_horizon(const TableStore& store) {
  std::vector<FileId> ids;
  for (const auto& file : *store.files)
    if (store.damaged.contains(file->id()) && file->statistics().max_timestamp < store.retention.horizon)
      ids.push_back(file->id());
  return ids;
}

// Call it whenever cut_horizon() has changed.
void mark_files_to_cut(TableStore& store) {
  for (const auto& file : *store.files) {
    RetainedFile& state = store.retention.files.at(file->id());
    state.needs_cut = file->statistics().min_timestamp < store.retention.cut_horizon();
    state.needs_workspace = 0;
  }
}

bool is_oldest_split_cut(const TableStore& store) {
  const TableRetention& retention = store.retention;
  for (const auto& memtable : store.frozen)
    if (memtable->min_timestamp() < retention.cut_horizon() && !retention.is_later(retention.written_under(*memtable)))
      return false;
  for (const auto& [id, file] : retention.files)
    if (file.needs_cut && !retention.is_later(file.written_under) && !store.damaged.contains(id)) return false;
  return true;
}

}  // namespace

// --- what the node asks -------------------------------------------------------------------------------------------------

void Cutter::configure(TableStore& store) {
  TableRetention& retention = store.retention;
  retention.limits = retention_limits(store.table->options);
  const uint64_t slice_bytes = slice_bounds(retention.limits, shard_.shard_count).bytes;
  retention.memtable_bytes_max = static_cast<size_t>(std::min<uint64_t>(slice_bytes, SIZE_MAX));
  if (retention.limits.max_bytes == 0) {
    retention.eviction.reset();
    retention.room_bytes = INT64_MAX;
  }
  flusher_.keep_to_slice(store);
}

void Cutter::set_horizon(const TableId& table, Timestamp horizon, bool is_synced) {
  shard_.must_be_home();
  const StoreRef store = shard_.find(table);
  if (!store || horizon < store->retention.horizon) return;
  TableRetention& retention = store->retention;
  if (horizon == retention.horizon) {
    if (is_synced && !std::exchange(retention.is_synced, true)) shard_.job_ended.notify_all();
    return;
  }
  const Timestamp before = std::exchange(retention.horizon, horizon);
  retention.is_synced = is_synced;
  bool has_older = store->active->min_timestamp() < horizon;
  for (const auto& memtable : store->frozen) has_older |= memtable->min_timestamp() < horizon;
  for (const auto& file : *store->files) has_older |= file->statistics().min_timestamp < horizon;
  if (!has_older && !retention.is_split()) return;
  flusher_.freeze(*store);
  if (!store->frozen.empty()) flusher_.request(*store);
  std::erase_if(retention.earlier_memtables, [](const auto& one) { return one.first.expired(); });
  for (const auto& memtable : store->frozen)
    if (retention.written_under(*memtable) == horizon) retention.earlier_memtables.emplace_back(memtable, before);
  if (retention.splits.size() == kSplitsMax) retention.splits.pop_back();
  retention.splits.push_back(horizon);
  if (retention.splits.size() == 1) mark_files_to_cut(*store);
  retention.retry_at = {};
  store->rows->clear();
  throttle_.files_changed(*store, FileChange::imported);
  shard_.job_ended.notify_all();
}

Task<Status> Cutter::remove_hidden(TableId table) {
  shard_.must_be_home();
  const StoreRef store = shard_.find(table);
  if (!store) co_return Status{};
  CO_TRY_STATUS(co_await flusher_.flush(table));
  CO_TRY_STATUS(co_await finish_cuts(store));
  // An earlier cut has kept old cells for the sake of newer ones, which may have been purged since.
  mark_files_to_cut(*store);
  shard_.job_ended.notify_all();
  co_return co_await finish_cuts(store);
}

Task<Status> Cutter::finish_cuts(StoreRef store) {
  while (is_cutting(*store) && !store->dropped) {
    if (waits_ended_ || shard_.stopping) co_return fail(Errc::cancelled, "the node is shutting down");
    if (store->retention.is_failing || !store->retention.is_synced)
      co_return fail(Errc::io, "the rows below it cannot be removed. Check the disk and its free space");
    co_await shard_.job_ended.wait();
  }
  if (!store->damaged_files().empty())
    co_return fail(Errc::corrupt, "the table has a corrupt file. Run `ringlet scrub`");
  co_return Status{};
}

void Cutter::lower_horizon(const TableId& table, Timestamp horizon) {
  shard_.must_be_home();
  const StoreRef store = shard_.find(table);
  if (!store || store->dropped || store->retention.horizon <= horizon) return;
  TableRetention& retention = store->retention;
  MUST(!retention.is_split());
  retention.horizon = horizon;
  retention.eviction.reset();  // it was planned for timestamps above the old horizon
  for (auto& [id, file] : retention.files) file.written_under = std::min(file.written_under, horizon);
  mark_files_to_cut(*store);
  store->rows->clear();
  shard_.job_ended.notify_all();
}

bool Cutter::has_feed(const TableId& table) const {
  const StoreRef store = shard_.find(table);
  return store && store->feed != nullptr;
}

void Cutter::evict(const TableId& table, const Eviction& eviction) {
  shard_.must_be_home();
  const StoreRef store = shard_.find(table);
  if (!store || eviction.bytes == 0) return;
  store->retention.eviction = eviction;
  for (const auto& file : *store->files)  // a later timestamp finds new rows in what earlier evictions have left
    if (eviction.bytes == UINT64_MAX && file->statistics().min_timestamp < eviction.keep_from)
      store->retention.files.at(file->id()).was_evicted = false;
  flusher_.freeze(*store);  // only frozen memtables can be witnesses
  if (!store->frozen.empty()) flusher_.request(*store);
  shard_.job_ended.notify_all();
}

void Cutter::remove_duplicates(const TableId& table) {
  shard_.must_be_home();
  const StoreRef store = shard_.find(table);
  if (store && !std::exchange(store->retention.wants_comparison, true)) shard_.job_ended.notify_all();
}

void Cutter::grant_room(const TableId& table, std::optional<int64_t> bytes) {
  shard_.must_be_home();
  const StoreRef store = shard_.find(table);
  if (!store) return;
  TableRetention& retention = store->retention;
  retention.room_bytes = bytes.value_or(INT64_MAX);
  if (retention.room_bytes <= 0 || !retention.holds_flushes()) return;
  retention.flushes_held_until = kNever;
  shard_.flush_wanted.notify_all();
}

RetainedUsage Cutter::usage(const TableId& table) const {
  shard_.must_be_home();
  const StoreRef store = shard_.find(table);
  if (!store) return {};
  const bool has_work = is_cutting(*store), is_failing = store->retention.is_failing;
  RetainedUsage usage{.is_cutting = has_work && !is_failing, .is_stuck = has_work && is_failing};
  for (const SliceFile& file : slice_files(shard_, *store, Timestamp{INT64_MAX})) {
    usage.bytes += file.bytes;
    // Comparisons wait for cuts. While those fail, the files must count, or a smaller limit could not free the disk.
    const bool is_unknown = !usage.is_stuck && !originals_of(*store, file_of(*store, file.id)).empty();
    const double share = is_unknown ? 1 : store->retention.files.at(file.id).duplicate_share;
    usage.duplicate_bytes += static_cast<uint64_t>(share * static_cast<double>(file.bytes));
  }
  for (const auto& file : *store->files) {
    usage.bytes_on_disk += file->statistics().file_bytes;
    usage.is_cutting |= shard_.is_foreign(*file);  // it cannot be cut until it has been split
  }
  for (const auto& index : store->index_files.open) usage.bytes_on_disk += index->file->statistics().file_bytes;
  usage.bytes_on_disk += store->series.bytes();
  return usage;
}

Task<AgeSamples> Cutter::ages(TableId table, Timestamp now, std::optional<Timestamp> exact_through) {
  shard_.must_be_home();
  const StoreRef store = shard_.find(table);
  if (!store) co_return AgeSamples{};
  for (size_t sampled = 0;; ++sampled) {
    SliceContext context = slice_context(shard_, *store);
    context.now = now;
    const SliceFiles files = slice_files(shard_, *store, now);
    const bool may_read = sampled < kSampledFilesMax && !store->dropped && !shard_.stopping;
    AgeSamples all;
    const SliceFile* unknown = nullptr;
    for (size_t i = 0; i < files.size() && unknown == nullptr; ++i) {
      const SliceFile& file = files[i];
      const AgeSamples& known = store->retention.files.at(file.id).ages;
      const double with_indexes =
          static_cast<double>(file.bytes) / static_cast<double>(statistics_of(*store, file.id).file_bytes + 1);
      for (const AgeSample& sample : known)
        all.push_back({sample.at, static_cast<uint64_t>(static_cast<double>(sample.bytes) * with_indexes)});
      if (!known.empty() || store->damaged.contains(file.id)) continue;
      const bool is_unclear = exact_through
                                  ? file.oldest != file.newest && (file.oldest <= *exact_through || file.newest > now)
                                  : !has_one_age(files, i, context);
      if (may_read && is_unclear)
        unknown = &file;
      else
        all.push_back({file.newest, file.bytes});
    }
    if (unknown == nullptr) {
      // The samples of thousands of files would take megabytes, and the cut that follows replaces most of those files.
      if (context.bounds.small_files != SIZE_MAX)
        for (auto& [id, state] : store->retention.files) state.ages = AgeSamples();
      co_return all;
    }
    const auto count = static_cast<size_t>(std::clamp<uint64_t>(unknown->bytes / context.bounds.bytes * 16, 32, 16384));
    const AgeSamples by_statistics{{unknown->newest, statistics_of(*store, unknown->id).file_bytes}};
    const CompactionPause::Options pause{.budget = shard_.budget.get(), .small = true};
    Executor& home = *Executor::current();
    co_await shard_.env.background.hop();
    auto read = co_await sample_ages(shard_.env.disk, shard_.env.clock, table, unknown->id, count, pause);
    co_await home.hop();
    if (const auto state = store->retention.files.find(unknown->id); state != store->retention.files.end())
      state->second.ages = read && !read->empty() ? *std::move(read) : by_statistics;
  }
}

uint64_t Cutter::files_fingerprint() const {
  uint64_t sum = 0;
  const auto mix = [&sum](uint64_t number) { sum = (sum ^ number) * 0x9E3779B97F4A7C15u + 1; };
  for (const auto& [id, store] : shard_.tables) {
    if (store->retention.limits.max_bytes == 0) continue;
    for (const auto& [file, state] : store->retention.files) mix(2 * file.raw + (state.is_compared ? 1 : 0));
    mix(store->series.bytes());
    mix(2 * store->index_files.open.size() + (is_cutting(*store) ? 1 : 0));
  }
  return sum;
}

Task<bool> Cutter::wait_for_change() {
  shard_.must_be_home();
  while (!waits_ended_ && !shard_.stopping) {
    const uint64_t now = files_fingerprint();
    if (std::exchange(reported_fingerprint_, now) != now) co_return true;
    co_await shard_.job_ended.wait();
  }
  co_return false;
}

void Cutter::end_waits() {
  shard_.must_be_home();
  waits_ended_ = true;
  for (const auto& [id, store] : shard_.tables) grant_room(id, std::nullopt);
  shard_.job_ended.notify_all();
}

// --- cutting ------------------------------------------------------------------------------------------------------------

Task<void> Cutter::run() {
  TableId last{};
  while (!shard_.stopping) {
    Instant wake_at = kNever;
    const Instant now = shard_.env.clock.now();
    StoreRef next;
    auto at = shard_.tables.upper_bound(last);
    for (size_t left = shard_.tables.size(); left > 0 && !next; --left, ++at) {
      if (at == shard_.tables.end()) at = shard_.tables.begin();
      const StoreRef& store = at->second;
      if (store->retention.horizon == kNoTimestamp && !store->retention.eviction && !store->retention.wants_comparison)
        continue;
      end_split_if_done(*store);
      if (store->retention.retry_at > now) {
        wake_at = std::min(wake_at, store->retention.retry_at);
      } else if (is_due(*store)) {
        next = store;
      } else if (store->retention.is_split() && store->retention.holds_flushes() && !store->lock.has_jobs()) {
        store->retention.flushes_held_until = kNever;  // the cut is waiting for those flushes
        shard_.flush_wanted.notify_all();
      }
    }
    if (!next) {
      co_await shard_.job_ended.wait_until(wake_at);
      co_await pause_before_scan(shard_);
      continue;
    }
    last = next->table->id;
    record_outcome(*next, co_await cut_next(next));
  }
}

void Cutter::end_split_if_done(TableStore& store) {
  TableRetention& retention = store.retention;
  if (!retention.is_split() || !is_oldest_split_cut(store)) return;
  do {
    retention.splits.erase(retention.splits.begin());
    if (retention.is_split()) mark_files_to_cut(store);
  } while (retention.is_split() && is_oldest_split_cut(store));
  if (!retention.is_split()) retention.earlier_memtables.clear();
  throttle_.files_changed(store, FileChange::imported);
  shard_.request_compaction(store);
  shard_.job_ended.notify_all();
}

bool Cutter::is_due(const TableStore& store) const {
  const TableRetention& retention = store.retention;
  if (!store.admits_jobs() || store.lock.has_jobs() || !retention.is_synced) return false;
  if (!store.damaged.empty() && !damaged_below_horizon(store).empty()) return true;
  if (!is_cutting(store)) return retention.wants_comparison;
  const SliceContext context = slice_context(shard_, store);
  return !plan_cut(slice_files(shard_, store, context.now), context).empty() ||
         (retention.eviction && !retention.is_split());
}

Task<Status> Cutter::cut_next(StoreRef store) {
  const uint64_t workspace = workspace_bytes((co_await shard_.measure_disk()).free_bytes);
  if (shard_.stopping || store->dropped || !is_due(*store)) co_return fail(Errc::cancelled, "the table has changed");
  if (std::vector<FileId> damaged = damaged_below_horizon(*store); !damaged.empty()) {
    const RunningJob job(jobs_, store, damaged);
    co_return co_await compactor_.commit(store, std::move(damaged), {});
  }
  if (!is_cutting(*store)) co_return co_await compare_next(store, workspace);
  TableRetention& retention = store->retention;
  SliceContext context = slice_context(shard_, *store);
  context.bounds.bytes = std::min(context.bounds.bytes, workspace / 2);
  if (retention.is_failing) context.files_max = 1;  // so that one file does not keep the others
  SliceFiles files = slice_files(shard_, *store, context.now);
  if (plan_cut(files, context).empty()) co_return co_await evict_next(store, workspace);
  for (SliceFile& file : files) file.is_idle &= retention.files.at(file.id).needs_workspace <= workspace;
  const std::vector<FileId> inputs = plan_cut(files, context);
  if (inputs.empty() && retention.splits.size() > 1) {
    // The newest horizon leaves the least to write, and freeing the disk comes before the order of the splits.
    retention.splits = {retention.horizon};
    mark_files_to_cut(*store);
    co_return fail(Errc::cancelled, "the horizon has risen");
  }
  if (inputs.empty()) co_return fail(no_room_for_cut());
  const CutRule rule{.kept = {.first = context.horizon}, .horizon = context.horizon};
  const Result<uint64_t> removed = co_await rewrite(store, inputs, rule, workspace);
  if (!removed) {
    // Without this, every retry would fill the free space again and wear the flash.
    const auto state = retention.files.find(inputs.front());
    if (removed.error().code == Errc::no_space && inputs.size() == 1 && state != retention.files.end() &&
        rule.horizon == retention.cut_horizon())
      state->second.needs_workspace = workspace + workspace / 8 + 1;
    co_return fail(removed.error());
  }
  store->counts.rows_cut += *removed;
  co_return Status{};
}

// The request is spent even if the eviction fails: the node measures again and makes a new one.
Task<Status> Cutter::evict_next(StoreRef store, uint64_t workspace) {
  MUST(store->retention.eviction.has_value());
  const Eviction eviction = store->retention.eviction.value_or(Eviction{});
  SliceContext context = slice_context(shard_, *store);
  context.now = std::min(context.now, eviction.keep_through);
  // A small table may be a single file, of which only its share of the keyspace's excess has to go.
  if (store->retention.limits.is_shared) context.bounds.bytes = std::min(context.bounds.bytes, eviction.bytes / 4);
  CutRule rule{.kept = {eviction.keep_from, eviction.keep_through}, .horizon = context.horizon};
  EvictionPlan plan = plan_eviction(slice_files(shard_, *store, context.now), rule.kept, eviction.bytes, context);
  // If earlier evictions had to keep everything that is left to evict, the limit comes before whole rows. One that takes all rows
  // below a timestamp never needs that, because the next one takes a later timestamp.
  const auto was_evicted = [&](FileId id) { return store->retention.files.at(id).was_evicted; };
  if (eviction.bytes != UINT64_MAX && std::ranges::all_of(plan.files, was_evicted)) rule.horizon = Timestamp{INT64_MAX};
  Result<uint64_t> removed = 0;
  if (!plan.files.empty()) {
    uint64_t rows = 0;
    for (const FileId id : plan.files) rows += statistics_of(*store, id).rows;
    if (plan.share < 1) rule.rows_removed_max = static_cast<uint64_t>(static_cast<double>(rows) * plan.share) + 1;
    removed = co_await rewrite(store, std::move(plan.files), rule, workspace);
  }
  if (!removed || !plan.is_partial) store->retention.eviction.reset();
  if (!removed) co_return fail(std::move(removed).error());
  store->counts.rows_evicted += *removed;
  co_return Status{};
}

// A file that cannot be compared counts in full. One that cannot be rewritten counts without its duplicates.
Task<Status> Cutter::compare_next(StoreRef store, uint64_t workspace) {
  auto& states = store->retention.files;
  auto next = states.begin();
  for (; next != states.end(); ++next) {
    const SstableReader& file = file_of(*store, next->first);
    if (shard_.is_foreign(file)) continue;
    if (!originals_of(*store, file).empty()) break;
    next->second.is_compared = true;
  }
  store->retention.wants_comparison = next != states.end();
  if (next == states.end()) co_return Status{};
  const FileId id = next->first;
  const uint64_t rows = statistics_of(*store, id).rows;
  Result<uint64_t> duplicates = co_await count_duplicates(store, id);
  if (shard_.stopping || store->dropped || !states.contains(id)) co_return Status{};
  const double share = static_cast<double>(std::min(duplicates.value_or(0), rows)) / static_cast<double>(rows);
  const bool is_worth_removing = share >= kDuplicateShareLeast;
  if (is_worth_removing) {
    if (is_cutting(*store) || !is_due(*store)) co_return Status{};  // it is counted again after the other work
    const std::vector<FileId> inputs(1, id);
    duplicates = co_await rewrite(store, inputs, kDuplicatesOnly, workspace);
  }
  if (!duplicates && duplicates.error().code == Errc::cancelled) co_return fail(duplicates.error());
  if (const auto state = states.find(id); state != states.end()) {
    state->second.is_compared = true;
    state->second.duplicate_share = share;
  }
  co_return Status{};
}

Task<Result<uint64_t>> Cutter::count_duplicates(StoreRef store, FileId file) {
  CutWork work{.table = store->table,
               .inputs = {file},
               .witness_files = originals_of(*store, file_of(*store, file)),
               .rule = kDuplicatesOnly,
               .only_counts = true};
  work.pause = pause_of_cut(shard_, *store);
  const RunningJob job(jobs_, store, work.inputs);
  Executor& home = *Executor::current();
  co_await shard_.env.background.hop();
  const auto counted = co_await run_cut(shard_.env.disk, shard_.env.clock, std::move(work));
  co_await home.hop();
  if (!counted) co_return fail(counted.error());
  co_return counted->rows_removed;
}

void Cutter::add_witnesses(const TableStore& store, CutWork& work,
                           std::vector<std::shared_ptr<const void>>& pinned) const {
  const TableRetention& retention = store.retention;
  const auto may_keep_rows = [&](Timestamp newest, Timestamp written_under) {
    return newest >= retention.cut_horizon() &&
           (!retention.is_later(written_under) || PLANTED(later_write_keeps_cut_row));
  };
  for (const auto& memtable : store.frozen) {
    if (!may_keep_rows(memtable->max_timestamp(), retention.written_under(*memtable))) continue;
    work.witness_memtables.push_back(memtable.get());
    pinned.push_back(memtable);
  }
  std::vector<const SstableStatistics*> inputs;
  for (const FileId id : work.inputs) inputs.push_back(&statistics_of(store, id));
  for (const auto& file : *store.files) {
    const FileId id = file->id();
    const SstableStatistics& s = file->statistics();
    if (!may_keep_rows(s.max_timestamp, retention.files.at(id).written_under) || store.damaged.contains(id)) continue;
    if (std::ranges::find(work.inputs, id) != work.inputs.end()) continue;
    if (std::ranges::any_of(inputs, [&](const SstableStatistics* input) { return may_witness(s, *input); }))
      work.witness_files.push_back(id);
  }
}

Task<Result<uint64_t>> Cutter::rewrite(StoreRef store, std::vector<FileId> inputs, CutRule rule, uint64_t workspace) {
  MUST(store->retention.is_synced);
  std::ranges::sort(inputs);
  RunningJob job(jobs_, store, inputs);
  job.show("retention");
  const TableId table = store->table->id;
  std::vector<FileId> damaged;
  std::vector<std::shared_ptr<const void>> pinned;
  CutWork work{.table = store->table, .inputs = inputs, .rule = rule, .output = files_.output_options(store->table)};
  if (rule.removes_duplicates)
    work.witness_files = originals_of(*store, file_of(*store, inputs.front()));
  else
    add_witnesses(*store, work, pinned);
  work.output.level = 1;
  work.output_bytes =
      std::min({slice_context(shard_, *store).bounds.bytes, shard_.options.file_bytes_max, kCutOutputBytesMax});
  work.workspace_bytes = workspace;
  work.pause = pause_of_cut(shard_, *store);
  work.progress = &job.progress;
  work.damaged = &damaged;
  uint64_t input_bytes = 0;
  for (const FileId id : inputs) input_bytes += statistics_of(*store, id).file_bytes;
  CO_TRY_STATUS(co_await files_.remove_uncommitted());
  for (uint64_t n = std::clamp<uint64_t>(input_bytes / work.output_bytes, 1, kCutOutputsMax); n > 0; --n) {
    CO_TRY(work.output_ids.emplace_back(), co_await files_.next_id());
  }

  Executor& home = *Executor::current();
  co_await shard_.env.background.hop();
  auto cut = co_await run_cut(shard_.env.disk, shard_.env.clock, std::move(work));
  Result<TableStore::Files> outputs;
  if (cut) outputs = files_.open_written(table, cut->outputs);
  co_await home.hop();
  if (!cut) {
    for (const FileId id : damaged) shard_.mark_damaged(*store, id, cut.error());
    co_return fail(std::move(cut).error());
  }
  shard_.budget->spend(static_cast<int64_t>(cut->bytes_written));
  shard_.counts.compaction_written_bytes += cut->bytes_written;
  store->counts.bytes_compacted += cut->bytes_written;
  if (!outputs) co_return fail(std::move(outputs).error());
  const bool is_eviction = rule.kept != KeptRange{.first = rule.horizon};
  const bool loses_rows = is_eviction && !rule.removes_duplicates;
  CO_TRY_STATUS(co_await compactor_.commit(store, inputs, *std::move(outputs), loses_rows));

  for (const FileId id : cut->outputs) {
    RetainedFile& state = store->retention.files.at(id);
    if (rule.horizon == store->retention.cut_horizon()) state.needs_cut = false;
    state.is_compared |= rule.removes_duplicates;
    state.was_evicted = is_eviction && cut->rows_removed < rule.rows_removed_max;
    // On a full disk the outputs would get no index files of their own, and would keep those of the inputs for good.
    if (shard_.is_disk_full()) store->index_files.by_data_file.erase(id);
  }
  store->rows->clear();
  job.record_success(cut->bytes_read, cut->bytes_written);
  co_return cut->rows_removed;
}

void Cutter::record_outcome(TableStore& store, const Status& done) {
  TableRetention& retention = store.retention;
  const bool has_failed = !done && done.error().code != Errc::cancelled;
  if (has_failed && !retention.is_failing)
    shard_.env.log.warning("retention", "cannot remove old rows from the files of " + store.name() + ": " +
                                            done.error().detail + ". They stay hidden, and the removal is retried");
  if (done || has_failed) retention.is_failing = has_failed;
  if (!done) retention.retry_at = shard_.env.clock.now() + (has_failed ? kCutRetryAfter : millis(100));
  end_split_if_done(store);
  shard_.request_compaction(store);
  shard_.job_ended.notify_all();
}

}  // namespace ringlet
