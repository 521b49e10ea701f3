// Finds a block in the cache, the read-ahead window or the page cache, verifies its checksum and unpacks it. On a
// shard get() returns false where the medium must be read, and load() reads it.
#include "core/storage/sstable/sstable_source.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/storage/columns/column_block.h"

namespace ringlet {
namespace {

constexpr size_t kAheadBytesFirst = 32u << 10;
constexpr size_t kLargeHeadBytes = 64;  // room for the head of a large block, which usually has one entry
constexpr size_t kLargeBlocksInCacheLeast = 32;
constexpr size_t kHeadBytesSpare = 64;  // unused bytes before a block's head that are tolerated

bool is_large(BlockKind kind, size_t bytes) { return bytes >= kLargeBlockBytes && kind == BlockKind::data; }

}  // namespace

void SstableSource::scanning(bool backwards) {
  if (backwards != backwards_) ahead_bytes_ = 0;
  backwards_ = backwards;
  ahead_bytes_ = std::min(std::max(ahead_bytes_ * 2, kAheadBytesFirst), ahead_bytes_most_);
}

BytesView SstableSource::in_window(const BlockPlace& place) const {
  if (place.offset < window_at_ || place.offset - window_at_ > window_.size()) return {};
  const BytesView rest = BytesView(window_).substr(place.offset - window_at_);
  return rest.size() < place.bytes ? BytesView{} : rest.substr(0, place.bytes);
}

Result<SealedBlock> SstableSource::verify(BlockKind kind, const BlockPlace& place, BytesView stored) const {
  auto sealed = open_seal(kind, stored, file_.footer.seed, place.offset, file_.path);
  if (!sealed) file_.damage_met = true;
  return sealed;
}

// Unpacks a block to where it will lie in memory. Room is left before it for the head
// (sstable_block.h), whose size shows only then: about what the file's last blocks needed. Where that is too little,
// the block is copied once more.
Result<BlockCache::Handle> SstableSource::unpack(BlockKind kind, const BlockPlace& place, const SealedBlock& sealed,
                                                 BlockLayout& layout) const {
  if (sealed.codec == BlockCodec::columns) return prepare_columns(place, sealed.payload);
  const bool has_entries = kind == BlockKind::data || kind == BlockKind::index;
  size_t none = 0;
  size_t& room = has_entries ? file_.heads_bytes[kind == BlockKind::data ? 0 : 1] : none;
  BlockCache::Handle block = memory_for(room + sealed.bytes);
  char* const begin = block.room() + room;
  const Status unpacked = unpack_block(sealed, begin, place.offset, file_.path);
  if (!unpacked) file_.damage_met = true;
  TRY_STATUS(unpacked);
  if (!has_entries) return block;
  if (!layout.take({begin, sealed.bytes})) return corrupt(place, "a block of entries is corrupt");
  const size_t head = layout.head_bytes(), spare = room - std::min(room, head);
  if (head <= room) {
    layout.write_head(begin - head);
    block.trim(spare, sealed.bytes - layout.entries().size());
  } else {
    BlockCache::Handle larger = memory_for(head + layout.entries().size());
    layout.write_head(larger.room());
    layout.entries().copy(larger.room() + head, layout.entries().size());
    block = std::move(larger);
    room = head + kHeadBytesSpare / 2;
  }
  if (spare > kHeadBytesSpare) room -= spare / 16;
  return block;
}

// A large data block is read into the memory that it will keep, so that an uncompressed one is never in memory twice.
Result<BlockCache::Handle> SstableSource::unpack_in_place(const BlockPlace& place, BlockCache::Handle stored,
                                                          size_t read_bytes, BlockLayout& layout) const {
  if (read_bytes != place.bytes) return corrupt(place, "the file is truncated");
  char* const begin = stored.room() + kLargeHeadBytes;
  TRY(const SealedBlock sealed, verify(BlockKind::data, place, {begin, place.bytes}));
  if (sealed.codec != BlockCodec::plain || !layout.take(sealed.payload) || layout.head_bytes() > kLargeHeadBytes)
    return unpack(BlockKind::data, place, sealed, layout);
  MUST(sealed.payload.data() == begin);
  layout.write_head(begin - layout.head_bytes());
  stored.trim(kLargeHeadBytes - layout.head_bytes(), place.bytes - layout.entries().size());
  return stored;
}

Result<BlockCache::Handle> SstableSource::prepare_columns(const BlockPlace& place, BytesView payload) const {
  Bytes prepared;
  if (!columns::prepare_block(payload, prepared)) return corrupt(place, "a block of columns is corrupt");
  BlockCache::Handle block = memory_for(prepared.size());
  prepared.copy(block.room(), prepared.size());
  return block;
}

BlockCache::Handle SstableSource::memory_for(size_t bytes) const {
  return file_.cache != nullptr ? file_.cache->fresh(bytes) : BlockCache::unattached(bytes);
}

Result<bool> SstableSource::get(BlockKind kind, const BlockPlace& place, BlockCache::Handle& block) {
  if (place.offset > file_.blocks_end() || place.bytes > file_.blocks_end() - place.offset ||
      place.bytes <= kTrailerBytes) {
    return corrupt(place, "a block's offset is outside the file");
  }
  bytes_got_ += place.bytes;
  if (file_.access == SstableAccess::background) return get_background(kind, place, block);
  const CacheKey key{file_.footer.id, place.offset};
  block = file_.cache->find(key);
  if (block && !is_large(kind, block.bytes().size())) return true;
  const size_t cached_bytes = block ? block.bytes().size() : 0;
  block = {};  // or every read that waits at its gate could pin a large block
  for (const auto& [offset, loaded] : loaded_) {
    if (offset == place.offset) {
      block = loaded;
      return true;
    }
  }
  if (cached_bytes != 0 || is_large(kind, place.bytes)) return blocked_on(kind, place, cached_bytes);
  BlockLayout& layout = file_.cache->scratch().layout;
  BytesView stored = in_window(place);
  const bool read_before = !stored.empty() && !is_window_from_page_cache_;
  if (stored.empty()) {
    TRY(stored, read_cached(place));
    if (stored.empty()) return blocked_on(kind, place);
  }
  TRY(const SealedBlock sealed, verify(kind, place, stored));
  if (is_large(kind, sealed.bytes)) return blocked_on(kind, place, sealed.bytes);
  TRY(BlockCache::Handle fresh, unpack(kind, place, sealed, layout));
  using From = BlockCache::From;
  block = file_.cache->insert(key, std::move(fresh), read_before ? From::medium : From::page_cache);
  return true;
}

// A system call costs more than copying a block. So a scan that has found none of its last blocks in the cache reads several at a time.
Result<BytesView> SstableSource::read_cached(const BlockPlace& place) {
  constexpr size_t kCachedAheadBytesMost = 64u << 10, kIndexBlocksBytes = 8u << 10;
  const bool follows =
      place.offset <= last_read_end_ + kIndexBlocksBytes && place.offset + place.bytes > last_read_end_;
  const bool is_scan = !backwards_ && ahead_bytes_ != 0 && ahead_bytes_ == ahead_bytes_most_;
  if (!follows || !is_scan) bytes_in_a_row_ = 0;
  const size_t ahead = std::min({bytes_in_a_row_ / 4, ahead_bytes_, kCachedAheadBytesMost});
  const bool reads_ahead = ahead > place.bytes;
  const auto bytes =
      static_cast<size_t>(reads_ahead ? std::min<uint64_t>(ahead, file_.blocks_end() - place.offset) : place.bytes);
  Bytes& buffer = reads_ahead ? window_ : file_.cache->scratch().stored;
  if (reads_ahead || buffer.size() < bytes) resize_for_overwrite(buffer, bytes);
  const auto read = file_.file->read_cached(place.offset, {buffer.data(), bytes});
  const bool has_all = read && *read == bytes;
  if (reads_ahead) {
    window_at_ = place.offset;
    is_window_from_page_cache_ = true;
    if (!has_all) window_.clear();
  }
  TRY_STATUS(read);
  bytes_in_a_row_ = has_all ? bytes_in_a_row_ + bytes : 0;
  last_read_end_ = place.offset + bytes;
  return has_all ? BytesView(buffer).substr(0, place.bytes) : BytesView{};
}

bool SstableSource::blocked_on(BlockKind kind, const BlockPlace& place, size_t unpacked_bytes) {
  wanted_ = {kind, place, std::max<size_t>(place.bytes, unpacked_bytes)};
  return false;
}

Result<bool> SstableSource::get_background(BlockKind kind, const BlockPlace& place, BlockCache::Handle& block) {
  block = {};          // before the next one takes its memory
  BlockLayout layout;  // not kept: a merge has hundreds of sources
  if (is_large(kind, place.bytes) && in_window(place).empty()) {
    BlockCache::Handle stored = memory_for(kLargeHeadBytes + place.bytes);
    const std::span<char> into(stored.room() + kLargeHeadBytes, place.bytes);
    auto read = file_.file->read_now(place.offset, into);
    if (!read) read = file_.file->read_now(place.offset, into);
    TRY_STATUS(read);
    TRY(block, unpack_in_place(place, std::move(stored), *read, layout));
    return true;
  }
  if (in_window(place).empty()) {
    ahead_bytes_ = file_.window_bytes;
    plan_window(place);
    auto read = file_.file->read_now(window_at_, window_);
    if (!read)
      read = file_.file->read_now(window_at_, window_);  // scrub gives up what cannot be read: not for one hiccup
    TRY_STATUS(accept_window(place, read));
  }
  TRY(const SealedBlock sealed, verify(kind, place, in_window(place)));
  TRY(block, unpack(kind, place, sealed, layout));
  drop_large_window(place);
  return true;
}

// A window that held only one large block is of no use once that is unpacked, and a merge would keep one for each of its files.
void SstableSource::drop_large_window(const BlockPlace& place) {
  constexpr size_t kKeptBytes = 16u << 10;
  if (window_.size() == place.bytes && place.bytes > kKeptBytes) Bytes().swap(window_);
}

// The block, and what is read ahead of it in the direction of the scan.
void SstableSource::plan_window(const BlockPlace& place) {
  const uint64_t block_end = place.offset + place.bytes;
  const uint64_t most = std::max<uint64_t>(place.bytes, ahead_bytes_);
  const uint64_t start = backwards_ ? block_end - std::min(block_end, most) : place.offset;
  const uint64_t end = backwards_ ? block_end : std::min(file_.blocks_end(), start + most);
  window_at_ = start;
  is_window_from_page_cache_ = false;
  if (end - start > window_.capacity()) Bytes().swap(window_);  // growing would double it
  window_.resize(static_cast<size_t>(end - start));
}

Status SstableSource::accept_window(const BlockPlace& place, const Result<size_t>& read) {
  window_.resize(read ? *read : 0);
  TRY_STATUS(read);
  if (in_window(place).empty()) return corrupt(place, "the file is truncated");
  return {};
}

Task<Result<BlockCache::Handle>> SstableSource::load_large(BlockPlace place) {
  BlockCache::Handle stored = memory_for(kLargeHeadBytes + place.bytes);
  const std::span<char> into(stored.room() + kLargeHeadBytes, place.bytes);
  CO_TRY(const size_t read, co_await file_.file->read(place.offset, into));
  co_return unpack_in_place(place, std::move(stored), read, file_.cache->scratch().layout);
}

Task<Status> SstableSource::load(const RequestContext& context) {
  CO_TRY_STATUS(context.check());
  const auto [kind, place, bytes] = wanted_;
  MUST(place.bytes > 0);
  const CacheKey key{file_.footer.id, place.offset};
  BlockCache::Handle block;
  if (is_large(kind, bytes)) {
    CO_TRY_STATUS(co_await admit_large_row(bytes, context));
    block = file_.cache->find(key);
  }
  if (!block) {
    if (is_large(kind, place.bytes)) {
      CO_TRY(block, co_await load_large(place));
    } else {
      plan_window(place);
      const std::span<char> into(window_);
      const auto read = co_await file_.file->read(window_at_, into);
      CO_TRY_STATUS(accept_window(place, read));
      CO_TRY(const SealedBlock sealed, verify(kind, place, in_window(place)));
      if (is_large(kind, sealed.bytes)) CO_TRY_STATUS(co_await admit_large_row(sealed.bytes, context));
      CO_TRY(block, unpack(kind, place, sealed, file_.cache->scratch().layout));
      drop_large_window(place);
    }
    // The small blocks that it would evict do not return their memory to the system, so the cache would take its share twice.
    const bool is_oversized = is_large(kind, block.bytes().size()) && !file_.cache->pinned(file_.footer.id) &&
                              block.bytes().size() > file_.cache->counts().capacity_bytes / kLargeBlocksInCacheLeast;
    if (!is_oversized) block = file_.cache->insert(key, std::move(block));
  }
  loaded_.emplace_back(place.offset, std::move(block));
  co_return Status{};
}

}  // namespace ringlet
