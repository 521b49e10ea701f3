// SQLite works on a copy of the database and its write-ahead log, because even opening them would change them.
#include "core/legacy/legacy_metadata.h"

#include <algorithm>
#include <set>

#include "core/catalog/applied_commands.h"
#include "core/data/change_log.h"
#include "core/legacy/legacy_catalog.h"
#include "core/legacy/legacy_clock.h"
#include "core/legacy/legacy_view.h"
#include "core/legacy/staging.h"
#include "core/storage/metadata/local_tables.h"
#include "core/storage/metadata/sqlite_log.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet::migrate {
namespace {

constexpr const char *kDatabase = "metadata.db", *kDatabaseLog = "metadata.db-wal";
constexpr uint32_t kLegacyFormat = 1, kApplicationId = 0x524C4E47;
constexpr size_t kFormatAt = 60, kApplicationIdAt = 68, kDatabaseHeaderBytes = 100;
constexpr uint64_t kFramesLookedAt = 64;  // the first transaction, which sets the format, is shorter

constexpr const char* kNewTables = R"(
  ALTER TABLE identity ADD COLUMN edits INTEGER NOT NULL DEFAULT 0;
  DROP TABLE prepared_statements;
  CREATE TABLE raft_state(only INTEGER PRIMARY KEY CHECK(only = 1), edits INTEGER NOT NULL, state BLOB NOT NULL);
  CREATE TABLE raft_entries(position INTEGER PRIMARY KEY, entry BLOB NOT NULL);
  PRAGMA user_version=4;
)";

// 0: these bytes are not the header of a database of ours.
Result<uint32_t> read_format(File& file, uint64_t offset) {
  Bytes header(kDatabaseHeaderBytes, '\0');
  TRY_STATUS(file.read_now(offset, header));
  if (!header.starts_with("SQLite format 3") || load_big<uint32_t>(header.data() + kApplicationIdAt) != kApplicationId)
    return 0;
  return load_big<uint32_t>(header.data() + kFormatAt);
}

Result<uint32_t> find_format(Disk& disk, const char* path, uint64_t first_page, uint64_t pages) {
  TRY(const bool there, disk.exists(path));
  if (!there) return 0;
  TRY(const auto file, disk.open(path, OpenMode::read));
  for (uint64_t page = 0; page < pages; ++page) {
    TRY(const uint32_t format, read_format(*file, first_page + page * kSqliteFrameBytes));
    if (format != 0) return format;
  }
  return 0;
}

// Adds the command that makes the missing change logs. It also proves that the node can replay the catalog.
Status add_change_logs(LocalStore::Catalog& catalog) {
  const auto state = replay(catalog);
  if (!state) return fail(Errc::corrupt, "the schema cannot be read: " + state.error().detail);
  const Schema& schema = *state->schema;
  CatalogCommand command{.base = schema.version};
  for (const auto& [keyspace_name, keyspace] : schema.keyspaces)
    for (const auto& [name, table] : keyspace->tables)
      if (table->options.cdc && !keyspace->tables.contains(change_log_name(name)))
        command.changes.emplace_back(PutTable{table});
  if (command.changes.empty()) return {};
  catalog.commands.push_back({SchemaVersion{schema.version.raw + 1}, {}});
  ByteWriter out(catalog.commands.back().command);
  encode_command(command, out);
  return {};
}

Status store_catalog(SqliteDatabase& database, const LocalStore::Catalog& catalog) {
  if (catalog.snapshot) {
    TRY(auto update, database.query("UPDATE catalog_snapshot SET command = ?"));
    TRY_STATUS(update.blob(catalog.snapshot->command).run());
  }
  for (const CatalogRecord& record : catalog.commands) {
    TRY(auto upsert, database.query("INSERT OR REPLACE INTO catalog_commands(version, command) VALUES(?, ?)"));
    TRY_STATUS(upsert.number(record.index.raw).blob(record.command).run());
  }
  return {};
}

Status store_sizes(Disk& disk, SqliteDatabase& database, const std::vector<ManifestFile>& live) {
  for (const ManifestFile& file : live) {
    const auto converted = disk.open(staged(sstable_path(file.table, file.id)), OpenMode::read);
    if (!converted && converted.error().code == Errc::not_found) continue;  // missing, or damaged in its footer
    if (!converted) return fail(converted.error());
    TRY(const uint64_t bytes, (*converted)->size_now());
    TRY(auto update, database.query("UPDATE sstables SET bytes = ? WHERE file = ?"));
    TRY_STATUS(update.number(bytes).number(file.id.raw).run());
  }
  return {};
}

Status store_clock_mark(Disk& disk, SqliteDatabase& database, const std::vector<ManifestFile>& live, bool tolerant) {
  TRY(const auto old, local_tables::setting(database, "clock-mark"));
  if (!old) return {};
  TRY(const auto clean_end, local_tables::setting(database, "clean-end"));
  TRY(const Bytes mark, convert_clock_mark(disk, *old, clean_end == "yes", live, tolerant));
  return local_tables::set_setting(database, "clock-mark", mark);
}

// The test that 49c4b78 made at every start. Data format 1 compares numbered edits instead, which old files lack.
Status refuse_stale(const SchemaLog::Content& logged, SchemaVersion version, const ManifestState& manifest) {
  const std::set<FileId> dead(logged.dead.begin(), logged.dead.end());
  const auto is_dead = [&dead](const ManifestFile& file) { return dead.contains(file.id); };
  if (logged.version() <= version && std::ranges::none_of(manifest.live, is_dead)) return {};
  return fail(Errc::corrupt, "metadata.db is older than schema.log");
}

Status convert_tables(Disk& disk, SqliteDatabase& database, const std::optional<SchemaLog::Content>& logged,
                      bool tolerant, SchemaLog::Content& content) {
  TRY_STATUS(database.execute(kNewTables));
  TRY(ManifestState manifest, local_tables::manifest(database));
  TRY(content.catalog, local_tables::catalog(database));
  if (logged) TRY_STATUS(refuse_stale(*logged, content.version(), manifest));
  if (auto& snapshot = content.catalog.snapshot) {
    TRY(snapshot->command, convert_catalog_snapshot(snapshot->command));
  }
  for (CatalogRecord& record : content.catalog.commands) {
    TRY(record.command, convert_command(record.command));
  }
  TRY_STATUS(add_change_logs(content.catalog));
  TRY_STATUS(store_catalog(database, content.catalog));
  TRY_STATUS(store_sizes(disk, database, manifest.live));
  TRY_STATUS(store_clock_mark(disk, database, manifest.live, tolerant));
  content.flushed = std::move(manifest.flushed);
  content.dead = std::move(manifest.dead);
  return {};
}

Status copy_to_stage(Disk& disk, const std::string& path, bool tolerant) {
  TRY(const bool there, disk.exists(path));
  if (!there) return {};
  bool met_unreadable = false;  // the checksums of SQLite's pages tell
  TRY(const auto from, open_source(disk, path, tolerant, met_unreadable));
  TRY(const uint64_t size, from->size_now());
  TRY(const auto to, disk.open(staged(path), OpenMode::create));
  TRY_STATUS(copy_bytes(*from, *to, size));
  return to->sync_now();
}

Status check_format(SqliteDatabase& database) {
  TRY(auto format, database.query("PRAGMA user_version"));
  TRY(const bool row, format.step());
  if (row && format.number_at(0) == kLegacyFormat) return {};
  if (!row || format.number_at(0) == 0) return fail(Errc::corrupt, "metadata.db is missing or empty");
  return fail(
      Errc::invalid,
      "metadata.db has format " + std::to_string(format.number_at(0)) +
          ", so it does not belong to this schema.log. Remove the one of the two that was put back from a copy");
}

Result<SchemaLog::Content> convert_database(Env& env, const std::optional<SchemaLog::Content>& logged, bool tolerant) {
  TRY_STATUS(mend_sqlite_log(env.disk, staged(kDatabaseLog)));
  DiskReserve no_reserve(env.disk, env.log);
  SqliteVfs vfs(env, no_reserve);
  SchemaLog::Content content;
  {
    TRY(const auto database, SqliteDatabase::open(vfs, staged(kDatabase)));
    TRY_STATUS(local_tables::check(*database));
    TRY_STATUS(check_format(*database));
    TRY_STATUS(database->transaction([&] { return convert_tables(env.disk, *database, logged, tolerant, content); }));
    TRY_STATUS(database->execute("PRAGMA wal_checkpoint(RESTART)"));
  }
  TRY(const bool log_is_left, env.disk.exists(staged(kDatabaseLog)));
  if (log_is_left || vfs.sync_failed()) return fail(Errc::io, "cannot finish writing " + staged(kDatabase));
  return content;
}

Status stage_for_rebuild(Disk& disk) {
  TRY_STATUS(disk.make_directory(staged("quarantine")));
  for (const std::string name : {kDatabase, kDatabaseLog}) {
    TRY_STATUS(remove_if_present(disk, staged(name)));
    TRY(const bool there, disk.exists(name));
    if (there) TRY_STATUS(disk.link(name, staged("quarantine/49c4b78_" + name)));
  }
  return write_synced(disk, staged(kDatabase), {});
}

}  // namespace

Result<bool> has_legacy_database(Disk& disk) {
  TRY(uint32_t format, find_format(disk, kDatabase, 0, 1));
  if (format == 0) {
    TRY(format, find_format(disk, kDatabaseLog, kSqliteLogHeaderBytes + kSqliteFrameHeaderBytes, kFramesLookedAt));
  }
  return format == kLegacyFormat;
}

Result<SchemaLog::Content> stage_metadata(Env& env, bool tolerant) {
  LegacyView view(env.disk, LegacyView::Scope::all_files);
  auto read = SchemaLog::read(view);
  if (!read && read.error().code != Errc::corrupt && !(tolerant && read.error().code == Errc::io))
    return fail(read.error());
  std::optional<SchemaLog::Content> logged = read.value_or(std::nullopt);
  for (const char* name : {kDatabase, kDatabaseLog}) TRY_STATUS(copy_to_stage(env.disk, name, tolerant));

  auto content = convert_database(env, logged, tolerant);
  if (content && !read)
    env.log.warning("migration", read.error().detail + ". It is rewritten from metadata.db, and nothing is lost");
  if (content || content.error().code != Errc::corrupt) return content;
  if (!logged)
    return fail(Errc::corrupt,
                content.error().detail + ", and " + (read ? "schema.log is missing" : read.error().detail) +
                    ". Put back a copy of one of the two, or restore a snapshot into a new data directory");
  TRY_STATUS(add_change_logs(logged->catalog));
  TRY_STATUS(stage_for_rebuild(env.disk));
  env.log.warning("migration", content.error().detail +
                                   ". The node rebuilds it from the other files; the old one is kept in quarantine/");
  return *std::move(logged);
}

}  // namespace ringlet::migrate
