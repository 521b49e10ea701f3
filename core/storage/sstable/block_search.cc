// Tries each place where a trailer may stand, and adds up the checksum on the way, so that a block is read once however large it is.
#include "core/storage/sstable/block_search.h"

#include <algorithm>

#include "core/base/limits.h"

namespace ringlet {
namespace {

constexpr size_t kReadBytes = 64u << 10;
constexpr size_t kChecksumBytes = 4;
constexpr size_t kBlockBytesMax =
    2 * kMutationBytesMax;  // one row fills a block alone, and merges make rows of several writes

}  // namespace

Result<std::optional<BlockSearch::Found>> BlockSearch::next() {
  sum_.begin(checksum_seed(seed_, at_));
  size_t summed = 0;
  for (size_t bytes = kTrailerBytes + 1; bytes <= kBlockBytesMax; ++bytes) {
    if (bytes > ahead_.size()) {
      TRY(const bool more, read_on());
      if (!more) break;
    }
    const size_t checked = bytes - kChecksumBytes;
    const auto kind = kind_of_mark(ahead_[checked - 1]);
    if (!kind) continue;
    sum_.add(BytesView(ahead_).substr(summed, checked - summed));
    summed = checked;
    if (sum_.value() != load_little<uint32_t>(ahead_.data() + checked)) continue;
    const Found found{*kind, {at_, static_cast<uint32_t>(bytes)}};
    at_ += bytes;
    ahead_.erase(0, bytes);
    return found;
  }
  return std::nullopt;
}

Result<bool> BlockSearch::read_on() {
  const size_t had = ahead_.size();
  ahead_.resize(had + kReadBytes);
  const auto read = file_.read_now(at_ + had, std::span<char>(ahead_).subspan(had));
  ahead_.resize(had + read.value_or(0));
  TRY_STATUS(read);
  return *read > 0;
}

}  // namespace ringlet
