// Opening checks the footer and the properties, and walking a tree checks its index blocks. The leaves and the dictionary are checked here.
#include "core/storage/sstable/checksum_walk.h"

#include "core/base/checksum.h"

namespace ringlet {
namespace {

constexpr uint64_t kWalkWindowBytes = 64U << 10;
constexpr uint64_t kSkippedBytesPerByte = 64;  // skipping reads only the index, so a step may skip more than it checks

}  // namespace

Result<std::unique_ptr<ChecksumWalk>> ChecksumWalk::open(Disk& disk, const std::string& path, FileId id,
                                                         uint64_t resume_at) {
  TRY(const auto cached, disk.open(path, OpenMode::read));
  cached->drop_cached_now();
  SstableFile file{.path = path, .access = SstableAccess::background, .window_bytes = kIndexBlockBytes};
  TRY_STATUS(open_sstable(disk, file, id));
  return std::make_unique<ChecksumWalk>(std::move(file), resume_at);
}

ChecksumWalk::ChecksumWalk(SstableFile file, uint64_t resume_at)
    : file_(std::move(file)), source_(file_), tree_(source_), resume_at_(resume_at) {
  tree_.begin_seek(file_.footer.index, {});
}

Result<bool> ChecksumWalk::step(uint64_t bytes) {
  if (!file_.file->in_place_now().value_or(true)) return false;
  for (uint64_t cost = 0; cost < bytes;) {
    TRY(const Step found, tree_.settle());
    if (found == Step::end && is_in_filters_) {
      TRY_STATUS(check_block(file_.footer.dictionary));
      return false;
    }
    if (found == Step::end) {
      is_in_filters_ = true;
      tree_.begin_seek(file_.footer.filter, {});
      continue;
    }
    const BlockPlace place = tree_.entry().place;
    const bool is_skipped = position_ + place.bytes <= resume_at_;
    if (!is_skipped) TRY_STATUS(check_block(place));
    cost += is_skipped ? place.bytes / kSkippedBytesPerByte : place.bytes;
    position_ += place.bytes;
    TRY_STATUS(tree_.begin_next());
  }
  return true;
}

Status ChecksumWalk::check_block(const BlockPlace& place) {
  if (place.bytes <= kTrailerBytes) return corrupt_sstable(file_.path, place.offset, "a block is truncated");
  const uint64_t end = place.offset + place.bytes, checked_end = end - sizeof(uint32_t);
  RunningChecksum sum;
  sum.begin(checksum_seed(file_.footer.seed, place.offset));
  Bytes stored;
  for (uint64_t at = place.offset; at < end;) {
    const bool is_checked = at < checked_end;
    TRY(const BytesView part, bytes_at(at, (is_checked ? checked_end : end) - at));
    if (is_checked)
      sum.add(part);
    else
      stored += part;
    at += part.size();
  }
  if (load_little<uint32_t>(stored.data()) == sum.value()) return {};
  return corrupt_sstable(file_.path, place.offset, "a block fails its checksum");
}

Result<BytesView> ChecksumWalk::bytes_at(uint64_t offset, uint64_t count) {
  if (offset < window_at_ || offset - window_at_ >= window_.size()) {
    window_at_ = offset;
    window_.resize(is_in_filters_ ? std::min(count + sizeof(uint32_t), kWalkWindowBytes) : kWalkWindowBytes);
    const auto read = file_.file->read_now(offset, window_);
    window_.resize(read.value_or(0));
    TRY_STATUS(read);
    if (window_.empty()) return corrupt_sstable(file_.path, offset, "the file is truncated");
  }
  return BytesView(window_).substr(static_cast<size_t>(offset - window_at_), static_cast<size_t>(count));
}

}  // namespace ringlet
