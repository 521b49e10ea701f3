// Where one stream's blocks come from. On a shard: the cache, then what the page cache holds, else blocked until load() has
// read the disk. In the background: plain reads with read-ahead, past the cache. On a shard a large block comes by load() alone,
// even from the cache, because the request's gate must admit it first (large_blocks.h).
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "core/storage/sstable/large_blocks.h"
#include "core/storage/sstable/sstable_index.h"

namespace ringlet {

// What every stream over one file shares.
struct SstableFile {
  std::string path;
  std::unique_ptr<File> file;
  Footer footer;
  SstableAccess access = SstableAccess::shard;
  BlockCache* cache = nullptr;
  size_t window_bytes = 256u << 10;                // read at a time by background access
  std::unique_ptr<TreeTop> index_top, filter_top;  // of shard access: built by the first read that finds all in memory
  int filter_probes = 0;
  uint32_t found_in_a_row = 0;          // partitions that were asked for and are there, up to kFoundWithoutFilter
  std::array<size_t, 2> heads_bytes{};  // about what the heads of data and of index blocks take in memory, of late
  bool damage_met = false;              // by a read
  uint64_t blocks_end() const { return footer.file_bytes - kFooterBytes; }
};

// Of an open file, checked. Blocks its thread.
Result<Footer> read_footer(File& file, const std::string& path, FileId id);
// Opens `file.path`, and sets the handle, the footer and the filter's probes in `file`. Blocks its thread.
Result<Properties> open_sstable(Disk& disk, SstableFile& file, FileId id);

class SstableSource final : public BlockSource {
 public:
  explicit SstableSource(SstableFile& file, size_t ahead_bytes_most = kAheadBytesMost)
      : file_(file), ahead_bytes_most_(ahead_bytes_most) {}
  Result<bool> get(BlockKind kind, const BlockPlace& place, BlockCache::Handle& block) override;
  std::unexpected<Error> corrupt(const BlockPlace& place, std::string_view what) const override {
    file_.damage_met = true;
    return corrupt_sstable(file_.path, place.offset, what);
  }
  Task<Status> load(const RequestContext& context);  // the block that get() was blocked on
  void moved_on() { loaded_.clear(); }               // frees the blocks that load() brought
  void scanning(bool backwards);                     // one more block in a row: read ahead, more each time
  void stop_scanning() { ahead_bytes_ = 0; }
  uint64_t bytes_got() const { return bytes_got_; }  // on flash, of all blocks handed out

 private:
  BytesView in_window(const BlockPlace& place) const;
  Result<SealedBlock> verify(BlockKind kind, const BlockPlace& place, BytesView stored) const;
  Result<BlockCache::Handle> unpack(BlockKind kind, const BlockPlace& place, const SealedBlock& sealed,
                                    BlockLayout& layout) const;
  Result<BlockCache::Handle> unpack_in_place(const BlockPlace& place, BlockCache::Handle stored, size_t read_bytes,
                                             BlockLayout& layout) const;
  Task<Result<BlockCache::Handle>> load_large(BlockPlace place);
  bool blocked_on(BlockKind kind, const BlockPlace& place, size_t unpacked_bytes = 0);  // false, for get() to return
  Result<BlockCache::Handle> prepare_columns(const BlockPlace& place, BytesView payload) const;
  void drop_large_window(const BlockPlace& place);
  BlockCache::Handle memory_for(size_t bytes) const;
  Result<bool> get_background(BlockKind kind, const BlockPlace& place, BlockCache::Handle& block);
  Result<BytesView> read_cached(const BlockPlace& place);  // empty: the page cache lacks it
  void plan_window(const BlockPlace& place);
  Status accept_window(const BlockPlace& place, const Result<size_t>& read);

  SstableFile& file_;
  const size_t ahead_bytes_most_;
  struct Wanted {
    BlockKind kind = BlockKind::data;
    BlockPlace place;
    size_t bytes = 0;  // stored, or unpacked if that is known and larger
  };
  Wanted wanted_;
  // Loaded since the last fragment: kept, so that a cache that is too small cannot make a read go round for ever.
  std::vector<std::pair<uint64_t, BlockCache::Handle>> loaded_;
  Bytes window_;  // bytes of the file from window_at_
  uint64_t window_at_ = 0;
  size_t ahead_bytes_ = 0;
  bool backwards_ = false;
  bool is_window_from_page_cache_ = false;
  uint64_t last_read_end_ = 0;  // of the last bytes that came from the page cache
  size_t bytes_in_a_row_ = 0;   // that did so, up to there
  uint64_t bytes_got_ = 0;
};

}  // namespace ringlet
