// One of Cassandra's sstables as a stream of fragments, which merges with others as our own files do (core/storage/stream/merge_stream.h).
//
// Always holds, whatever the bytes say
//   - fragments come in order, positions and cells as well, and range markers form one consistent sequence: else Errc::corrupt
//   - keys and paths are values of their types; other values are as they lie in the file
//   - memory is bounded by the largest row, and that by kRowBytesMax
// Blocks its thread on the disk, and never yields `blocked`.
#pragma once

#include <memory>

#include "core/formats/cassandra/data_file.h"
#include "core/formats/cassandra/header.h"
#include "core/storage/stream/fragment.h"

namespace ringlet::cassandra {

inline constexpr size_t kRowBytesMax = 256u << 20;

struct OpenSstable {
  FileName name;
  Header header;
  std::unique_ptr<DataFile> data;
};
Result<OpenSstable> open_sstable(Disk& disk, const FileName& name);

// `table`: table_of() this one and others. `data` outlives the stream.
Result<std::unique_ptr<FragmentStream>> stream_of(const OpenSstable& sstable, TableRef table);

}  // namespace ringlet::cassandra
