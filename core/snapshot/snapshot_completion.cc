// Completes an automatic snapshot with the writes that were acknowledged after it was taken.
//
// Always holds
//   - a snapshot only gains files, so a restore that reads it meanwhile finds all files of its manifest
//   - the disk is changed in one uninterrupted step of the background executor, on which snapshots are also begun and removed
//   - a power cut leaves the old or the new manifest
#include <set>

#include "core/env/run_on.h"
#include "core/snapshot/auto_snapshots.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/snapshot/snapshot_turn.h"

namespace ringlet {
namespace {

constexpr Duration kTakeWithin = seconds(60), kBetweenLooks = millis(10);  // while the snapshot is still being taken

// Returns `saved` with the tables of `late` added or updated.
Result<SchemaRef> with_tables(const Schema& saved, const Schema& late) {
  auto schema = std::make_shared<Schema>(saved);
  for (const auto& [name, keyspace] : late.keyspaces) {
    auto merged = std::make_shared<Keyspace>(*keyspace);
    if (const KeyspaceRef old = saved.keyspace(name)) {
      merged->types.insert(old->types.begin(), old->types.end());
      for (const auto& [table_name, table] : old->tables)
        if (merged->tables.emplace(table_name, table).first->second->id != table->id)
          return fail(Errc::exists, "the snapshot has another table named " + name + "." + table_name);
    }
    schema->keyspaces[name] = std::move(merged);
  }
  return schema;
}

// As in any snapshot, a damaged or missing file does not keep the others from being saved.
Status link_late_file(Disk& disk, const std::string& name, SnapshotFile& file) {
  const std::string path = snapshot_file_path(name, file.table, file.id);
  TRY(const bool is_left_over, disk.exists(path));
  if (is_left_over) TRY_STATUS(disk.remove(path));
  Status linked = link_into_snapshot(disk, name, file);
  if (!linked && (linked.error().code == Errc::not_found || linked.error().code == Errc::corrupt)) return {};
  return linked;
}

Status extend(Disk& disk, const std::string& name, const SnapshotManifest& late) {
  TRY(SnapshotManifest manifest, read_snapshot(disk, name));
  TRY(manifest.schema, with_tables(*manifest.schema, *late.schema));
  std::set<FileId> known;
  for (const SnapshotFile& file : manifest.files) known.insert(file.id);
  const size_t files_before = manifest.files.size();
  for (const SnapshotFile& file : late.files)
    if (!known.contains(file.id)) TRY_STATUS(link_late_file(disk, name, manifest.files.emplace_back(file)));
  return manifest.files.size() == files_before ? Status{} : replace_snapshot_manifest(disk, name, manifest);
}

Status create(Disk& disk, const std::string& name, SnapshotManifest manifest) {
  if (const auto space = disk.space(); space && is_short_of_space(*space)) return fail(Errc::no_space, kShortOfSpace);
  TRY_STATUS(begin_snapshot(disk, name));
  Status done;
  for (SnapshotFile& file : manifest.files)
    if (done) done = link_late_file(disk, name, file);
  if (done) done = finish_snapshot(disk, name, manifest);
  if (!done) std::ignore = remove_snapshot(disk, name);  // or else the next start removes it
  return done;
}

// Errc::busy: `is_turn_taken`, and the snapshot is partial, so that work is probably taking it.
Result<std::string> add_now(Disk& disk, const LateWrites& late, const SnapshotManifest& manifest, bool is_turn_taken) {
  std::string name = late.name;
  for (int count = 1; name.empty(); ++count) {
    std::string candidate = auto_snapshot_name(late.what, manifest.taken_at, late.tables.front()->name, count);
    TRY(const bool is_taken, disk.exists(snapshot_folder(candidate)));
    if (!is_taken) name = std::move(candidate);
  }
  TRY(const bool has_folder, disk.exists(snapshot_folder(name)));
  TRY(const bool is_whole, has_snapshot(disk, name));
  if (has_folder && !is_whole && is_turn_taken) return fail(Errc::busy, "the snapshot is still being taken");
  if (is_whole && !late.may_extend) return fail(Errc::exists, "the snapshot " + name + " already exists");
  if (!is_whole && !late.may_create) return fail(Errc::not_found, "there is no snapshot " + name);
  TRY_STATUS(is_whole ? extend(disk, name, manifest) : create(disk, name, manifest));
  return name;
}

}  // namespace

Task<Result<std::string>> SnapshotTurn::add_files(Snapshots& snapshots, LateWrites late,
                                                  std::vector<ManifestFile> files) {
  if (files.empty() && !late.may_be_empty) co_return std::string();
  MUST(!late.tables.empty());
  if (!late.name.empty()) CO_TRY_STATUS(check_snapshot_name(late.name));  // it may come from a peer
  Env& env = snapshots.parts_.env;
  SnapshotManifest manifest{.taken_at = env.clock.wall(), .shards = snapshots.parts_.shards.count()};
  std::set<FileId> known;  // files of another shard count are in every shard's list
  for (const ManifestFile& file : files)
    if (known.insert(file.id).second)
      manifest.files.push_back({.table = file.table,
                                .id = file.id,
                                .bytes = file.bytes,
                                .shard = file.shard,
                                .shard_count = file.shard_count});
  Snapshots::record_schema(late.tables, *late.schema, manifest);
  co_await snapshots.record_origin(manifest);
  for (const Instant deadline = env.clock.now() + kTakeWithin;;) {
    const bool is_turn_taken = snapshots.work_.has_value();
    const auto add = [&] { return add_now(env.disk, late, manifest, is_turn_taken); };
    auto added = co_await run_on(env.background, add);
    if (added || added.error().code != Errc::busy || env.clock.now() >= deadline) co_return added;
    co_await Executor::current()->sleep_until(env.clock.now() + kBetweenLooks);
  }
}

Task<Status> SnapshotTurn::complete(Snapshots& snapshots, LateWrites late) {
  std::vector<ManifestFile> files;
  Status status;
  auto list = [&](Shard& shard) -> Task<void> {
    for (const TableRef& table : late.tables) {
      const auto found = co_await shard.engine.flushed_files(table->id);
      if (found)
        files.insert(files.end(), found->begin(), found->end());
      else
        status = fail(found.error());
    }
  };
  co_await snapshots.keep_names(true);
  co_await snapshots.parts_.shards.visit_all(list);
  const auto added = co_await add_files(snapshots, std::move(late), std::move(files));  // also if a shard has failed
  co_await snapshots.keep_names(false);
  co_return added ? status : fail(added.error());
}

}  // namespace ringlet
