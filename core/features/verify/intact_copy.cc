// The copy must agree with the manifest, and with what can still be read of the original: its statistics, or else its first block.
#include "core/features/verify/intact_copy.h"

#include "core/env/executor.h"
#include "core/storage/engine.h"
#include "core/storage/sstable/block_search.h"
#include "core/storage/sstable/sstable_source.h"

namespace ringlet {
namespace {

// The trailer of the first block, with its checksum. Empty if that block is not intact.
Bytes first_trailer(Disk& disk, const std::string& path, uint64_t seed) {
  const auto file = disk.open(path, OpenMode::read);
  if (!file) return {};
  const auto block = BlockSearch(**file, seed).next().value_or(std::nullopt);
  Bytes trailer(kTrailerBytes, '\0');
  return block && (*file)->read_now(block->place.bytes - kTrailerBytes, trailer) ? trailer : Bytes();
}

Result<bool> is_same_file(Disk& disk, const std::string& path, const SstableReader& copy, const ManifestFile& wanted) {
  const ManifestFile found = manifest_file(wanted.table, copy);
  if (found.bytes != wanted.bytes || found.first_token != wanted.first_token || found.last_token != wanted.last_token ||
      found.shard != wanted.shard || found.shard_count != wanted.shard_count)
    return false;
  const std::string original_path = sstable_path(wanted.table, wanted.id);
  if (const auto original = SstableReader::open_at(disk, original_path, wanted.id))
    return (*original)->manifest() == copy.manifest() && (*original)->statistics() == copy.statistics();
  TRY(const Footer footer, read_footer(*copy.file(), path, wanted.id));
  const Bytes trailer = first_trailer(disk, original_path, footer.seed);
  return trailer.empty() || trailer == first_trailer(disk, path, footer.seed);
}

}  // namespace

Task<Status> check_intact_copy(Disk& disk, std::string path, ManifestFile wanted, const std::atomic<bool>& stopping) {
  CO_TRY(const auto cached, disk.open(path, OpenMode::read));
  cached->drop_cached_now();
  CO_TRY(const auto copy, SstableReader::open_at(disk, path, wanted.id));
  CO_TRY(const bool is_same, is_same_file(disk, path, *copy, wanted));
  if (!is_same) co_return fail(Errc::invalid, path + " is another file with the same number");
  CO_TRY(const auto check, copy->check());
  for (bool more = true; more;) {
    if (stopping) co_return fail(Errc::cancelled, "the node is shutting down");
    CO_TRY(more, check->step());
    co_await Executor::current()->yield_if_due();
  }
  co_return Status{};
}

}  // namespace ringlet
