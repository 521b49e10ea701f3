// The bytes of a Parquet file, as far as they are written here: flat columns, lists and maps; data pages of version 1. The names and
// numbers are the Parquet project's; integers are little-endian. What others write besides, and is read here: parquet_pages.h.
//
// File          "PAR1" | row groups | FileMetaData | u32 its bytes | "PAR1"
// Row group     each column's pages after one another: a dictionary, perhaps, then data
// Page          PageHeader | body, packed as one with LZ4 (a bare block) or not
// Data page     repetition levels | definition levels | values; levels that can only be 0 are left out
//   levels      u32 bytes, then runs: varint count << 1, u8 level
//   PLAIN       numbers as they are, booleans as bits from the lowest on, texts with a u32 length in front
//   dictionary  u8 bits of an index, then varint groups << 1 | 1 and eight indexes a group, bits from the lowest on
// Metadata is in Thrift's compact protocol (thrift_writer.h).
#pragma once

#include <string>
#include <vector>

#include "core/base/bytes.h"

namespace ringlet {

inline constexpr BytesView kParquetMagic = "PAR1";

enum class ParquetType : uint8_t {
  boolean = 0,
  int32 = 1,
  int64 = 2,
  int96 = 3,  // read only: an old way of telling time, which Spark still has
  float_ = 4,
  double_ = 5,
  byte_array = 6,
  fixed_bytes = 7  // read only
};
enum class ParquetMeaning : uint8_t { none, text, date, timestamp_ms, int8, int16 };
// Written are none and lz4_raw.
enum class ParquetCodec : uint8_t { none = 0, snappy = 1, gzip = 2, zstd = 6, lz4_raw = 7 };
enum class ParquetEncoding : uint8_t {
  plain = 0,
  old_dictionary = 2,
  levels = 3,
  delta_binary_packed = 5,  // the DELTA encodings and byte_stream_split are read only
  delta_length_byte_array = 6,
  delta_byte_array = 7,
  dictionary = 8,
  byte_stream_split = 9
};

struct ParquetValue {
  ParquetType type = ParquetType::byte_array;
  ParquetMeaning meaning = ParquetMeaning::none;
};

struct ParquetField {
  enum class Shape : uint8_t { one, list, map };
  std::string name;
  Shape shape = Shape::one;
  ParquetValue value, key;  // key: of a map
  bool required = false;    // never null; of Shape::one alone
};

}  // namespace ringlet
