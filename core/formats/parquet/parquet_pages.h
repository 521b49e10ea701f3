// ParquetPages: one column of a row group, entry by entry: an entry is a value, or says that there is none. Holds a page and the column's
// dictionary.
//
// It reads what most programs write: pages of both versions; values as they are, by a dictionary, as deltas (parquet_encodings.h) or split
// into byte streams; bare, or packed with Snappy, gzip, Zstandard or LZ4. What else there is, is refused with the way to convert it.
// parquet_format.h has the bytes; of version 2 levels lie in front, never packed.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/env/disk.h"
#include "core/formats/parquet/parquet_encodings.h"
#include "core/formats/parquet/parquet_format.h"

namespace ringlet {

inline constexpr size_t kParquetPageBytesMax = 256u << 20;  // DuckDB makes them of up to 100 MB

struct ParquetChunk {  // of a column in a row group
  uint64_t offset = 0, bytes = 0, entries = 0;
  ParquetCodec codec = ParquetCodec::none;
  // These repeat or follow from the schema.
  std::optional<ParquetType> type;
  size_t definition_levels = 0;  // 0: not stated
  bool has_nulls = false;
};

struct ParquetLeaf {  // what the schema says of a column
  ParquetType type = ParquetType::byte_array;
  uint32_t value_bytes = 0;  // of ParquetType::fixed_bytes
  uint8_t repetition_max = 0, definition_max = 0;
};

// Numbers of few bits: runs of one number, and such that stand side by side.
class ParquetRuns {
 public:
  void begin(BytesView bytes, uint32_t bits);
  uint32_t next();
  bool bad() const { return in_.bad(); }  // it was cut short

 private:
  ByteReader in_{{}};
  uint32_t bits_ = 0, same_ = 0;
  uint64_t left_ = 0;
  BytesView packed_;  // of the run; empty: it is of one number
  uint64_t at_bit_ = 0;
};

class ParquetPages {
 public:
  ParquetPages(File& file, const std::string& name, ParquetLeaf leaf) : file_(file), name_(name), leaf_(leaf) {}

  Status begin(const ParquetChunk& chunk);  // at its first entry
  Status advance();
  bool ended() const { return ended_; }
  // 0: a new row begins.
  uint32_t repetition() const { return repetition_; }
  uint32_t definition() const { return definition_; }
  BytesView value() const {
    return value_;
  }  // where definition() is the highest; until advance(). Numbers are little-endian

 private:
  struct Header;
  Result<Header> read_header();
  Status load_page();
  Status unpack(Bytes& stored, size_t bytes, Bytes& out) const;  // takes `stored`
  Status begin_values(BytesView values, ParquetEncoding encoding);
  Status join_byte_streams(BytesView streams);
  size_t fixed_value_bytes() const;  // 0 for a type without a fixed width
  Result<BytesView> next_value();
  Result<BytesView> next_plain(ByteReader& in) const;
  std::unexpected<Error> wrong(const std::string& what) const;
  std::unexpected<Error> foreign(const std::string& what) const;

  File& file_;
  const std::string& name_;
  const ParquetLeaf leaf_;
  ParquetChunk chunk_;  // what of it is still to be read
  uint64_t page_entries_ = 0;
  Bytes page_, levels_, flags_, dictionary_;
  std::vector<BytesView> words_;  // of the dictionary; of a boolean false and true
  ParquetRuns repetitions_, definitions_, indexes_;
  ByteReader plain_{{}};
  ParquetDeltas deltas_;
  ParquetDeltaStrings strings_;
  Bytes decoded_;  // the current delta value, or a page of byte streams as PLAIN has it
  enum class Values : uint8_t { plain, words, deltas, strings } values_ = Values::plain;
  uint32_t repetition_ = 0, definition_ = 0;
  BytesView value_;
  bool ended_ = true;
};

}  // namespace ringlet
