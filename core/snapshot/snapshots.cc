// Takes, lists and removes snapshots, one piece of work at a time. While files are linked no shard unlinks any. A
// snapshot that fails is removed again.
#include "core/snapshot/snapshots.h"

#include <map>
#include <set>

#include "core/base/numbers.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/keyspace_retention.h"
#include "core/env/run_on.h"
#include "core/snapshot/restore.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/snapshot/snapshot_gaps.h"
#include "core/snapshot/snapshot_turn.h"

namespace ringlet {
namespace {

constexpr Duration kPatience = seconds(5);  // a client waits behind it
constexpr Duration kScheduledWorkPatience = seconds(60);

// A scheduled backup takes and deletes its snapshot at any time. That is brief, and must not make a user's command fail.
Task<void> wait_for_transfer_snapshot(const std::optional<SnapshotWork>& work, Event& ended, const Clock& clock) {
  const Instant patience = clock.now() + kScheduledWorkPatience;
  while (work && is_transfer_snapshot(work->told.name) && std::string_view(work->told.kind) != "restore")
    if (!co_await ended.wait_until(patience)) break;
}

Result<std::vector<SnapshotSummary>> list_now(Disk& disk, const std::vector<ManifestFile>& live) {
  TRY(const auto names, snapshot_names(disk));
  std::vector<SnapshotSummary> all;
  struct Holders {
    uint64_t bytes = 0;
    size_t last = 0, count = 0;  // of snapshots
  };
  std::map<FileId, Holders> held;
  for (const std::string& name : names) {
    const auto manifest = read_snapshot(disk, name);
    all.push_back(manifest ? summary_of(name, *manifest) : SnapshotSummary{.name = name});
    if (!manifest) {
      all.back().damage = manifest.error().detail;
      continue;
    }
    for (const SnapshotFile& file : manifest->files)
      held[file.id] = {file.bytes, all.size() - 1, held[file.id].count + 1};
  }
  for (const ManifestFile& file : live) held.erase(file.id);
  for (const auto& [id, holders] : held)
    if (holders.count == 1) all[holders.last].alone_bytes += holders.bytes;
  return all;
}

}  // namespace

SnapshotSummary summary_of(const std::string& name, const SnapshotManifest& manifest) {
  SnapshotSummary summary{.name = name,
                          .taken_at = manifest.taken_at,
                          .shards = manifest.shards,
                          .whole = manifest.whole,
                          .backup_run = manifest.backups.number,
                          .origin = manifest.origin};
  for (const auto& [keyspace_name, keyspace] : manifest.schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) {
      SnapshotTable line{keyspace_name, table_name, table->id};
      for (const SnapshotFile& file : manifest.files) {
        if (file.table != table->id) continue;
        ++line.files;
        line.bytes += file.bytes;
        line.damaged_files += file.damaged ? 1 : 0;
      }
      summary.tables.push_back(std::move(line));
    }
  return summary;
}

uint64_t SnapshotSummary::damaged_files() const {
  uint64_t count = 0;
  for (const SnapshotTable& table : tables) count += table.damaged_files;
  return count;
}

std::optional<SnapshotProgress> Snapshots::progress() const {
  if (!work_) return std::nullopt;
  SnapshotProgress told = work_->told;
  told.files = work_->files.load(std::memory_order_relaxed);
  told.files_done = work_->files_done.load(std::memory_order_relaxed);
  told.bytes_total = work_->bytes_total.load(std::memory_order_relaxed);
  told.bytes_done = work_->bytes_done.load(std::memory_order_relaxed);
  return told;
}

Status Snapshots::going_on() const {
  if (!stopping_.load(std::memory_order_relaxed)) return {};
  return fail(Errc::cancelled, "the node is shutting down: nothing was done");
}

Task<void> Snapshots::stop() {
  stopping_ = true;
  while (work_) co_await ended_.wait();
}

// --- taking -----------------------------------------------------------------------------------------------------------

Task<Result<SnapshotSummary>> Snapshots::take(std::string name, TableScope scope) {
  CO_TRY_STATUS(check_snapshot_name(name));
  if (is_auto_snapshot(name))
    co_return fail(
        Errc::invalid,
        "names that begin with dropped-, truncated-, replaced-, deleted-TIME or expired-TIME are reserved for "
        "automatic snapshots: choose a name other than " +
            name);
  (void)co_await parts_.wait_until_healed(tables_in(scope).value_or(std::vector<TableRef>{}));
  co_await wait_for_transfer_snapshot(work_, ended_, parts_.env.clock);
  CO_TRY(const auto tables, tables_in(scope));
  CO_TRY(const auto turn, SnapshotTurn::begin(*this, "snapshot", name));
  CO_TRY(auto taken, co_await take_tables(name, tables, scope.keyspace.empty()));
  if (const uint64_t damaged = taken.damaged_files(); damaged > 0)
    parts_.env.log.warning("backup", "the snapshot " + name + " has " + counted(damaged, "corrupt file") +
                                         ": a restore recovers only the readable rows of " +
                                         (damaged == 1 ? "it" : "them"));
  if (scope.keyspace.empty()) {
    co_await parts_.backups.base_taken(taken.backup_run);
    co_await parts_.on_full_snapshot();
  }
  co_return taken;
}

Task<Result<SnapshotSummary>> Snapshots::take_before(const char* what, TableScope scope) {
  const Instant patience = parts_.env.clock.now() + kPatience;  // a restore may take hours: then it is busy after all
  while (work_ && co_await ended_.wait_until(patience)) continue;
  CO_TRY(const auto tables, tables_in(scope));
  const std::string of = scope.table.empty() ? scope.keyspace : scope.table;
  CO_TRY(const auto turn, SnapshotTurn::begin(*this, "snapshot", of));
  co_return co_await take_own(what, of, tables);
}

Task<Result<SnapshotSummary>> Snapshots::take_as(std::string name, TableScope scope) {
  CO_TRY_STATUS(check_snapshot_name(name));
  CO_TRY(const auto tables, tables_in(scope, is_expiry_snapshot(name)));
  CO_TRY(const auto turn, SnapshotTurn::begin(*this, "snapshot", name));
  co_return co_await take_tables(name, tables, false);
}

Task<Result<SnapshotSummary>> Snapshots::take_lost(const char* what, TableRef table, SchemaRef before) {
  const Instant patience = parts_.env.clock.now() + kPatience;
  while (work_ && co_await ended_.wait_until(patience)) continue;
  CO_TRY(const auto turn, SnapshotTurn::begin(*this, "snapshot", table->name));
  const std::vector<TableRef> tables{table};
  const std::string name(name_in_use(table->name));
  co_return co_await take_own(what, name, tables, std::move(before));
}

Task<Result<SnapshotSummary>> SnapshotTurn::take_columns(Snapshots& snapshots, TableRef table, SchemaRef before) {
  const Instant patience = snapshots.parts_.env.clock.now() + kPatience;
  while (snapshots.work_ && co_await snapshots.ended_.wait_until(patience)) continue;
  CO_TRY(const auto turn, begin(snapshots, "snapshot", table->name));
  const std::vector<TableRef> tables{table};
  const std::string of = std::string(kColumnOf) + table->name;
  co_return co_await snapshots.take_own("dropped", of, tables, std::move(before));
}

// In the turn of whoever calls it.
Task<Result<SnapshotSummary>> Snapshots::take_own(const char* what, const std::string& of,
                                                  const std::vector<TableRef>& tables, SchemaRef as_of) {
  const Timestamp now = parts_.env.clock.wall();
  for (int count = 1;; ++count) {
    auto taken = co_await take_tables(auto_snapshot_name(what, now, of, count), tables, false, as_of);
    if (taken || taken.error().code != Errc::exists) co_return taken;  // exists: taken in this minute
  }
}

Task<Result<SnapshotSummary>> Snapshots::take_tables(const std::string& name, const std::vector<TableRef>& tables,
                                                     bool whole, SchemaRef as_of) {
  Disk& disk = parts_.env.disk;
  const auto begin = [&] { return begin_snapshot(disk, name); };
  Status status = co_await run_on(parts_.env.background, begin);
  if (!status) co_return fail(std::move(status).error());
  SnapshotManifest manifest;
  manifest.whole = whole;
  co_await keep_names(true);
  status = co_await take_begun(name, tables, std::move(as_of), manifest);
  co_await keep_names(false);
  if (status) co_return summary_of(name, manifest);
  const auto remove_begun = [&] { return remove_snapshot(disk, name); };
  (void)co_await run_on(parts_.env.background, remove_begun);  // else the next start does
  co_return fail(std::move(status).error());
}

Result<std::vector<TableRef>> Snapshots::tables_in(const TableScope& scope, bool by_retention) const {
  std::vector<TableRef> tables;
  const SchemaRef schema = parts_.catalog.schema();
  for (const auto& [name, keyspace] : schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if ((scope.keyspace.empty() || scope.keyspace == name) && (scope.table.empty() || scope.table == table_name) &&
          !is_set_aside(table_name) && !is_change_log(table->id))
        tables.push_back(table);
  if (by_retention && scope.table.empty())
    std::erase_if(tables, [](const TableRef& table) { return !follows_keyspace(*table); });
  if (tables.empty() && !scope.table.empty())
    return fail(Errc::not_found, "there is no table " + scope.keyspace + "." + scope.table);
  if (tables.empty() && !scope.keyspace.empty() && !schema->keyspace(scope.keyspace))
    return fail(Errc::not_found, "there is no keyspace " + scope.keyspace);
  return tables;
}

Task<bool> Snapshots::hold_anything(const std::vector<TableRef>& tables) {
  bool any = false;
  auto ask = [&](Shard& shard) -> Task<Status> {
    const auto counts = shard.engine.table_counts();
    for (const TableRef& table : tables)
      if (const auto at = counts.find(table->id); at != counts.end())
        any = any || at->second.sstables + at->second.memtable_bytes > 0;
    co_return Status{};
  };
  any = !co_await parts_.shards.run_on_all(ask) || any;
  co_return any;
}

// `as_of`: the schema that has the tables; null: the catalog's.
Task<Status> Snapshots::take_begun(const std::string& name, const std::vector<TableRef>& tables, SchemaRef as_of,
                                   SnapshotManifest& manifest) {
  // A new run of backups begins before the flushes: rows that the snapshot lacks are in this run or a later one.
  if (!is_auto_snapshot(name)) manifest.backups = co_await parts_.backups.begin_next_run();
  work_->told.step = "flush";
  CO_TRY_STATUS(co_await collect(tables, manifest.files));
  manifest.taken_at = parts_.env.clock.wall();
  manifest.shards = parts_.shards.count();
  record_schema(tables, as_of ? *as_of : *parts_.catalog.schema(), manifest);
  co_await record_origin(manifest);
  work_->told.step = "link";
  work_->files = manifest.files.size();
  const auto link = [&] { return link_all(name, manifest); };
  co_return co_await run_on(parts_.env.background, link);
}

// A table that is dropped meanwhile is left out.
Task<Status> Snapshots::collect(std::vector<TableRef> tables, std::vector<SnapshotFile>& files) {
  std::set<FileId> known;  // files of another shard count are in every shard's list
  for (size_t i = 0; i < tables.size(); ++i) {
    const TableRef& table = tables[i];
    CO_TRY_STATUS(going_on());
    auto flush = [&](Shard& shard) {
      return shard.engine.flush_together(
          std::span(tables).subspan(i, std::min(kTablesFlushedTogether, tables.size() - i)));
    };
    if (i % kTablesFlushedTogether == 0) CO_TRY_STATUS(co_await parts_.shards.run_on_all(flush));
    auto ask = [&](Shard& shard) -> Task<Status> {
      CO_TRY(const auto found, shard.engine.live_files(table->id));
      const std::set<FileId> damaged = shard.engine.damaged_files(table->id);
      for (const ManifestFile& file : found)
        if (known.insert(file.id).second)
          files.push_back({.table = file.table,
                           .id = file.id,
                           .bytes = file.bytes,
                           .shard = file.shard,
                           .shard_count = file.shard_count,
                           .damaged = damaged.contains(file.id) || shard.engine.has_gap(table->id)});
      co_return Status{};
    };
    const Status asked = co_await parts_.shards.run_on_all(ask);
    if (!asked && parts_.catalog.schema()->table(table->id)) co_return asked;
  }
  co_return Status{};
}

// Records the schema as of after the files were listed: it has every column that a file holds cells of, if only as a
// dropped one.
void Snapshots::record_schema(const std::vector<TableRef>& tables, const Schema& now, SnapshotManifest& manifest) {
  auto schema = std::make_shared<Schema>();
  std::set<TableId> gone;
  for (const TableRef& listed : tables) {
    const TableRef table = now.table(listed->id);
    if (!table) {
      gone.insert(listed->id);
      continue;
    }
    KeyspaceRef& slot = schema->keyspaces[table->keyspace];
    auto keyspace = std::make_shared<Keyspace>(slot ? *slot : *now.keyspace(table->keyspace));
    if (!slot) keyspace->tables.clear();
    auto named = std::make_shared<Table>(*table);
    if (is_set_aside(table->name)) {  // a restore brings an ordinary table back under its own name
      named->name = name_in_use(table->name);
      named->options = {};
    }
    keyspace->tables[named->name] = named;
    slot = std::move(keyspace);
  }
  std::erase_if(manifest.files, [&](const SnapshotFile& file) { return gone.contains(file.table); });
  manifest.schema = std::move(schema);
}

Task<void> Snapshots::record_origin(SnapshotManifest& manifest) {
  if (parts_.catalog.format() < kOriginFormat) co_return;
  SnapshotOrigin origin{.node = parts_.node, .ring = co_await parts_.catalog.ring()};
  Replications unrepaired = parts_.unrepaired();
  for (const auto& [name, keyspace] : manifest.schema->keyspaces) {
    origin.replications[name] = std::move(unrepaired[name]);
    origin.replications[name].push_back(keyspace->replication);
  }
  const Engine& engine = parts_.shards[ShardId{0}].engine;
  for (const auto& [name, keyspace] : manifest.schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (engine.has_gap(table->id)) origin.with_gaps.insert(table->id);
  // A gap may have closed since the files were listed. They are marked as damaged then, although no shard has a corrupt one.
  std::set<TableId> corrupt;
  auto ask = [&corrupt](Shard& shard) -> Task<void> {
    for (const auto& [table, files] : shard.engine.damaged_files()) corrupt.insert(table);
    co_return;
  };
  if (std::ranges::any_of(manifest.files, &SnapshotFile::damaged)) co_await parts_.shards.visit_all(ask);
  for (const SnapshotFile& file : manifest.files)
    if (file.damaged && !corrupt.contains(file.table)) origin.with_gaps.insert(file.table);
  if (parts_.catalog.format() < kOriginGapsFormat) move_gaps_to_version_1(origin);
  manifest.origin = encode_origin(origin);
}

// On the background executor; a link takes microseconds, and flushes get their turn between them.
Task<Status> Snapshots::link_all(const std::string& name, SnapshotManifest& manifest) {
  for (SnapshotFile& file : manifest.files) {
    CO_TRY_STATUS(going_on());
    // A damaged or missing file keeps nobody from saving the others, nor from dropping or emptying its table.
    const Status done = link_into_snapshot(parts_.env.disk, name, file);
    const bool lost = !done && (done.error().code == Errc::not_found || done.error().code == Errc::corrupt);
    if (!lost) CO_TRY_STATUS(done);
    file.damaged = file.damaged || lost;
    ++work_->files_done;
    co_await parts_.env.background.yield_if_due();
  }
  co_return finish_snapshot(parts_.env.disk, name, manifest);
}

// Hops without Shards::run_on(): a full mailbox must not keep names from being let go.
Task<void> Snapshots::keep_names(bool keep) {
  Executor& home = *Executor::current();
  for (uint16_t s = 0; s < parts_.shards.count(); ++s) {
    Shard& shard = parts_.shards[ShardId{s}];
    co_await shard.executor.hop();
    if (keep)
      shard.engine.keep_names();
    else
      shard.engine.let_names_go();
  }
  co_await home.hop();
}

// --- the rest ---------------------------------------------------------------------------------------------------------

Task<Result<std::vector<SnapshotSummary>>> Snapshots::list() {
  CO_TRY(const ManifestState manifest, co_await parts_.local.manifest());
  const auto find = [&] { return list_now(parts_.env.disk, manifest.live); };
  co_return co_await run_on(parts_.env.background, find);
}

Task<Status> Snapshots::remove(std::string name) {
  CO_TRY_STATUS(check_snapshot_name(name));
  co_await wait_for_transfer_snapshot(work_, ended_, parts_.env.clock);
  CO_TRY(const auto turn, SnapshotTurn::begin(*this, "delete", name));
  const auto remove_folder = [&] { return remove_snapshot(parts_.env.disk, name); };
  co_return co_await run_on(parts_.env.background, remove_folder);
}

Task<Result<BackupReport>> Snapshots::backups() { return parts_.backups.report(); }

Task<Result<uint64_t>> Snapshots::clear_backups(std::string before) {
  if (!before.empty()) CO_TRY_STATUS(check_snapshot_name(before));
  co_await wait_for_transfer_snapshot(work_, ended_, parts_.env.clock);
  CO_TRY(const auto turn, SnapshotTurn::begin(*this, "clear", "backups"));
  uint64_t number = 0;
  if (!before.empty()) {
    const auto read = [&] { return read_snapshot(parts_.env.disk, before); };
    const auto manifest = co_await run_on(parts_.env.background, read);
    if (!manifest) co_return fail(manifest.error());
    number = manifest->backups.number;
    if (number == 0)
      co_return fail(Errc::invalid,
                     "backups were off when the snapshot " + before +
                         " was taken, so it is unknown which backups are older: specify a later snapshot, or none");
  }
  co_return co_await parts_.backups.clear(number);
}

Task<Result<RestoreReport>> Snapshots::restore(RestoreRequest request, BeforeCommit before_commit) {
  return SnapshotTurn::restore(*this, std::move(request), {.before_commit = std::move(before_commit)});
}

Task<Result<RestoreReport>> SnapshotTurn::restore(Snapshots& snapshots, RestoreRequest request,
                                                  RestoreControl control) {
  CO_TRY_STATUS(check_snapshot_name(request.snapshot));
  co_await wait_for_transfer_snapshot(snapshots.work_, snapshots.ended_, snapshots.parts_.env.clock);
  const Instant patience =
      snapshots.parts_.env.clock.now() + kPatience;  // right after a TRUNCATE what that took away is still being kept
  while (snapshots.work_ && co_await snapshots.ended_.wait_until(patience)) continue;
  CO_TRY(const auto turn, begin(snapshots, "restore", request.snapshot));
  const std::string name = request.snapshot;
  Restore work(snapshots, std::move(request), std::move(control));
  auto restored = co_await work.run();
  if (!restored) co_return restored;
  for (const std::string& missing : restored->missing)
    snapshots.parts_.env.log.warning("backup", "the restore of the snapshot " + name + " is missing " + missing);
  for (const SnapshotTable& table : restored->tables) co_await snapshots.parts_.on_restored(table.id);
  co_return restored;
}

}  // namespace ringlet
