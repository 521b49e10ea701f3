// Finds out from the directory alone which step comes next, so that there is no journal that could disagree with it.
#include "core/legacy/migration.h"

#include <tuple>

#include "core/base/numbers.h"
#include "core/legacy/legacy_lists.h"
#include "core/legacy/legacy_metadata.h"
#include "core/legacy/migration_mark.h"
#include "core/legacy/stage_files.h"
#include "core/legacy/staging.h"

namespace ringlet::migrate {
namespace {

constexpr std::string_view kComponent = "migration";
constexpr uint64_t kSpareBytes = 1u << 20;  // for folders, marks and SQLite's changes

enum class Step : uint8_t { nothing, migrate, install, clean_up };
enum class SchemaLogIs : uint8_t { legacy, later, unusable };

SchemaLogIs look_at_schema_log(Disk& disk) {
  Bytes header(kRecordLogHeaderBytes, '\0');
  const auto file = disk.open(std::string(SchemaLog::kFile), OpenMode::read);
  if (!file || !(*file)->read_now(0, header)) return SchemaLogIs::unusable;
  if (is_legacy_schema_log(header)) return SchemaLogIs::legacy;
  const auto any_version = RecordLogReader::open({"RINGSCHM", 0}, header, {});
  return !any_version && any_version.error().code == Errc::corrupt ? SchemaLogIs::unusable : SchemaLogIs::later;
}

Result<Step> next_step(Disk& disk) {
  const SchemaLogIs schema_log = look_at_schema_log(disk);
  if (schema_log == SchemaLogIs::legacy) return Step::migrate;
  TRY(const bool has_staging, disk.exists(kStagingFolder));
  bool is_ready = false;
  if (has_staging) {
    TRY(is_ready, disk.exists(kReadyFile));
  }
  if (schema_log == SchemaLogIs::unusable) {
    // With `ready` there, only schema.log tells whether the commit has happened. An error that may pass must not decide that.
    if (is_ready && disk.exists(std::string(SchemaLog::kFile)).value_or(true)) {
      const auto read = SchemaLog::read(disk);
      if (read || read.error().code != Errc::corrupt)
        return fail(Errc::io, "cannot read schema.log, which tells how far the migration is: check the disk");
    }
    TRY(const bool is_legacy, has_legacy_database(disk));
    if (is_legacy) return Step::migrate;
  }
  if (is_ready) return Step::install;
  return has_staging ? Step::clean_up : Step::nothing;
}

Result<StagingNeeds> measure(Disk& disk) {
  TRY(StagingNeeds needs, measure_files(disk));
  needs.disk_bytes += kSpareBytes;
  for (const char* name : {"metadata.db", "metadata.db-wal", "schema.log"}) {
    const auto file = disk.open(name, OpenMode::read);
    if (file) needs.disk_bytes += 2 * (*file)->size_now().value_or(0);  // a copy, and what SQLite logs of it
  }
  return needs;
}

// What an earlier attempt has left may be of no use any more, and gives way first.
Result<StagingNeeds> make_sure_of_space(Disk& disk) {
  for (;;) {
    TRY(const StagingNeeds needs, measure(disk));
    TRY(const DiskSpace space, disk.space());
    if (needs.disk_bytes <= space.free_bytes) return needs;
    TRY(const bool has_staging, disk.exists(kStagingFolder));
    if (!has_staging)
      return fail(Errc::no_space, "it needs " + byte_size(needs.disk_bytes) + " of free space, and " +
                                      byte_size(space.free_bytes) + " are free. Free " +
                                      byte_size(needs.disk_bytes - space.free_bytes) +
                                      " more, for example by moving snapshots/ and backups/ to another disk");
    TRY_STATUS(remove_staging(disk));
  }
}

// Returns what the new schema.log must hold.
Result<SchemaLog::Content> prepare(Env& env, const MigrationProgress& progress) {
  TRY(const StagingNeeds needs, make_sure_of_space(env.disk));
  TRY(const bool tolerant, env.disk.exists(kRetriedFile));
  env.log.info(kComponent, "migrating the data directory of release 49c4b78: " + byte_size(needs.sstable_bytes) +
                               " of sstables to convert");
  TRY_STATUS(begin_staging(env.disk));
  TRY_STATUS(stage_files(env, needs, tolerant, progress));
  TRY(SchemaLog::Content content, stage_metadata(env, tolerant));
  TRY_STATUS(write_synced(env.disk, staged(kMigrationMarkFile),
                          "Release 49c4b78 made this data directory. Keep this file.\n"));
  TRY_STATUS(finish_staging(env.disk));
  return content;
}

// The commit of an earlier start may not be durable, if that start was killed or its sync failed.
Status commit_again(Disk& disk) {
  const auto content = SchemaLog::read(disk);
  if (!content) return content.error().code == Errc::corrupt ? Status{} : fail(content.error());
  return *content ? SchemaLog(disk).rewrite(**content) : Status{};
}

Error give_up(Disk& disk, const Error& why, bool sync_failed) {
  const bool may_resume = why.code == Errc::io || why.code == Errc::cancelled;
  // 49c4b78 needs the space, and nothing may be built on what a failed sync should have saved.
  if (!may_resume || sync_failed) std::ignore = remove_staging(disk);
  if (why.code == Errc::io && !sync_failed && write_synced(disk, kRetriedFile, {}))
    std::ignore = disk.sync_directory(kStagingFolder);
  return {why.code, "cannot migrate " + disk.place() + " from release 49c4b78: " + why.detail +
                        ". The data is unchanged, and that release can still open it" +
                        (may_resume ? ". The next start resumes the migration" : "")};
}

Error unfinished(Disk& disk, const Error& why) {
  return {why.code, "cannot finish migrating " + disk.place() + " from release 49c4b78: " + why.detail +
                        ". Nothing is lost, and the next start of this release resumes the migration"};
}

}  // namespace

Status migrate_directory(Env& env, const MigrationProgress& progress) {
  Disk& disk = env.disk;
  TRY(const Step before_lock, next_step(disk));
  if (before_lock == Step::nothing) return {};
  TRY(const auto lock, disk.lock("LOCK"));
  TRY(const Step step, next_step(disk));
  if (step == Step::nothing || step == Step::clean_up) return remove_staging(disk);
  Status done;
  if (step == Step::migrate) {
    const uint64_t failed_syncs = disk.failed_syncs();
    const auto content = prepare(env, progress);
    if (!content) return fail(give_up(disk, content.error(), disk.failed_syncs() != failed_syncs));
    done = SchemaLog(disk).rewrite(*content);
  } else {
    done = commit_again(disk);
  }
  if (done) done = install_staged(disk);
  if (!done) return fail(unfinished(disk, done.error()));
  env.log.info(kComponent, "the data directory is migrated; release 49c4b78 cannot open it any more");
  return {};
}

}  // namespace ringlet::migrate
