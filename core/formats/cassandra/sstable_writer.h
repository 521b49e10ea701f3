// One of our tables, or a part of it, as an sstable that Cassandra takes: version nb, which every node from 4.0 to 5.0 reads, with LZ4.
//
// Written are Data.db, CompressionInfo.db, Digest.crc32, Index.db, Statistics.db and, last of all, TOC.txt; Cassandra makes filter and
// summary itself when it loads them. Until finish() there is no Statistics.db, without which nobody reads the rest.
//
//   Index.db     for each partition: i16-sized key | vint position in Data | vint size | blocks of `size` bytes, where there are several
//   blocks       vint bytes before the first row | deletion | vint n | n blocks | n x i32 offset of each, from the first
//   block        first | last | vint offset in the partition | signed vint (width - 65536) | u8 1 and the open deletion, or 0
//   first, last  u8 kind, u16 count unless it is a row's, clustering
#pragma once

#include <memory>

#include "core/env/disk.h"
#include "core/formats/cassandra/header.h"
#include "core/storage/stream/fragment.h"

namespace ringlet::cassandra {

struct Written {
  uint64_t partitions = 0, rows = 0, bytes = 0;  // bytes: of Data.db
  uint64_t capped = 0;                           // values that were to expire after 2038-01-19, and do so then
};

class SstableWriter {
 public:
  // Into the files nb-1-big-* of `folder`, which there must be. No timestamp or deletion time to come may lie below `bases`, or it takes
  // more bytes.
  static Result<std::unique_ptr<SstableWriter>> create(Disk& disk, const std::string& folder, TableRef table,
                                                       const Bases& bases);
  virtual ~SstableWriter() = default;                // unfinished: the files are removed
  virtual Status add(const Fragment& fragment) = 0;  // in stream order, merged
  virtual Result<Written> finish() = 0;              // everything written and synced
};

}  // namespace ringlet::cassandra
