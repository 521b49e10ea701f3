// SSTable: one immutable file of fragments in key order. Writer and reader here; the bytes in sstable_format.h.
//
// Always holds
//   - a file is visible only once the manifest has committed it; the writer syncs the file and its folder before that
//   - a file gets its name only after the writer has read it back and found the fragments that it was given (sstable_verify.h)
//   - every part carries a checksum; a part that fails it is Errc::corrupt, never "not there"
//   - a reader holds a few hundred bytes, and the tops of its trees as far as the cache grants them (sstable_top.h); filters, index
//     and data blocks are read through the cache, a part at a time
//   - column ids in rows are the table's; the dictionary in the file says what they were called, for the day the schema is lost
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "core/base/uuid.h"
#include "core/env/env.h"
#include "core/storage/stream/column_bounds.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

class BlockCache;

struct SstableStatistics {
  uint64_t file_bytes = 0, data_bytes = 0;  // data_bytes: before compression
  uint64_t largest_block_bytes = 0;         // of data, before compression; 0: none has kLargeBlockBytes
  uint64_t partitions = 0, static_rows = 0, rows = 0, cells = 0;
  uint64_t tombstones = 0;  // of every kind: partitions', markers, rows', collections', cells
  uint64_t partition_deletions = 0, markers = 0, expiring_cells = 0;
  Bytes first_prefix, last_prefix;      // of the first and last partition
  Bytes first_position, last_position;  // least and greatest of rows and markers, over all partitions
  Timestamp min_timestamp{INT64_MAX}, max_timestamp{INT64_MIN};
  Seconds min_expiry{INT64_MAX}, max_expiry{INT64_MIN};  // over expiring cells and tombstones' local times
  // When the youngest expiring cell or tombstone was written: gc_grace_seconds count from there.
  Seconds last_made{INT64_MIN};
  bool all_expire = false;  // nothing in the file lives past max_expiry
  uint32_t level = 0;
  ColumnBounds bounds;  // known from version 7 on
  bool operator==(const SstableStatistics&) const = default;
};

// Told what goes into a file, on the thread that writes the file. Either may be null.
struct PartitionWatch {
  std::function<void(BytesView prefix, uint64_t bytes, uint64_t tombstones)> partition;  // bytes: before compression
  std::function<void(BytesView prefix, BytesView row)> row;  // static ones too, but none that come as columns
};

// The format versions (core/catalog/format_version.h) that allow sstables of versions 5, 6 and 7.
inline constexpr uint32_t kColumnBlocksFormat = 2, kSeriesBlocksFormat = 3, kSummariesFormat = 5;

struct SstableOptions {
  FileId id;
  Uuid manifest;  // the manifest that will know this file
  std::vector<FileId> compacted_from;
  uint32_t level = 0;
  // The shard that wrote the file, and how many there were. Under another count the file holds partitions of other
  // shards, too.
  ShardId shard;
  uint16_t shard_count = 1;
  bool compress = true;
  uint32_t format = 1;             // the active format version, which limits the codecs
  int zstd_level = 0;              // 0: LZ4. Zstandard needs `compress` and kColumnBlocksFormat
  double filter_fp_chance = 0.01;  // 1.0: no filter
  size_t block_bytes = 4u << 10;   // of data, before compression: all of it is read for one row
  PartitionWatch watch;
  std::function<void(const Error&)> on_mismatch;  // called on the writing thread; may be null
};

std::string sstable_path(const TableId& table, FileId id);  // "sstables/<table id>/<file id, 16 digits>.sst"
std::string sstable_folder(const TableId& table);
// A new folder's name must be on the medium before a manifest can name a file in it. That of sstables/ itself the start saw to.
Status make_sstable_folder(Disk& disk, const TableId& table);

// Blocks its thread on the disk: for the background executor. A file that does not read back as it was given is a mismatch: the writer
// calls on_mismatch and fails with Errc::io, and the caller tries again (write_attempts.h).
class SstableWriter {
 public:
  static Result<std::unique_ptr<SstableWriter>> create(Disk& disk, TableRef table, const SstableOptions& options);
  virtual ~SstableWriter() = default;                // unfinished: the file is removed
  virtual Status add(const Fragment& fragment) = 0;  // in stream order; MUST ascend
  virtual Status add_run(const RowRun& run) = 0;     // rows of the open partition; a full block is copied as it is
  virtual Status add_columns(const RowColumns& rows) = 0;  // of the open partition
  virtual uint64_t bytes() const = 0;                      // written or waiting so far
  // Ends the file, and reads the next part of it back. False: nothing is left to read. For callers that must not block for long.
  virtual Result<bool> prove_some() = 0;
  virtual Result<SstableStatistics> finish() = 0;  // everything written and read back, file and folder synced
};

enum class SstableAccess : uint8_t {
  shard,       // through the cache and the page cache, suspending where the medium is needed
  background,  // read_now with read-ahead, past the block cache: compaction, scrub, verify
};

// Every promise of a file's format, checked a block at a time (blocking).
class SstableCheck {
 public:
  virtual ~SstableCheck() = default;
  virtual Result<bool> step() = 0;          // false: that was the last, and all holds
  virtual uint64_t bytes_done() const = 0;  // on flash
};

struct SalvageReport;

// How much a scan reads ahead in each file that it merges. The more files there are the less, since a scan holds all of
// it at once.
inline constexpr size_t kAheadBytesMost = 128u << 10, kAheadBytesLeast = 8u << 10, kAheadBytesTogether = 1u << 20;
constexpr size_t ahead_bytes_of(size_t files) {
  if (files > kAheadBytesTogether / kAheadBytesLeast) return 0;  // block by block
  return std::clamp(kAheadBytesTogether / std::max<size_t>(files, 1), kAheadBytesLeast, kAheadBytesMost);
}

// What statistics and a filter in memory tell of a partition in a file, without waiting.
struct FilterLook {
  enum class Answer : uint8_t { no, perhaps, in_line, unknown } answer = Answer::unknown;
  const char* line = nullptr;  // of the filter, on its way to the processor's caches
  uint64_t hash = 0;           // of the partition's prefix
};

class SstableReader {
 public:
  // Reads footer and statistics (blocking: at start-up, or on the background executor before the owner gets it).
  // `cache`: null for background access, which reads `window_bytes` at a time instead.
  static Result<std::shared_ptr<SstableReader>> open(Disk& disk, const TableId& table, FileId id, SstableAccess access,
                                                     BlockCache* cache, size_t window_bytes = 256u << 10);
  // Opens a file outside of sstables/ for background access.
  static Result<std::shared_ptr<SstableReader>> open_at(Disk& disk, std::string path, FileId id);
  virtual ~SstableReader() = default;
  virtual FileId id() const = 0;
  virtual const SstableStatistics& statistics() const = 0;
  virtual const std::vector<FileId>& compacted_from() const = 0;
  virtual Uuid manifest() const = 0;
  virtual ShardId shard() const = 0;
  virtual uint16_t shard_count() const = 0;
  virtual File* file() const { return nullptr; }     // as it is open; null: it is not
  virtual bool met_damage() const { return false; }  // a read of it, since it was opened
  virtual Result<TableRef> dictionary() = 0;         // the table's definition as it was at writing (blocking)
  // The range must outlive the stream. One-partition ranges ask the filter first, inside the stream. A scan reads up to
  // `ahead_bytes` at a time and holds as much.
  virtual std::unique_ptr<FragmentStream> stream(const ReadRange& range, size_t ahead_bytes = kAheadBytesMost) = 0;
  // For shard access to one partition: call look() of every file first, then find() of every file, with no suspension
  // in between, so that the filters come from memory side by side. `hash`: hash64 of the range's prefix. find() returns
  // null where the file holds nothing of the partition.
  virtual FilterLook look(const ReadRange& range, uint64_t hash) = 0;
  virtual std::unique_ptr<FragmentStream> find(const ReadRange& range, const FilterLook& look, size_t ahead_bytes) = 0;
  // Shard access: reads filters, index and data through the cache, in this order, while the file is pinned there and its share has room.
  virtual Task<Status> fill_cache(const RequestContext& context, const bool& stop) = 0;
  virtual Result<std::unique_ptr<SstableCheck>> check() = 0;
  Status verify();  // all of check() at once
  // A stream of all that can still be read of a damaged file (sstable_salvage.h). Blocks; `report` outlives the stream.
  virtual Result<std::unique_ptr<FragmentStream>> salvage(SalvageReport& report) = 0;
};

}  // namespace ringlet
