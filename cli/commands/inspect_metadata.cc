// A file is known by its first bytes, or by its name where those are damaged. It is read with the code that the node itself has for it;
// what that cannot read is a line of `damage`, and the rest is told all the same.
#include "cli/commands/inspect_metadata.h"

#include "core/env/read_file.h"
#include "core/legacy/legacy_view.h"
#include "core/replication/repair/hint_format.h"
#include "core/replication/repair/hints.h"
#include "core/snapshot/backup_log.h"
#include "core/storage/metadata/disk_reserve.h"
#include "core/storage/metadata/schema_log.h"
#include "core/storage/metadata/sqlite_file.h"
#include "core/storage/metadata/sqlite_vfs.h"

namespace ringlet::cli {
namespace {

constexpr size_t kLogHeaderBytes = 32, kFrameHeaderBytes = 24;  // of SQLite's write-ahead log
constexpr size_t kDamageMax = 1000;                             // further pages are not told one by one

constexpr size_t kDatabaseFormatAt = 60;  // SQLite's user_version, in its first page

// A file that cannot be decoded is damaged, unless it is of another version.
Result<MetadataFacts> undecodable(MetadataFacts found, const Error& why) {
  if (why.code == Errc::invalid) return fail(why);
  found.damage.push_back(why.detail);
  return found;
}

Result<Bytes> read_converted(OneFileDisk& disk, const std::string& path) {
  migrate::LegacyView view(disk, migrate::LegacyView::Scope::all_files);
  return read_file_now(view, path);
}

SqliteFile sqlite_file(OneFileDisk& disk, const std::string& path, SqliteFileKind kind, std::unique_ptr<File> file) {
  return SqliteFile(disk, path, kind, std::move(file), false);
}

Result<MetadataFacts> inspect_database(OneFileDisk& disk, const std::string& path) {
  MetadataFacts found{.kind = "metadata.db"};
  TRY(auto file, disk.open(path, OpenMode::read));
  TRY(const uint64_t size, file->size_now());
  SqliteFile database = sqlite_file(disk, path, SqliteFileKind::database, std::move(file));
  Bytes page(kSqlitePageBytes, '\0');
  const uint64_t pages = size / kSqlitePageBytes;
  for (uint64_t n = 0; n < pages && found.damage.size() < kDamageMax; ++n)
    if (const auto read = database.read(n * kSqlitePageBytes, page); !read) found.damage.push_back(read.error().detail);
  if (size % kSqlitePageBytes != 0) found.damage.push_back(path + ": ends in the middle of a page");
  found.facts = {{"file_bytes", size}, {"pages", pages}};
  // Until the first checkpoint the format is only in the write-ahead log.
  const uint32_t format = pages > 0 && database.read(0, page) ? load_big<uint32_t>(page.data() + kDatabaseFormatAt) : 0;
  if (format != 0) found.facts.emplace_back("format_version", uint64_t{format});
  return found;
}

// Frames that an earlier use of the file left behind fail their checksums like damaged ones: the first such is the end.
Result<MetadataFacts> inspect_write_ahead_log(OneFileDisk& disk, const std::string& path) {
  TRY(auto file, disk.open(path, OpenMode::read));
  TRY(const uint64_t size, file->size_now());
  SqliteFile log = sqlite_file(disk, path, SqliteFileKind::write_ahead_log, std::move(file));
  Bytes page(kSqlitePageBytes, '\0');
  uint64_t frames = 0, at = kLogHeaderBytes + kFrameHeaderBytes;
  for (; at + kSqlitePageBytes <= size; at += kFrameHeaderBytes + kSqlitePageBytes, ++frames)
    if (!log.read(at, page)) break;
  return MetadataFacts{"write-ahead log of metadata.db", {{"file_bytes", size}, {"frames", frames}}, {}};
}

Result<MetadataFacts> inspect_schema_log(OneFileDisk& disk) {
  MetadataFacts found{.kind = "schema log"};
  disk.answer_to(std::string(SchemaLog::kFile));
  migrate::LegacyView view(disk, migrate::LegacyView::Scope::all_files);
  const auto content = SchemaLog::read(view);
  if (!content) return undecodable(found, content.error());
  if (!*content) return undecodable(found, {Errc::corrupt, "the schema log is empty"});
  found.facts = {{"schema_version", (*content)->version().raw},
                 {"commands", uint64_t{(*content)->catalog.commands.size()}},
                 {"truncations", uint64_t{(*content)->flushed.size()}},
                 {"dead_files", uint64_t{(*content)->dead.size()}},
                 {"torn_bytes", uint64_t{(*content)->torn_bytes}}};
  return found;
}

Result<MetadataFacts> inspect_manifest(OneFileDisk& disk, const std::string& path) {
  MetadataFacts found{.kind = "snapshot manifest"};
  const auto bytes = read_converted(disk, path);
  if (!bytes && bytes.error().code != Errc::corrupt) return fail(bytes.error());
  const auto manifest = bytes ? decode_snapshot(*bytes, path) : fail(bytes.error());
  if (!manifest) return undecodable(found, manifest.error());
  found.facts = {{"taken_at_us", static_cast<uint64_t>(manifest->taken_at.raw)},
                 {"shards", uint64_t{manifest->shards}},
                 {"backup_run", manifest->backups.number},
                 {"files", uint64_t{manifest->files.size()}},
                 {"bytes", manifest->bytes()}};
  return found;
}

Result<MetadataFacts> inspect_backup_log(OneFileDisk& disk, const std::string& path) {
  MetadataFacts found{.kind = "log of backups"};
  const auto bytes = read_converted(disk, path);
  if (!bytes && bytes.error().code != Errc::corrupt) return fail(bytes.error());
  const auto run = bytes ? decode_backup_run(*bytes, path) : fail(bytes.error());
  if (!run) return undecodable(found, run.error());
  uint64_t files = 0, file_bytes = 0, truncations = 0;
  for (const BackupRecord& record : run->records) {
    const auto* one = std::get_if<SnapshotFile>(&record.what);
    files += one != nullptr ? 1 : 0;
    file_bytes += one != nullptr ? one->bytes : 0;
    truncations += std::holds_alternative<FlushedThrough>(record.what) ? 1 : 0;
  }
  const BackupBegins& begins = run->begins();
  found.facts = {{"run", begins.place.number},
                 {"of_restore", uint64_t{begins.of_restore}},
                 {"goes_on_from", begins.previous.number},
                 {"gap_before", begins.why},
                 {"began_at_us", static_cast<uint64_t>(run->records.front().at.raw)},
                 {"records", uint64_t{run->records.size()}},
                 {"files", files},
                 {"bytes", file_bytes},
                 {"truncations", truncations},
                 {"torn_bytes", run->torn_bytes}};
  return found;
}

Result<MetadataFacts> inspect_hints(OneFileDisk& disk, const std::string& path) {
  TRY(const Bytes bytes, read_file_now(disk, path));
  TRY_STATUS(check_hint_version(bytes, path));
  const HintFile file = decode_hints(bytes);
  MetadataFacts found{"hints", {{"file_bytes", uint64_t{bytes.size()}}, {"writes", uint64_t{file.hints.size()}}}, {}};
  if (file.damaged) found.damage.push_back(path + " is damaged after " + std::to_string(file.hints.size()) + " writes");
  return found;
}

}  // namespace

Result<MetadataFacts> inspect_metadata(OneFileDisk& disk, const std::string& path, BytesView magic) {
  const auto named = [&](std::string_view name) { return path == name || path.ends_with("/" + std::string(name)); };
  TRY(const auto file, disk.open(path, OpenMode::read));
  TRY(const uint64_t size, file->size_now());
  if (size == 0 && named(LocalStore::kFile))
    return MetadataFacts{
        "metadata.db", {{"file_bytes", size}}, {path + " is empty: the next start rebuilds it from the other files"}};
  if (magic.starts_with("SQLite f") || named(LocalStore::kFile)) return inspect_database(disk, path);
  if (magic.starts_with("\x37\x7F\x06")) return inspect_write_ahead_log(disk, path);
  if (magic == "RINGSCHM" || named(SchemaLog::kFile)) return inspect_schema_log(disk);
  if (magic == "RINGSNAP" || named("manifest")) return inspect_manifest(disk, path);
  if (magic == "RINGBACK" || named("log")) return inspect_backup_log(disk, path);
  if (magic == "RINGHINT") return inspect_hints(disk, path);
  if (named(DiskReserve::kFile)) return MetadataFacts{"space kept back for a full disk", {{"file_bytes", size}}, {}};
  if (named("LOCK")) return MetadataFacts{"lock of a data directory", {{"file_bytes", size}}, {}};
  return fail(Errc::invalid, path +
                                 " cannot be inspected: it is neither a commit log segment, sstable, metadata.db, "
                                 "schema.log, manifest, hints nor log of backups");
}

}  // namespace ringlet::cli
