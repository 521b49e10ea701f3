// The end of a restore: it saves what will be replaced, commits the schema and the copied files, and counts what stays hidden.
#include <list>
#include <set>

#include "core/env/run_on.h"
#include "core/replication/rules/replication_change.h"
#include "core/replication/series/table_watch.h"
#include "core/snapshot/hidden_rows.h"
#include "core/snapshot/restore.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/snapshot/snapshot_turn.h"
#include "core/storage/restore_notice.h"

namespace ringlet {
namespace {

constexpr int kSchemaTriesMax = 16;  // how often a concurrent schema change may win

}  // namespace

// --- what the tables held --------------------------------------------------------------------------------------------

// The table whose rows the target replaces, or null. A ring replaces it by a schema change, and a lone node truncates it.
TableRef Restore::replaced_by(const RestoreTarget& target) const {
  if (!request_.replace) return nullptr;
  if (request_.of_ring) return target.instead_of;
  return target.is_new ? nullptr : target.to;
}

// Refuses to replace a table's rows if the restore could read none for it.
Task<Status> Restore::refuse_to_empty() {
  for (const RestoreTarget& target : targets_) {
    bool any = false, lacks = backups_lack_, is_all_later = false;
    for (const Copy& copy : copies_) {
      if (copy.target != &target) continue;
      any = any || copy.made;
      lacks = lacks || !copy.damage.empty();
      is_all_later = is_all_later || (copy.has_later_writes && copy.file->run == 0);
    }
    const std::vector<TableRef> table = {replaced_by(target)};
    if (any || !(lacks || is_all_later) || !table.front() || !co_await all_.hold_anything(table)) continue;
    const std::string name = target.to->keyspace + "." + target.to->name;
    co_return fail(is_all_later ? Errc::invalid : Errc::corrupt,
                   "no rows of " + name + (is_all_later ? " have timestamps up to that time" : " could be read") +
                       ", and --replace would leave the table empty. " +
                       "Nothing was restored: if that is intended, TRUNCATE " + name + " first");
  }
  co_return Status{};
}

std::vector<TableRef> Restore::replaced_tables() const {
  std::vector<TableRef> tables;
  for (const RestoreTarget& target : targets_)
    if (const TableRef table = replaced_by(target)) tables.push_back(table);
  return tables;
}

// Writes go on after this snapshot. A lone node adds them in keep_late_writes(), and a node of a ring when it applies the schema change.
Task<Status> Restore::keep_what_goes() {
  if (!request_.replace) co_return Status{};
  const std::vector<TableRef> tables = replaced_tables();
  if (!parts_.keeps_lost()) {
    // A snapshot would flush them, and only a flush leaves an uplink a file with the writes that it has not sent.
    auto flush = [&tables](Shard& shard) -> Task<void> {
      for (const TableRef& table : tables) std::ignore = co_await shard.engine.flush(table->id);
    };
    co_await parts_.shards.visit_all(flush);
    co_return Status{};
  }
  if (request_.of_ring)
    for (const TableRef& table : tables) parts_.is_kept(table->id);
  // In a ring, an empty part shows that the snapshot lacks no rows of this node.
  if (tables.empty() || (!request_.of_ring && !co_await all_.hold_anything(tables))) co_return Status{};
  const std::string of = tables.size() == 1 ? tables.front()->name : request_.snapshot;
  auto kept = request_.of_ring ? co_await all_.take_tables(request_.kept_as, tables, false)
                               : co_await all_.take_own("replaced", of, tables);
  if (!kept && kept.error().code == Errc::exists && request_.of_ring) kept = SnapshotSummary{.name = request_.kept_as};
  if (!kept)
    co_return fail(kept.error().code,
                   "nothing was restored: the snapshot of the data to be replaced failed: " + kept.error().detail);
  told_.kept = kept->name;
  co_return Status{};
}

// Runs between the preparation of a lone node's truncations and their commit.
Task<Status> Restore::keep_late_writes() {
  if (!request_.replace || request_.of_ring || !parts_.keeps_lost()) co_return Status{};
  std::vector<ManifestFile> files;
  Status status;
  auto list = [&](Shard& shard) -> Task<void> {
    for (Share& share : shares_[shard.id.raw]) {
      if (!share.emptying || !status) continue;
      const auto found = co_await share.emptying->flushed_files();
      if (found)
        files.insert(files.end(), found->begin(), found->end());
      else
        status = fail(found.error());
    }
  };
  co_await parts_.shards.visit_all(list);
  if (status) {
    LateWrites late{told_.kept, "replaced", replaced_tables(), parts_.catalog.schema()};
    const auto name = co_await SnapshotTurn::add_files(all_, std::move(late), std::move(files));
    if (name && !name->empty()) told_.kept = *name;
    if (name) co_return Status{};
    status = fail(name.error());
  }
  co_return fail(status.error().code,
                 "nothing was restored: the snapshot of the data to be replaced failed: " + status.error().detail);
}

// In a ring, the schema change may have created this node's part of the snapshot.
Task<void> Restore::find_kept() {
  if (!request_.of_ring || !request_.replace || !told_.kept.empty()) co_return;
  const auto look = [&] { return has_snapshot(parts_.env.disk, request_.kept_as); };
  if ((co_await run_on(parts_.env.background, look)).value_or(false)) told_.kept = request_.kept_as;
}

// Removes the snapshot of a restore that has replaced nothing. It stays if a table has gone, because other nodes may have committed.
Task<void> Restore::forget_kept() {
  if (told_.kept.empty()) co_return;
  for (const TableRef& table : replaced_tables())
    if (!parts_.catalog.schema()->table(table->id) || !parts_.shards[ShardId{0}].schema->table(table->id)) co_return;
  const auto remove = [&] { return remove_snapshot(parts_.env.disk, told_.kept); };
  std::ignore = co_await run_on(parts_.env.background, remove);  // or else it expires
}

// Commits a merge. The files that count_hidden() compares stay linked until it has finished.
Task<Status> Restore::commit_beside() {
  co_await all_.keep_names(true);
  co_await list_held();
  Status status = co_await commit();
  if (status) co_await count_hidden();
  co_await all_.keep_names(false);
  co_return status;
}

// A table whose files cannot be listed is not compared.
Task<void> Restore::list_held() {
  held_.resize(targets_.size());
  for (size_t t = 0; t < targets_.size(); ++t) {
    if (targets_[t].is_new) continue;
    std::set<FileId> found;
    auto ask = [&](Shard& shard) -> Task<Status> {
      CO_TRY(const auto files, co_await shard.engine.flushed_files(targets_[t].to->id));
      for (const ManifestFile& file : files) found.insert(file.id);
      co_return Status{};
    };
    if (co_await parts_.shards.run_on_all(ask)) held_[t] = {found.begin(), found.end()};
  }
}

// The restore has succeeded already, so a count that fails is left out of the report.
Task<void> Restore::count_hidden() {
  all_.work_->told.step = "compare";
  hidden_rows_.resize(targets_.size());
  for (size_t t = 0; t < targets_.size(); ++t) {
    HiddenRowsWork work{.table = targets_[t].to->id, .held = held_[t], .going_on = [this] { return all_.going_on(); }};
    for (const Copy& copy : copies_)
      if (copy.made && copy.target == &targets_[t]) work.brought.push_back(copy.id);
    const auto counted = co_await count_hidden_rows(parts_.env, std::move(work));
    if (counted) hidden_rows_[t] = *counted;
  }
}

// --- committing -------------------------------------------------------------------------------------------------------

Task<Status> Restore::commit() {
  Status status = co_await make_schema();
  RestoreNotice notice;
  for (const Copy& copy : copies_)
    if (status && copy.made) co_await notice.add(parts_.shards[ShardId{0}].engine, copy.target->to->id, copy.id);
  if (!status && status.error().code == Errc::invalid) co_await forget_kept();
  if (status) co_await find_kept();
  if (status) status = co_await hold_tables();
  if (status) status = co_await keep_late_writes();
  std::vector<ManifestFile> added;
  const auto open = [&] { return open_copies(added); };
  if (status) status = co_await run_on(parts_.env.background, open);
  if (status) status = co_await cover_timestamps();
  const auto remove = [this] { remove_copies(); };
  if (!status) co_await run_on(parts_.env.background, remove);
  if (status && (!added.empty() || request_.replace)) {
    ManifestEdit edit = edit_of(added);
    notice.write_to(edit);
    const BackupPlace kept = co_await parts_.backups.keep_restored(added, edit.settings);
    // A failed commit may turn out to have happened: the files stay. If not, the next start unlinks them.
    status = co_await parts_.local.edit_manifest(std::move(edit));
    if (status) co_await show_files();
    if (status) co_await clear_replaced();
    const bool undecided =
        !status && status.error().code == Errc::io;  // the next start finds out whether it was committed
    if (!undecided) (void)co_await parts_.backups.restored(kept, status.has_value());
  }
  co_await let_go();
  if (status) notice.deliver();
  if (status && !notice.is_empty())
    told_.notes.emplace_back(
        "an uplink sends its restored tables again. On its target, later writes and deletions still win: check with "
        "`ringlet compare`");
  std::erase_if(added, [this](const ManifestFile& file) { return file.shard_count == parts_.shards.count(); });
  if (status && !added.empty()) parts_.split(std::move(added));
  co_return status;
}

Task<Status> Restore::make_schema() {
  for (int tries = 1;; ++tries) {
    const SchemaRef schema = parts_.catalog.schema();
    CO_TRY(auto command, restore_schema(snapshot_, targets_, *schema));
    if (command.changes.empty()) co_return co_await wait_until_in_force(schema->version);
    for (CatalogChange& change : command.changes)
      if (auto* put = std::get_if<PutKeyspace>(&change); put != nullptr && !schema->keyspace(put->name))
        put->replication = parts_.catalog.format() >= kReplicationNotesFormat ? without_former(put->replication)
                                                                              : shown_replication(put->replication);
    const std::vector<CatalogChange> changes = command.changes;
    const auto done = co_await parts_.catalog.propose(std::move(command));
    if (!done && (done.error().code != Errc::schema_conflict || tries == kSchemaTriesMax)) co_return fail(done.error());
    if (!done) continue;
    for (const CatalogChange& change : changes) {
      if (const auto* keyspace = std::get_if<PutKeyspace>(&change))
        parts_.announce({"CREATED", "KEYSPACE", keyspace->name, {}, {}});
      if (const auto* type = std::get_if<PutType>(&change))
        parts_.announce({"CREATED", "TYPE", type->keyspace, type->name, {}});
      if (const auto* put = std::get_if<PutTable>(&change);
          put != nullptr && !schema->table(put->table->keyspace, put->table->name))
        parts_.announce({"CREATED", "TABLE", put->table->keyspace, put->table->name, {}});
    }
    co_return Status{};
  }
}

// Another node of the ring may have made the tables just now. The replaced tables leave the engines once their snapshot is complete.
Task<Status> Restore::wait_until_in_force(SchemaVersion version) {
  constexpr Duration kBetweenLooks = millis(5);
  while (true) {
    bool everywhere = true;
    auto look = [&](Shard& shard) -> Task<void> {
      everywhere = everywhere && shard.schema->version >= version;
      if (!everywhere || !request_.of_ring || !request_.replace) co_return;
      const auto tables = shard.engine.table_counts();
      for (const TableRef& table : replaced_tables()) everywhere = everywhere && !tables.contains(table->id);
      co_return;
    };
    co_await parts_.shards.visit_all(look);
    if (everywhere) co_return Status{};
    CO_TRY_STATUS(all_.going_on());
    co_await Executor::current()->sleep_until(parts_.env.clock.now() + kBetweenLooks);
  }
}

// Hops without Shards::run_on(): a full mailbox must not keep a hold from being released.
Task<Status> Restore::hold_tables() {
  Executor& home = *Executor::current();
  Status status;
  shares_.resize(parts_.shards.count());
  for (auto& shares : shares_) shares.resize(targets_.size());
  for (uint16_t s = 0; s < parts_.shards.count() && status; ++s) {
    Shard& shard = parts_.shards[ShardId{s}];
    co_await shard.executor.hop();
    for (size_t t = 0; t < targets_.size() && status; ++t) {
      const TableId table = targets_[t].to->id;
      if (replaced_by(targets_[t]) && !request_.of_ring) {
        auto emptying = co_await shard.engine.prepare_truncation(table);
        if (emptying)
          shares_[s][t].emptying = *std::move(emptying);
        else
          status = fail(emptying.error());
        continue;
      }
      auto held = co_await shard.engine.lock_table(table);
      if (held)
        shares_[s][t].lock = *std::move(held);
      else
        status = fail(held.error());
    }
    co_await home.hop();
  }
  co_return status;
}

ManifestEdit Restore::edit_of(const std::vector<ManifestFile>& added) const {
  ManifestEdit edit;
  edit.added = added;
  note_committed(edit);
  for (const auto& shares : shares_)
    for (const Share& share : shares) {
      if (!share.emptying) continue;
      const ManifestEdit& goes = share.emptying->edit();
      edit.removed.insert(edit.removed.end(), goes.removed.begin(), goes.removed.end());
      edit.flushed.insert(edit.flushed.end(), goes.flushed.begin(), goes.flushed.end());
      edit.settings.insert(edit.settings.end(), goes.settings.begin(), goes.settings.end());
      edit.outlives = true;
    }
  return edit;
}

// This node's clock may be behind the restored rows, now or after a restart, and later writes must still win.
Task<Status> Restore::cover_timestamps() {
  std::vector<Timestamp> newest_by_file;
  for (const auto& shares : shares_)
    for (const Share& share : shares)
      for (const auto& file : share.files) newest_by_file.push_back(file->statistics().max_timestamp);
  return parts_.cover_files(std::move(newest_by_file), std::max(snapshot_.taken_at, told_.through));
}

// Makes the files visible to reads, in each shard for all tables at once.
Task<void> Restore::show_files() {
  std::list<TableReplacement> replacements;
  for (const RestoreTarget& target : targets_) replacements.emplace_back(parts_.shards, target.to->id);
  Executor& home = *Executor::current();
  for (uint16_t s = 0; s < static_cast<uint16_t>(shares_.size()); ++s) {
    Shard& shard = parts_.shards[ShardId{s}];
    co_await shard.executor.hop();
    for (Share& share : shares_[s]) {
      if (share.emptying)
        share.emptying->publish(share.files);
      else
        shard.engine.add_files(share.lock, share.files);
    }
  }
  co_await home.hop();
}

// Errors are ignored: the next start unlinks the remaining files, and incremental backups report their gap.
Task<void> Restore::clear_replaced() {
  Executor& home = *Executor::current();
  for (uint16_t s = 0; s < static_cast<uint16_t>(shares_.size()); ++s) {
    Shard& shard = parts_.shards[ShardId{s}];
    co_await shard.executor.hop();
    for (const Share& share : shares_[s])
      if (share.emptying) (void)co_await share.emptying->unlink_files();
  }
  co_await home.hop();
}

Task<void> Restore::let_go() {
  Executor& home = *Executor::current();
  for (uint16_t s = 0; s < static_cast<uint16_t>(shares_.size()); ++s) {
    Shard& shard = parts_.shards[ShardId{s}];
    co_await shard.executor.hop();
    shares_[s].clear();  // releases the locks on their shard's thread
  }
  co_await home.hop();
}

// Every shard opens its own files, and all files that were written with another number of shards.
Status Restore::open_copies(std::vector<ManifestFile>& added) {
  const uint16_t shards = parts_.shards.count();
  for (const Copy& copy : copies_) {
    if (!copy.made) continue;  // nothing of it could be read
    const TableId table = copy.target->to->id;
    const bool native = copy.file->shard_count == shards;
    const uint16_t first = native ? copy.file->shard : 0, end = native ? static_cast<uint16_t>(first + 1) : shards;
    for (uint16_t s = first; s < end; ++s) {
      TRY(auto reader, parts_.shards[ShardId{s}].engine.open_file(table, copy.id));
      if (s == first) added.push_back(manifest_file(table, *reader));
      shares_[s][static_cast<size_t>(copy.target - targets_.data())].files.push_back(std::move(reader));
    }
  }
  return {};
}

}  // namespace ringlet
