// Every length is held against the file's own before anything is allocated for it.
#include "core/formats/cassandra/data_file.h"

#include <lz4.h>

#include <algorithm>
#include <map>

#include "core/base/crc32.h"
#include "core/compression/deflate.h"
#include "core/compression/snappy.h"
#include "core/compression/zstd.h"
#include "core/env/read_file.h"

namespace ringlet::cassandra {
namespace {

constexpr size_t kPlainPieceBytes = 64u << 10;
constexpr size_t kChunkBytesMax = 16u << 20;
constexpr uint64_t kSideFileBytesMax = 1u << 30;  // CRC.db or CompressionInfo.db of a file of terabytes
constexpr size_t kOffsetBytes = 8, kCrcBytes = 4;

Result<Bytes> read_if_there(Disk& disk, const std::string& name) {
  TRY(const bool there, disk.exists(name));
  if (!there) return Bytes{};
  return read_file_now(disk, name, kSideFileBytesMax);
}

bool unpack_lz4(BytesView packed, size_t bytes_max, Bytes& out, BytesView dictionary) {
  ByteReader in(packed);
  const size_t bytes = in.little<uint32_t>();
  if (in.bad() || bytes > bytes_max) return false;
  resize_for_overwrite(out, bytes);
  const int got =
      LZ4_decompress_safe_usingDict(in.position(), out.data(), static_cast<int>(in.left()), static_cast<int>(bytes),
                                    dictionary.data(), static_cast<int>(dictionary.size()));
  return got >= 0 && static_cast<size_t>(got) == bytes;
}

}  // namespace

std::unexpected<Error> DataFile::damaged(const std::string& what) const {
  return fail(Errc::corrupt, path_ + " is corrupt: " + what);
}

Result<std::unique_ptr<DataFile>> DataFile::open(Disk& disk, const FileName& name) {
  std::unique_ptr<DataFile> data(new DataFile);
  data->path_ = disk.place() + "/" + name.stem + "Data.db";
  TRY(data->file_, disk.open(name.stem + "Data.db", OpenMode::read));
  TRY(data->file_bytes_, data->file_->size_now());
  TRY(const Bytes info, read_if_there(disk, name.stem + "CompressionInfo.db"));
  if (!info.empty()) {
    TRY_STATUS(data->read_compression(info, name.era));
    return data;
  }
  data->left_bytes_ = data->file_bytes_;
  TRY(data->checksums_, read_if_there(disk, name.stem + "CRC.db"));
  data->chunk_bytes_ = kPlainPieceBytes;
  if (data->checksums_.empty()) return data;
  data->chunk_bytes_ = ByteReader(data->checksums_).big<uint32_t>();
  if (data->chunk_bytes_ == 0 || data->chunk_bytes_ > kChunkBytesMax ||
      data->checksums_.size() / kCrcBytes - 1 < (data->file_bytes_ + data->chunk_bytes_ - 1) / data->chunk_bytes_)
    return data->damaged("CRC.db does not match it");
  data->checksums_.erase(0, kCrcBytes);
  return data;
}

Status DataFile::read_compression(BytesView info, Era era) {
  ByteReader in(info);
  const auto sized = [&in] { return in.bytes(in.big<uint16_t>()); };
  std::string compressor(sized());
  const auto options = in.big<int32_t>();
  std::map<BytesView, BytesView> dictionary;  // its pieces, by name
  for (int32_t i = 0; i < options && !in.bad(); ++i)
    if (const BytesView name = sized(), value = sized(); name.starts_with(".dictionary.")) dictionary[name] = value;
  for (const auto& [name, piece] : dictionary) dictionary_ += piece;
  const auto chunk_bytes = in.big<int32_t>();
  if (era != Era::three) plain_from_bytes_ = static_cast<size_t>(std::max(0, in.big<int32_t>()));
  const auto data_bytes = in.big<int64_t>();
  const auto chunks = in.big<int32_t>();
  if (in.bad() || chunks < 0 || in.left() / kOffsetBytes < static_cast<size_t>(chunks) || data_bytes < 0 ||
      chunk_bytes <= 0 || static_cast<size_t>(chunk_bytes) > kChunkBytesMax)
    return damaged("CompressionInfo.db is malformed");
  compressor.erase(0, compressor.rfind('.') + 1);
  constexpr std::pair<const char*, Compressor> kClasses[] = {
      {"LZ4Compressor", Compressor::lz4},       {"LZ4WithDictsCompressor", Compressor::lz4},
      {"ZstdCompressor", Compressor::zstd},     {"ZstdWithDictsCompressor", Compressor::zstd},
      {"SnappyCompressor", Compressor::snappy}, {"DeflateCompressor", Compressor::deflate},
      {"NoopCompressor", Compressor::noop}};
  for (const auto& [name, known] : kClasses)
    if (compressor == name) compressor_ = known;
  if (compressor_ == Compressor::none)
    return fail(Errc::invalid,
                path_ + " is compressed with " + compressor +
                    ", which is not supported. In Cassandra, run ALTER TABLE ... WITH compression = {'class': "
                    "'LZ4Compressor'} and nodetool upgradesstables -a, then take a new snapshot");
  chunk_bytes_ = static_cast<size_t>(chunk_bytes);
  left_bytes_ = static_cast<uint64_t>(data_bytes);
  checksums_ = in.bytes(static_cast<size_t>(chunks) * kOffsetBytes);
  return {};
}

Result<bool> DataFile::next(Bytes& out) {
  if (left_bytes_ == 0) return false;
  return compressor_ == Compressor::none ? next_plain(out) : next_chunk(out);
}

Status DataFile::read_at(uint64_t offset, size_t bytes) {
  resize_for_overwrite(stored_, bytes);
  TRY(const size_t got, file_->read_now(offset, stored_));
  if (got < bytes) return damaged("it is truncated");
  read_bytes_ += bytes;
  return {};
}

Result<bool> DataFile::next_plain(Bytes& out) {
  const size_t bytes = std::min<uint64_t>(chunk_bytes_, left_bytes_);
  const uint64_t begin = uint64_t{piece_} * chunk_bytes_;
  TRY_STATUS(read_at(begin, bytes));
  if (!checksums_.empty() && load_big<uint32_t>(checksums_.data() + piece_ * kCrcBytes) != crc32_of(stored_))
    return damaged("the chunk at byte " + std::to_string(begin) + " fails its checksum");
  out += stored_;
  ++piece_;
  left_bytes_ -= bytes;
  return true;
}

Result<bool> DataFile::next_chunk(Bytes& out) {
  const size_t chunks = checksums_.size() / kOffsetBytes;
  if (piece_ == chunks) return damaged("its last chunks are missing");
  const auto begin = load_big<uint64_t>(checksums_.data() + piece_ * kOffsetBytes);
  const uint64_t end =
      piece_ + 1 == chunks ? file_bytes_ : load_big<uint64_t>(checksums_.data() + (piece_ + 1) * kOffsetBytes);
  if (begin > end || end > file_bytes_ || end - begin < kCrcBytes || end - begin > 2 * kChunkBytesMax)
    return damaged("CompressionInfo.db does not match it");
  TRY_STATUS(read_at(begin, end - begin));
  const BytesView stored(stored_.data(), stored_.size() - kCrcBytes);
  if (load_big<uint32_t>(stored.data() + stored.size()) != crc32_of(stored))
    return damaged("the chunk at byte " + std::to_string(begin) + " fails its checksum");
  const bool is_plain = compressor_ == Compressor::noop || stored.size() >= plain_from_bytes_;
  if (!is_plain && !unpack(stored))
    return damaged("the chunk at byte " + std::to_string(begin) + " cannot be decompressed");
  BytesView chunk = is_plain ? stored : BytesView(unpacked_);
  if (chunk.size() > left_bytes_)
    chunk = chunk.substr(0, static_cast<size_t>(left_bytes_));  // the last one may be padded
  if (chunk.empty()) return damaged("the chunk at byte " + std::to_string(begin) + " is empty");
  out += chunk;
  left_bytes_ -= chunk.size();
  ++piece_;
  return true;
}

bool DataFile::unpack(BytesView stored) {
  if (compressor_ == Compressor::snappy) return unpack_snappy(stored, chunk_bytes_, unpacked_);
  if (compressor_ == Compressor::deflate) return unpack_zlib(stored, chunk_bytes_, unpacked_);
  if (compressor_ == Compressor::zstd) return unpack_zstd(stored, chunk_bytes_, unpacked_, dictionary_);
  return unpack_lz4(stored, chunk_bytes_, unpacked_, dictionary_);
}

}  // namespace ringlet::cassandra
