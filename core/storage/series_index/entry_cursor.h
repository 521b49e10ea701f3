// EntryCursor: a place among the entries of several index files and lists in memory. It only moves forward.
//
// An index file is an sstable with one partition. Each row is a chunk (chunk.h), at the position 0x02 and its last entry.
#pragma once

#include <memory>
#include <vector>

#include "core/storage/series_index/chunk.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet::series_index {

struct EntrySources {
  std::vector<std::shared_ptr<SstableReader>> files;
  std::vector<std::shared_ptr<const ChunkList>> lists;
};

class EntryCursor {
 public:
  // `sources` must outlive it. With `reads_through`, it passes over chunks instead of seeking, which suits a background reader.
  explicit EntryCursor(const EntrySources& sources, bool reads_through = false);
  ~EntryCursor();
  EntryCursor(const EntryCursor&) = delete;

  // Moves to the first entry at or above the target, unless it is there or beyond. After Step::blocked, load() and repeat the call.
  Result<Step> seek(BytesView target);
  Result<Step> next();  // likewise, to the entry after the present one, or to the first
  Task<Status> load(const RequestContext& context);
  BytesView entry() const { return entry_; }

 private:
  class Source;
  std::vector<std::unique_ptr<Source>> sources_;
  Source* blocked_ = nullptr;
  Bytes entry_, after_;
};

class IndexFileWriter {
 public:
  explicit IndexFileWriter(SstableWriter& writer) : writer_(writer) {}
  Status add(BytesView entry);  // they ascend
  Status finish();              // the caller then finishes the sstable

 private:
  SstableWriter& writer_;
  Chunk chunk_;
  bool has_begun_ = false;
};

// The table whose rows are the chunks. Its comment has the number of marks in the file.
TableRef index_table(const TableId& id, const std::string& name, uint64_t marks);
uint64_t marks_in(const Table& index);

}  // namespace ringlet::series_index
