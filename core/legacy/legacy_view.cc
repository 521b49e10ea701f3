// Files are recognised by their bytes, not by their names.
#include "core/legacy/legacy_view.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/limits.h"
#include "core/env/read_file.h"
#include "core/legacy/legacy_sstable.h"
#include "core/legacy/read_only_file.h"

namespace ringlet::migrate {
namespace {

constexpr uint64_t kListBytesMax = std::max<uint64_t>(kSnapshotManifestBytesMax, 2 * kBackupLogBytesMax);

// The beginning of a file, followed by other bytes.
class SplicedFile final : public ReadOnlyFile {
 public:
  SplicedFile(std::unique_ptr<File> file, uint64_t offset, Bytes tail)
      : ReadOnlyFile(std::move(file)), offset_(offset), tail_(std::move(tail)) {}

  Result<uint64_t> size_now() override { return offset_ + tail_.size(); }

  Result<size_t> read_now(uint64_t offset, std::span<char> out) override {
    size_t done = 0;
    if (offset < offset_) {
      const auto wanted = static_cast<size_t>(std::min<uint64_t>(out.size(), offset_ - offset));
      TRY(done, file().read_now(offset, out.first(wanted)));
      if (done < wanted || done == out.size()) return done;
    }
    const auto in_tail = static_cast<size_t>(std::min<uint64_t>(offset + done - offset_, tail_.size()));
    return done + tail_.copy(out.data() + done, out.size() - done, in_tail);
  }

 private:
  const uint64_t offset_;
  const Bytes tail_;
};

struct Listing {
  uint64_t bytes = 0, footer_hash = 0;
};

Result<Listing> listing_of(Disk& disk, const std::string& path) {
  TRY(const auto file, disk.open(path, OpenMode::read));
  TRY(const uint64_t bytes, file->size_now());
  TRY(const Bytes footer, read_last_bytes(*file));
  return Listing{bytes, hash64(footer)};
}

}  // namespace

Result<std::optional<Bytes>> read_converted_list(Disk& disk, const std::string& path, Disk& converted,
                                                 const std::string& prefix, bool tolerant) {
  const std::string folder = path.substr(0, path.rfind('/') + 1);
  const Relist relist = [&](SnapshotFile& file) -> Status {
    const std::string sstable = folder + sstable_path(file.table, file.id).substr(std::string_view("sstables/").size());
    const auto old = listing_of(disk, sstable);
    if (!old && old.error().code != Errc::not_found && !tolerant) return fail(old.error());
    if (!old || old->bytes != file.bytes || old->footer_hash != file.footer_hash) return {};
    const auto now = listing_of(converted, prefix + sstable);
    if (!now) return now.error().code == Errc::not_found ? Status{} : fail(now.error());
    file.bytes = now->bytes;
    file.footer_hash = now->footer_hash;
    return {};
  };
  TRY(const Bytes bytes, read_file_now(disk, path, kListBytesMax));
  return convert_list(bytes, path, relist);
}

Result<std::unique_ptr<File>> LegacyView::open(const std::string& path, OpenMode mode) {
  const bool in_scope = scope_ == Scope::all_files || path.starts_with("snapshots/") || path.starts_with("backups/");
  if (mode != OpenMode::read || !in_scope) return disk_.open(path, mode);
  TRY(auto file, disk_.open(path, mode));
  // A file whose ends cannot be read is passed on as it is: its reader meets the error, and may salvage the rest.
  if (auto tail = convert_sstable_tail(*file); tail && *tail)
    return std::make_unique<SplicedFile>(std::move(file), (*tail)->offset, std::move((*tail)->bytes));
  Bytes magic(kMagicBytes, '\0');
  if (!file->read_now(0, magic) || !has_list_magic(magic)) return file;
  TRY(auto list, read_converted_list(disk_, path, *this, {}, true));
  if (!list) return file;
  return std::make_unique<SplicedFile>(std::move(file), 0, *std::move(list));
}

}  // namespace ringlet::migrate
