// Finds a block in the cache, the read-ahead window or the page cache, verifies its checksum and unpacks it. On a
// shard get() returns false where the medium must be read, and load() reads it.
#include "core/storage/sstable/sstable_source.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/storage/columns/column_block.h"

namespace ringlet {
namespace {

constexpr size_t kAheadBytesFirst = 32u << 10;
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
  if (large_ && kind == BlockKind::data && place.offset != large_offset_) [[unlikely]]
    large_.release();
  if (block) return true;
  for (const auto& [offset, loaded] : loaded_) {
    if (offset == place.offset) {
      block = loaded;
      return true;
    }
  }
  if (is_large(kind, place.bytes)) return blocked_on(kind, place);
  BlockCache::Scratch& scratch = file_.cache->scratch();
  BytesView stored = in_window(place);
  const bool read_before = !stored.empty();
  if (!read_before) {
    if (scratch.stored.size() < place.bytes) scratch.stored.resize(place.bytes);
    const std::span<char> into(scratch.stored.data(), place.bytes);
    TRY(const auto read, file_.file->read_cached(place.offset, into));
    if (read != place.bytes) return blocked_on(kind, place);
    stored = {into.data(), into.size()};
  }
  TRY(const SealedBlock sealed, verify(kind, place, stored));
  if (is_large(kind, sealed.bytes)) return blocked_on(kind, place);
  TRY(BlockCache::Handle fresh, unpack(kind, place, sealed, scratch.layout));
  using From = BlockCache::From;
  block = file_.cache->insert(key, std::move(fresh), read_before ? From::medium : From::page_cache);
  return true;
}

bool SstableSource::needs_share(BlockKind kind, size_t bytes) const {
  return is_large(kind, bytes) && of_one_partition_ && file_.cache->large_blocks() != nullptr;
}

bool SstableSource::blocked_on(BlockKind kind, const BlockPlace& place) {
  wanted_ = {kind, place};
  return false;
}

Result<bool> SstableSource::get_background(BlockKind kind, const BlockPlace& place, BlockCache::Handle& block) {
  block = {};  // before the next one takes its memory
  if (in_window(place).empty()) {
    ahead_bytes_ = file_.window_bytes;
    plan_window(place);
    auto read = file_.file->read_now(window_at_, window_);
    if (!read)
      read = file_.file->read_now(window_at_, window_);  // scrub gives up what cannot be read: not for one hiccup
    TRY_STATUS(accept_window(place, read));
  }
  BlockLayout layout;  // not kept: a merge has hundreds of sources
  TRY(const SealedBlock sealed, verify(kind, place, in_window(place)));
  TRY(block, unpack(kind, place, sealed, layout));
  drop_large_window();
  return true;
}

// A window that is larger than any read-ahead held one large block, which is unpacked now.
void SstableSource::drop_large_window() {
  if (window_.capacity() > 2 * std::max(file_.window_bytes, ahead_bytes_most_)) Bytes().swap(window_);
}

// The block, and what is read ahead of it in the direction of the scan.
void SstableSource::plan_window(const BlockPlace& place) {
  const uint64_t block_end = place.offset + place.bytes;
  const uint64_t most = std::max<uint64_t>(place.bytes, ahead_bytes_);
  const uint64_t start = backwards_ ? block_end - std::min(block_end, most) : place.offset;
  const uint64_t end = backwards_ ? block_end : std::min(file_.blocks_end(), start + most);
  window_at_ = start;
  window_.resize(static_cast<size_t>(end - start));
}

Status SstableSource::accept_window(const BlockPlace& place, const Result<size_t>& read) {
  window_.resize(read ? *read : 0);
  TRY_STATUS(read);
  if (in_window(place).empty()) return corrupt(place, "the file is truncated");
  return {};
}

Task<Status> SstableSource::load(const RequestContext& context) {
  CO_TRY_STATUS(context.check());
  const Wanted wanted = wanted_;
  MUST(wanted.place.bytes > 0);
  ByteSemaphore* const large_blocks = file_.cache->large_blocks();
  if (wanted.kind == BlockKind::data) large_offset_ = wanted.place.offset;
  if (needs_share(wanted.kind, wanted.place.bytes))  // as stored, and unpacked
    CO_TRY_STATUS(co_await admit_large_block(*large_blocks, 2 * size_t{wanted.place.bytes}, context, large_));
  plan_window(wanted.place);
  const std::span<char> into(window_);
  const auto read = co_await file_.file->read(window_at_, into);
  CO_TRY_STATUS(accept_window(wanted.place, read));
  CO_TRY(const SealedBlock sealed, verify(wanted.kind, wanted.place, in_window(wanted.place)));
  if (needs_share(wanted.kind, sealed.bytes) && (!large_ || sealed.packed))
    CO_TRY_STATUS(co_await admit_large_block(*large_blocks, wanted.place.bytes + sealed.bytes, context, large_));
  CO_TRY(BlockCache::Handle fresh, unpack(wanted.kind, wanted.place, sealed, file_.cache->scratch().layout));
  drop_large_window();
  const CacheKey key{file_.footer.id, wanted.place.offset};
  loaded_.emplace_back(wanted.place.offset, file_.cache->insert(key, std::move(fresh)));
  co_return Status{};
}

}  // namespace ringlet
