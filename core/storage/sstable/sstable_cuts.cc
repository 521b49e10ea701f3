// Walks the index down to the blocks above its lowest level. What lies below an entry was written just before the block that the entry
// names, so its size is how far that one's end is from the end of the one before.
#include "core/storage/sstable/sstable_cuts.h"

#include "core/storage/sstable/sstable_source.h"

namespace ringlet {
namespace {

class Walk {
 public:
  explicit Walk(SstableFile& file) : source_(file) {}

  Status visit(const BlockPlace& place, uint32_t height) {
    BlockCache::Handle block;
    TRY_STATUS(source_.get(BlockKind::index, place, block));
    BlockCursor cursor;
    bool more = cursor.open(block.bytes()) && cursor.first();
    for (; more; more = cursor.next()) {
      IndexEntry entry;
      if (!decode_index_entry(cursor.value(), entry)) return source_.corrupt(place, "an index entry is corrupt");
      if (height > 2) {
        TRY_STATUS(visit(entry.place, height - 1));
        continue;
      }
      const uint64_t end = entry.place.offset + entry.place.bytes;
      if (end < end_) return source_.corrupt(place, "an index entry is corrupt");
      stretches_.push_back({Bytes(cursor.key()), end - end_});
      end_ = end;
    }
    return cursor.bad() ? source_.corrupt(place, "an index block is corrupt") : Status{};
  }
  std::vector<SstableStretch> take() { return std::move(stretches_); }

 private:
  SstableSource source_;
  std::vector<SstableStretch> stretches_;
  uint64_t end_ = 0;
};

}  // namespace

Result<std::vector<SstableStretch>> sstable_stretches(Disk& disk, const std::string& path, FileId id) {
  SstableFile file{.path = path, .access = SstableAccess::background, .window_bytes = kIndexBlockBytes};
  TRY(file.file, disk.open(path, OpenMode::read));
  TRY(file.footer, read_footer(*file.file, path, id));
  const TreeRoot& index = file.footer.index;
  if (index.place.bytes == 0) return std::vector<SstableStretch>{};
  if (index.height == 0) return std::vector<SstableStretch>{{{}, index.place.bytes}};
  Walk walk(file);
  TRY_STATUS(walk.visit(index.place, index.height));
  return walk.take();
}

}  // namespace ringlet
