// Splits one file at a time: all shards hold their jobs on its table, the parts are written and committed in one edit
// of the manifest, and every shard swaps the file for its own part. On an error the file stays as it is, readable by
// all.
#include "core/node/startup/foreign_files.h"

#include "core/data/data_set.h"
#include "core/env/run_on.h"
#include "core/storage/compaction/split_run.h"
#include "core/storage/shard_store.h"
#include "core/storage/sstable/sstable_salvage.h"
#include "core/storage/sstable/stray_files.h"
#include "core/storage/table_removals.h"

namespace ringlet {

constexpr Duration kLookAgainAfter = seconds(1);  // a compaction of the same table was running

void ForeignFiles::stop() {
  stopping_ = true;
  stopped_.notify_all();
}

bool ForeignFiles::is_foreign(const ManifestFile& file) const {
  return file.shard_count != shards_.count() && !is_data_set(file.table);
}

Task<void> ForeignFiles::split_all(std::vector<ManifestFile> live) {
  co_await one_at_a_time_.acquire();
  // A full disk, a damaged file: it stays as it is, readable by all, and the next start tries again.
  for (const ManifestFile& file : live)
    if (is_foreign(file)) (void)co_await split(file, nullptr);
  one_at_a_time_.release();
}

Task<Status> ForeignFiles::scrub(TableId table, FileWorkReport& report) {
  co_await one_at_a_time_.acquire();
  const Status scrubbed = co_await scrub_in_turn(table, report);
  one_at_a_time_.release();
  co_return scrubbed;
}

Task<Status> ForeignFiles::scrub_in_turn(TableId table, FileWorkReport& report) {
  CO_TRY(const ManifestState manifest, co_await local_.manifest());
  for (const ManifestFile& file : manifest.live) {
    if (file.table != table || !is_foreign(file)) continue;
    SalvageReport salvage;
    const Status done = co_await split(file, &salvage);
    if (!done && done.error().code == Errc::not_found) continue;  // the table was truncated or dropped
    CO_TRY_STATUS(done);
    if (!salvage.damaged()) continue;
    report.damage.push_back(uncovered_tokens(salvage.gaps) + outcome_of(salvage));
    if (const TableRef owner = shards_[ShardId{0}].schema->table(table))
      env_.log.error("storage", "scrub of " + owner->keyspace + "." + owner->name + ": " + report.damage.back());
  }
  co_return Status{};
}

Task<Status> ForeignFiles::split(ManifestFile foreign, SalvageReport* salvage) {
  while (!stopping_) {
    Status done = co_await hold(foreign.table, foreign.id);
    if (done) done = co_await split_held(foreign, salvage);
    co_await release();
    if (done || done.error().code != Errc::busy) co_return done;
    if (!stopping_) co_await stopped_.wait_until(env_.clock.now() + kLookAgainAfter);
  }
  co_return fail(Errc::cancelled, "the node is shutting down");
}

// Hops without Shards::run_on(): a full mailbox must not keep a hold from being released.
Task<Status> ForeignFiles::hold(TableId table, FileId file) {
  Status status;
  for (uint16_t s = 0; s < shards_.count() && status; ++s) {
    Shard& shard = shards_[ShardId{s}];
    const auto begin = [&] { return shard.engine.try_lock_to_replace(table, file); };
    auto held = co_await run_on(shard.executor, begin);
    if (held)
      held_.push_back(*std::move(held));
    else
      status = fail(held.error());
  }
  co_return status;
}

Task<void> ForeignFiles::release() {
  Executor& home = *Executor::current();
  for (uint16_t s = 0; s < held_.size(); ++s) {
    Shard& shard = shards_[ShardId{s}];
    co_await shard.executor.hop();
    held_[s].release();
  }
  co_await home.hop();
  held_.clear();
}

Task<Status> ForeignFiles::split_held(ManifestFile foreign, SalvageReport* salvage) {
  std::vector<std::shared_ptr<SstableReader>> parts;
  CO_TRY_STATUS(co_await write_parts(foreign, salvage, parts));
  ManifestEdit edit;
  edit.removed.push_back(foreign.id);
  for (const auto& part : parts) {
    if (!part) continue;
    edit.added.push_back(manifest_file(foreign.table, *part));
    written_bytes_ += part->statistics().file_bytes;
  }
  auto mark = [&](Shard&) {
    const TableLock& lock = held_.front();
    mark_removal(*lock.store(), std::to_string(foreign.id.raw), edit);
    return lock.shard().announce_loss(lock.store(), foreign.id, *salvage);
  };
  if (salvage != nullptr && salvage->damaged()) CO_TRY_STATUS(co_await shards_.run_on(ShardId{0}, mark));
  // A failed commit may turn out to have happened: then the parts count. If not, the next start unlinks them.
  CO_TRY_STATUS(co_await local_.edit_manifest(std::move(edit)));
  Executor& home = *Executor::current();
  for (uint16_t s = 0; s < shards_.count(); ++s) {
    Shard& shard = shards_[ShardId{s}];
    co_await shard.executor.hop();
    shard.engine.replace_file(held_[s], foreign.id, std::move(parts[s]));
  }
  co_await home.hop();
  // Readers that still have it open keep it until they end; a start unlinks what is left.
  const std::vector<FileId> dead = {foreign.id};
  Shard& here = shards_[ShardId{0}];
  const auto forget = [&] { here.engine.forget_files(foreign.table, dead); };
  co_await run_on(here.executor, forget);
  co_return Status{};
}

Task<Status> ForeignFiles::write_parts(const ManifestFile& foreign, SalvageReport* salvage,
                                       std::vector<std::shared_ptr<SstableReader>>& parts) {
  Executor& home = *Executor::current();
  SplitWork work;
  work.table = shards_[ShardId{0}].schema->table(foreign.table);
  if (!work.table) co_return fail(Errc::not_found, "the table was dropped in the meantime");
  work.input = foreign.id;
  work.output = shards_[ShardId{0}].engine.output_options(work.table);
  work.output.manifest = manifest_;
  work.output.watch = {};  // the guardrails have seen these partitions
  work.salvage = salvage;
  work.cancelled = &stopping_;
  CO_TRY(const uint64_t first_id, co_await local_.take_ids("sstable", shards_.count()));
  for (uint16_t s = 0; s < shards_.count(); ++s) work.output_ids.push_back(FileId{first_id + s});
  co_await env_.background.hop();
  auto outputs = co_await run_split(env_.disk, std::move(work));
  Status opened;
  parts.resize(shards_.count());
  for (uint16_t s = 0; outputs && s < shards_.count(); ++s) {
    const auto id = (*outputs)[s];
    if (!id) continue;
    auto part = shards_[ShardId{s}].engine.open_file(foreign.table, *id);
    if (part)
      parts[s] = *std::move(part);
    else if (opened)
      opened = fail(part.error());
  }
  if (outputs && opened && salvage != nullptr && salvage->damaged() && !salvage->missing)
    opened = quarantine_copy(env_.disk, sstable_path(foreign.table, foreign.id));
  // Removes the parts, which are not committed: the next try writes others.
  for (uint16_t s = 0; !opened && s < shards_.count(); ++s)
    if (const auto id = (*outputs)[s]) (void)env_.disk.remove(sstable_path(foreign.table, *id));
  co_await home.hop();
  if (!outputs) co_return fail(outputs.error());
  co_return opened;
}

}  // namespace ringlet
