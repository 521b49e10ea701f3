// Chooses the files that a full disk makes worth rewriting, and their witnesses.
#include "core/storage/compaction/space_reclaimer.h"

#include <algorithm>

#include "core/data/data_set.h"
#include "core/env/run_on.h"
#include "core/storage/compaction/plan_inputs.h"
#include "core/storage/metadata/disk_plan.h"
#include "core/storage/retention/slice_inputs.h"

namespace ringlet {
namespace {

constexpr Duration kBetweenPasses = seconds(1);
constexpr Duration kBeforeDoubtfulFlush = seconds(5);
constexpr int64_t kRestAfterUselessPass = 4;  // times as long as the pass took
constexpr size_t kFrozenMemtablesMax = 16;    // of one table, while its flushes fail
constexpr uint64_t kGarbageShareLeast = 32;   // a rewrite must free this part of a file
constexpr uint64_t kFreeShareEnough = 4;      // a pass ends early once this part of the disk is free
constexpr int64_t kSecondsPerHour = 3600;

// How much of the file's expiry times lie at or before `time`: 0 is none, 1 to 8 are eighths, and 9 is all.
int eighths_passed(const SstableStatistics& file, Seconds time) {
  if (time < file.min_expiry) return 0;
  if (time >= file.max_expiry) return 9;
  const auto first = static_cast<double>(file.min_expiry.raw);
  const double share = (static_cast<double>(time.raw) - first) / (static_cast<double>(file.max_expiry.raw) - first);
  return 1 + std::min(7, static_cast<int>(8 * share));
}

// Whether `witness` may delete or overwrite anything in `file`.
bool may_shadow(const SstableStatistics& witness, const SstableStatistics& file) {
  if (witness.max_timestamp < file.min_timestamp) return false;
  if (witness.last_prefix < file.first_prefix || file.last_prefix < witness.first_prefix) return false;
  if (witness.partition_deletions > 0 || (witness.static_rows > 0 && file.static_rows > 0)) return true;
  return witness.first_position <= file.last_position && file.first_position <= witness.last_position;
}

// A cut frees more, and a rewrite may drop the cells that keep a row through it. Only a cut that fails is not waited for.
bool waits_for_cut(const TableStore& store) { return is_cutting(store) && !store.retention.is_failing; }

bool may_be_rewritten(const TableStore& store) {
  const auto options = parse_compaction_options(store.table->options.compaction);
  return options && options->enabled && !is_change_log(store.table->id) && !is_data_set(store.table->id);
}

}  // namespace

SpaceReclaimer::Circumstances SpaceReclaimer::circumstances_of(const TableStore& store, const SstableStatistics& file,
                                                               const PlanContext& context) {
  Circumstances now{.freezes = store.flush.freezes, .dropped_columns = store.table->dropped.size()};
  now.expired_eighths = eighths_passed(file, context.now);
  if (now.expired_eighths == 0) return now;
  now.purgeable_eighths = file.last_made < context.gc_before ? 10 : eighths_passed(file, context.gc_before);
  // Eighths are coarse if a few cells expire much later than the others.
  if (now.expired_eighths < 9) now.hour = context.now.raw / kSecondsPerHour;
  return now;
}

Task<void> SpaceReclaimer::run() {
  const Clock& clock = shard_.env.clock;
  Instant full_since = kNever;
  while (!shard_.stopping) {
    if (!shard_.is_disk_full()) {
      full_since = kNever;
      shard_.tombstones.renew();
      co_await shard_.disk_full.wait();
      continue;
    }
    full_since = std::min(full_since, clock.now());
    // The log is released only once every shard has flushed. If they do not all fit, a flush only takes space that might have let writes
    // resume, so it waits for space that is just being freed.
    const uint64_t free_bytes = (co_await shard_.measure_disk()).free_bytes;
    const bool all_fit = uint64_t{shard_.memtable_bytes()} * shard_.shard_count <= free_bytes;
    if (!shard_.stopping && (all_fit || clock.now() - full_since >= kBeforeDoubtfulFlush)) co_await flush_all();
    if (shard_.stopping) break;
    uint64_t flushes = shard_.counts.flushes;
    std::ignore = co_await shard_.log->look_after_files();  // on a full disk this unlinks the released segments
    const Instant began = clock.now();
    const bool freed = shard_.options.compaction && co_await rewrite_files();
    const Duration rest{freed ? 0 : (clock.now() - began).nanos * kRestAfterUselessPass};
    const Instant next_pass = clock.now() + std::max(kBetweenPasses, rest);
    while (!shard_.stopping && clock.now() < next_pass) {
      if (flushes == shard_.counts.flushes) {
        co_await shard_.disk_full.wait_until(next_pass);
        continue;
      }
      // A retried flush has taken free space and released as much of the log, so writes need not wait for the next pass.
      flushes = shard_.counts.flushes;
      std::ignore = co_await shard_.log->look_after_files();
      co_await shard_.local.look_for_space(shard_.env);
    }
  }
}

// A flush that fails leaves its memtable frozen, where it still serves as a witness.
Task<void> SpaceReclaimer::flush_all() {
  std::vector<StoreRef> stores;
  for (const auto& [id, store] : shard_.tables) {
    if (store->frozen.size() < kFrozenMemtablesMax) flusher_.freeze(*store);
    stores.push_back(store);
  }
  for (const StoreRef& store : stores) (void)co_await flusher_.wait_until_flushed(store);
}

Task<bool> SpaceReclaimer::rewrite_files() {
  bool freed = false;
  const uint64_t workspace = workspace_bytes((co_await shard_.measure_disk()).free_bytes);
  for (const Candidate& candidate : find_candidates(workspace)) {
    const DiskSpace space = co_await shard_.measure_disk();
    if (shard_.stopping || (!shard_.is_disk_full() && space.free_bytes > space.total_bytes / kFreeShareEnough)) break;
    if (candidate.store->dropped || waits_for_cut(*candidate.store)) continue;
    // The exclusive lock keeps the witnesses as they are. A file that fails is tried again in the next pass.
    const auto work = [&](TableLock& lock) { return rewrite(lock.store(), candidate.file, freed); };
    (void)co_await compactor_.run_exclusively(candidate.store->table->id, work);
  }
  co_return freed;
}

// Also forgets the verdicts that do not hold any more.
std::vector<SpaceReclaimer::Candidate> SpaceReclaimer::find_candidates(uint64_t workspace) {
  std::vector<Candidate> candidates;
  std::map<FileId, Verdict> standing;
  for (const auto& [table, store] : shard_.tables) {
    if (store->files->empty() || !may_be_rewritten(*store)) continue;
    const PlanContext context = plan_context(shard_, *store);
    for (const auto& file : *store->files) {
      if (shard_.is_foreign(*file) || store->damaged.contains(file->id())) continue;
      const auto known = verdicts_.find(file->id());
      if (known != verdicts_.end() && known->second.needs_bytes > workspace &&
          known->second.when == circumstances_of(*store, file->statistics(), context))
        standing.insert(*known);
      else
        candidates.push_back({store, file->id(), file->statistics().file_bytes});
    }
  }
  verdicts_ = std::move(standing);
  std::ranges::sort(candidates, {}, [](const Candidate& one) { return std::pair(one.bytes, one.file); });
  return candidates;
}

Task<bool> SpaceReclaimer::has_other_links(FileStore::File file) {
  const auto count = [&] { return file->file() == nullptr ? 1 : file->file()->links_now().value_or(1); };
  co_return co_await run_on(shard_.env.background, count) > 1;
}

Task<Shadows> SpaceReclaimer::find_shadows(StoreRef store, const SstableReader& file, size_t files_max) {
  Shadows shadows;
  // A memtable may only replace data on disk if its writes survive a power cut.
  if (store->table->durable_writes && !store->frozen.empty()) {
    shadows.memtables.assign(store->frozen.begin(), store->frozen.end());
    if (!co_await shard_.log->sync()) shadows.memtables.clear();
  }
  TableStore::Files witnesses = *store->files;
  std::erase_if(witnesses, [&](const auto& other) {
    return other->id() == file.id() || shard_.is_foreign(*other) || store->damaged.contains(other->id()) ||
           !may_shadow(other->statistics(), file.statistics());
  });
  // Memory limits how many files are read together. Those with tombstones go first, and then the newest.
  std::ranges::sort(witnesses, std::greater{}, [](const auto& one) {
    return std::tuple(one->statistics().tombstones > 0, one->statistics().max_timestamp, one->id());
  });
  witnesses.resize(std::min(witnesses.size(), files_max));
  for (const auto& witness : witnesses) shadows.files.push_back(witness->id());
  co_return shadows;
}

Task<Status> SpaceReclaimer::rewrite(StoreRef store, FileId id, bool& freed) {
  const auto found = std::ranges::find(*store->files, id, [](const auto& one) { return one->id(); });
  if (found == store->files->end() || waits_for_cut(*store)) co_return Status{};
  FileStore::File file = *found;
  if (co_await has_other_links(file)) co_return Status{};
  CO_TRY(const CompactionOptions options, parse_compaction_options(store->table->options.compaction));
  const SstableStatistics statistics = file->statistics();
  const PlanContext context = plan_context(shard_, *store);
  Verdict verdict{circumstances_of(*store, statistics, context)};
  Shadows shadows = co_await find_shadows(store, *file, context.merge_files_max);
  file.reset();  // an open file keeps its space after it is unlinked
  shadows.rule.is_counter = store->table->is_counter;
  // Replicas compare expired cells until gc_grace_seconds have passed, and read repair would write the values back.
  const bool has_replicas = shard_.repaired && shard_.repaired->contains(store->table->id);
  // Release 0.1.0 would show a stripped cell as an empty value after its clock went back.
  const bool may_store_stripped = shard_.options.format() >= kColumnBlocksFormat;
  if (!has_replicas && may_store_stripped) shadows.rule.strip_expired_at = context.now;
  if (shadows.files.empty() && shadows.memtables.empty() && verdict.when.expired_eighths == 0 &&
      store->table->dropped.empty()) {
    verdicts_[id] = verdict;
    co_return Status{};
  }

  const CompactionJob job = plan_rewrite(plan_file(id, statistics), options, context);
  JobOptions how;
  how.kind = "garbage collection";
  how.waited_for = true;
  how.shadows = &shadows;
  double kept_share = 1;
  how.only_measure = &kept_share;
  CO_TRY_STATUS(co_await compactor_.run(store, job, context, how));
  const auto kept_bytes = static_cast<uint64_t>(kept_share * static_cast<double>(statistics.file_bytes));
  if (kept_bytes + statistics.file_bytes / kGarbageShareLeast >= statistics.file_bytes) {
    verdicts_[id] = verdict;
    co_return Status{};
  }

  const uint64_t workspace = workspace_bytes((co_await shard_.measure_disk()).free_bytes);
  how.only_measure = nullptr;
  uint64_t written = 0;
  how.bytes_written = &written;
  Status done = fail(shard_.local.reserve().refusal());
  if (kept_bytes <= workspace) done = co_await compactor_.run(store, job, context, how);
  if (!done && done.error().code == Errc::no_space) {
    verdict.needs_bytes = std::max(kept_bytes, kept_bytes <= workspace ? workspace + workspace / 8 + 1 : 0);
    verdicts_[id] = verdict;
  }
  if (done && written < statistics.file_bytes) {
    freed = true;
    shard_.tombstones.renew();
  }
  co_return done;
}

}  // namespace ringlet
