// Decoders for Parquet's DELTA encodings. They yield one value at a time, because a few bytes can declare billions of values.
//
//   DELTA_BINARY_PACKED       varint values per block, miniblocks per block, values in all | zigzag first value | blocks
//     block                   zigzag smallest delta | u8 bit width of each miniblock | miniblocks: (delta - smallest), lowest bit first.
//                             The last miniblock is padded, and those after it are left out.
//   DELTA_LENGTH_BYTE_ARRAY   lengths as DELTA_BINARY_PACKED | the values' bytes
//   DELTA_BYTE_ARRAY          lengths of the prefixes shared with the previous value, as DELTA_BINARY_PACKED | the suffixes, as above
//
// Any bytes are safe input: next() returns nullopt where they are malformed or hold no more values.
#pragma once

#include <optional>

#include "core/base/bytes.h"

namespace ringlet {

class ParquetDeltas {
 public:
  explicit ParquetDeltas(BytesView bytes = {});

  std::optional<uint64_t> next();  // sums wrap, so the low half is the value of an INT32 column
  BytesView bytes_after() const;   // what follows the last value; empty if the encoding is malformed

 private:
  bool begin_miniblock();

  ByteReader in_;
  uint64_t miniblocks_ = 0, miniblock_values_ = 0;
  uint64_t values_left_ = 0, value_ = 0, delta_min_ = 0;
  bool is_first_ = true;
  BytesView widths_;  // of the block's miniblocks that have not begun
  BytesView miniblock_;
  uint64_t left_in_miniblock_ = 0, at_bit_ = 0;
  uint32_t width_ = 0;
};

class ParquetDeltaStrings {
 public:
  ParquetDeltaStrings() = default;
  ParquetDeltaStrings(BytesView bytes, bool has_prefixes);

  std::optional<BytesView> next();  // valid until the next call

 private:
  bool has_prefixes_ = false;
  ParquetDeltas prefixes_, lengths_;
  ByteReader suffixes_{{}};
  Bytes value_;
};

}  // namespace ringlet
