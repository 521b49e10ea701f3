// DataFile: the Data.db of one of Cassandra's sstables as it was before compression, a piece at a time, each with its checksum
// checked.
//
// CompressionInfo.db, there exactly when Data.db is compressed. Integers are big-endian:
//   i16-sized class | i32 n | n x (i16-sized name, value) | i32 chunk bytes | from na on: i32 stored bytes from which a chunk is not
//   compressed | i64 bytes before compression | i32 chunks | for each: i64 offset in Data.db
// Data.db is then chunks, each followed by a u32 CRC of what is stored. LZ4: i32 little-endian bytes before compression, one block.
// Snappy: a block. Deflate: a stream of zlib. Zstd: a frame. ScyllaDB's LZ4WithDicts and ZstdWithDicts are LZ4 and Zstd with a dictionary,
// which lies in the options .dictionary.00000000, .dictionary.00000001 and so on, once ScyllaDB has made one.
// CRC.db, without compression: i32 chunk bytes (64 KiB, but ScyllaDB also has other sizes), then a u32 CRC of each chunk.
#pragma once

#include <memory>

#include "core/env/disk.h"
#include "core/formats/cassandra/file_name.h"

namespace ringlet::cassandra {

class DataFile {
 public:
  // `disk` is the folder that holds the files.
  static Result<std::unique_ptr<DataFile>> open(Disk& disk, const FileName& name);

  Result<bool> next(Bytes& out);  // appends; false at the end
  const std::string& path() const { return path_; }
  uint64_t bytes() const { return file_bytes_; }  // on the medium
  uint64_t bytes_read() const { return read_bytes_; }

 private:
  enum class Compressor : uint8_t { none, noop, lz4, snappy, deflate, zstd };  // noop: chunks, and nothing packed
  DataFile() = default;
  Status read_compression(BytesView info, Era era);
  Result<bool> next_plain(Bytes& out);
  Result<bool> next_chunk(Bytes& out);
  bool unpack(BytesView stored);                  // into unpacked_
  Status read_at(uint64_t offset, size_t bytes);  // into stored_
  std::unexpected<Error> damaged(const std::string& what) const;

  std::string path_;
  std::unique_ptr<File> file_;
  uint64_t file_bytes_ = 0, read_bytes_ = 0;
  Bytes checksums_;  // of CRC.db, or the chunks' offsets
  Compressor compressor_ = Compressor::none;
  Bytes dictionary_;
  size_t chunk_bytes_ = 0, plain_from_bytes_ = SIZE_MAX;
  uint64_t left_bytes_ = 0;  // before compression
  size_t piece_ = 0;         // the next one
  Bytes stored_, unpacked_;
};

}  // namespace ringlet::cassandra
