// An sstable is copied with a provisional tail, checked and scanned as a file of the new format, and then gets its final tail.
#include "core/legacy/stage_files.h"

#include <set>

#include "core/base/checksum.h"
#include "core/legacy/legacy_sstable.h"
#include "core/legacy/legacy_view.h"
#include "core/legacy/staging.h"
#include "core/storage/sstable/sstable_format.h"

namespace ringlet::migrate {
namespace {

constexpr const char* kCopy = "migration-49c4b78/done/unfinished";
constexpr uint64_t kSlackBytes = 8u << 10;  // for each new file: its last block, and its share of a folder
constexpr uint64_t kLinkBytes = 512;        // and for each further name

bool is_sstable(const std::string& path) { return path.ends_with(".sst"); }
bool is_list(const std::string& path) { return path.ends_with("/manifest") || path.ends_with("/log"); }

Status for_each_data_file(Disk& disk, const VisitFile& visit) {
  for (const char* folder : {"sstables", "snapshots", "backups"}) TRY_STATUS(for_each_file(disk, folder, visit));
  return {};
}

// A footer holds the ids of file and manifest, so equal footers mean copies of one sstable.
std::string done_path(BytesView old_footer) { return kDoneFolder + ("/" + std::to_string(hash64(old_footer))); }

class SstableStager {
 public:
  SstableStager(Env& env, uint64_t total_bytes, bool tolerant, const MigrationProgress& progress)
      : disk_(env.disk), log_(env.log), total_bytes_(total_bytes), tolerant_(tolerant), progress_(progress) {}

  Status stage(const std::string& path) {
    bool met_unreadable = false;
    TRY(const auto old, open_source(disk_, path, tolerant_, met_unreadable));
    TRY(const Bytes footer, read_last_bytes(*old));
    if (!is_legacy_footer(footer) && !met_unreadable) return {};  // the node reports a damaged footer by itself
    TRY_STATUS(disk_.make_directory(folder_of(staged(path))));
    const std::string done = done_path(footer);
    TRY(const bool is_done, disk_.exists(done));
    if (is_done) return disk_.link(done, staged(path));

    TRY(const Status intact, convert(*old));
    if (intact && !met_unreadable) {
      TRY_STATUS(disk_.rename(kCopy, done));
      TRY_STATUS(disk_.sync_directory(kDoneFolder));
      return disk_.link(done, staged(path));
    }
    // Another copy of this sstable may be intact, so a damaged one is not shared.
    TRY_STATUS(disk_.rename(kCopy, staged(path)));
    std::string warning =
        path + " is damaged, and was migrated with its damage. Run `ringlet scrub` to save what can be read";
    if (met_unreadable) {
      std::string kept = path;
      std::ranges::replace(kept, '/', '_');
      kept = "quarantine/49c4b78_" + kept;
      TRY_STATUS(disk_.make_directory(staged("quarantine")));
      TRY_STATUS(disk_.link(path, staged(kept)));
      warning += ". Some of its sectors cannot be read; the original is kept as " + kept;
    }
    log_.warning("migration", warning);
    return {};
  }

 private:
  // Writes and syncs kCopy. The inner status tells whether the sstable is intact.
  Result<Status> convert(File& old) {
    TRY(const uint64_t size, old.size_now());
    TRY(const auto provisional, convert_sstable_tail(old));
    const SstableTail tail = provisional.value_or(SstableTail{.offset = size});
    TRY_STATUS(remove_if_present(disk_, kCopy));
    TRY(const auto copy, disk_.open(kCopy, OpenMode::create));
    TRY_STATUS(copy_bytes(old, *copy, tail.offset, [this](uint64_t bytes) { return advance(bytes); }));
    if (!tail.bytes.empty()) TRY_STATUS(copy->write_now(tail.offset, tail.bytes));

    const auto scanned = scan_copy(*copy);
    if (!scanned && scanned.error().code != Errc::corrupt) return fail(scanned.error());
    if (scanned) {
      TRY(const auto exact, convert_sstable_tail(old, *scanned));
      if (!exact || exact->offset != tail.offset) return fail(Errc::io, "an sstable reads differently each time");
      TRY_STATUS(copy->write_now(exact->offset, exact->bytes));
      TRY_STATUS(copy->truncate_now(exact->file_bytes()));
    }
    TRY_STATUS(copy->sync_now());
    return Result<Status>(std::in_place, scanned ? Status{} : fail(scanned.error()));
  }

  Result<ScannedStatistics> scan_copy(File& copy) {
    TRY(const Bytes last_bytes, read_last_bytes(copy));
    TRY(const Footer footer, decode_footer(last_bytes, kCopy));
    TRY(const auto reader, SstableReader::open_at(disk_, kCopy, footer.id));
    return scan_sstable(*reader);
  }

  Status advance(uint64_t bytes) {
    done_bytes_ = std::min(total_bytes_, done_bytes_ + bytes);
    if (progress_ && !progress_(done_bytes_, total_bytes_)) return fail(Errc::cancelled, "the node was told to stop");
    return {};
  }

  Disk& disk_;
  Log& log_;
  const uint64_t total_bytes_;
  const bool tolerant_;
  const MigrationProgress& progress_;
  uint64_t done_bytes_ = 0;
};

// A damaged manifest or log stays as it is: a restore from it reports the corruption.
Status stage_list(Env& env, const std::string& path, bool tolerant) {
  const auto converted = read_converted_list(env.disk, path, env.disk, kStagedPrefix, tolerant);
  if (converted) return *converted ? write_synced(env.disk, staged(path), **converted) : Status{};
  const Errc why = converted.error().code;
  if (why != Errc::corrupt && !(why == Errc::io && tolerant)) return fail(converted.error());
  env.log.warning("migration", converted.error().detail + ". Nothing can be restored from " + folder_of(path));
  return {};
}

}  // namespace

Result<StagingNeeds> measure_files(Disk& disk) {
  StagingNeeds needs;
  std::set<uint64_t> counted;  // hashes of footers
  const VisitFile measure = [&](const std::string& path) -> Status {
    if (!is_sstable(path) && !is_list(path)) return {};
    bool met_unreadable = false;
    TRY(const auto file, open_source(disk, path, true, met_unreadable));
    TRY(const uint64_t size, file->size_now());
    needs.disk_bytes += kLinkBytes;
    if (is_sstable(path)) {
      TRY(const Bytes footer, read_last_bytes(*file));
      TRY(const bool is_done, disk.exists(done_path(footer)));
      if (!met_unreadable && (!is_legacy_footer(footer) || is_done || !counted.insert(hash64(footer)).second))
        return {};
      needs.sstable_bytes += size;
    }
    needs.disk_bytes += size + kSlackBytes;
    return {};
  };
  TRY_STATUS(for_each_data_file(disk, measure));
  return needs;
}

Status stage_files(Env& env, const StagingNeeds& needs, bool tolerant, const MigrationProgress& progress) {
  SstableStager stager(env, needs.sstable_bytes, tolerant, progress);
  TRY_STATUS(for_each_data_file(
      env.disk, [&](const std::string& path) { return is_sstable(path) ? stager.stage(path) : Status{}; }));
  return for_each_data_file(
      env.disk, [&](const std::string& path) { return is_list(path) ? stage_list(env, path, tolerant) : Status{}; });
}

}  // namespace ringlet::migrate
