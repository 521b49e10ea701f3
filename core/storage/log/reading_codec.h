// The encoding of a reading block, for the commit log and for peers. Version 1, which needs format version 3. Frozen: golden bytes are in
// tests/unit/storage/log/reading_codec_test.cc.
//
// An encoded block refers to nothing outside itself, except that its carrier names the table. All arithmetic wraps.
//
// Block      0x00 0x00, with which no mutation's body begins | u8 version | vint series | sized: names (series_names.h) |
//            sized: the texts of all fields, packed (series_names.h) | bits (columns/bit_stream.h)
// Bits       number schema | flags: given, by_clock, ahead | signed number `at` | number TTL, and unless it is 0, signed number expiry and
//            number boot | number tail bytes | list of the series' row counts | flag and list series_at | flag and column row_at |
//            flag and column row_expires | column times | column tails | number fields | fields
// Field      number column ID | number width | flag and list `absent` | number e | column of the cells that are present. It holds lengths if
//            the width is 0, and sign-extended words if e is 0. Otherwise it holds the digits of floating-point values with the exponent
//            e - 1 (columns/value_coding.h), and corrections follow: number rows since the last correction (at first since row -1) and
//            signed number correction, until the number 0
// Column     list of each series' first value | list of the differences between each other value and the one before it
// List       for every 32 values: signed number, their least minus that of the group before | number width | each value minus the least
#pragma once

#include <list>

#include "core/data/reading_block.h"

namespace ringlet {

inline constexpr uint32_t kReadingBlocksFormat = 3;

bool is_encoded_block(BytesView record);  // rather than a mutation's body

// Senders repeat their lists of series, so a codec remembers a few lists in both forms. That saves time and changes no result.
// For one thread.
class ReadingCodec {
 public:
  // Appends to `out`. REQUIRES: the block is not empty, and is within its limits.
  void encode(const ReadingBlock& block, Bytes& out);
  // Checks all that reading_block.h promises, and the limits before it allocates: Errc::corrupt.
  Result<ReadingBlock> decode(const TableId& table, BytesView encoded);

 private:
  struct KnownNames {
    std::vector<ReadingBlock::Series> series;
    Bytes names, encoded;
    size_t bytes;
  };
  void write_names(const ReadingBlock& block, ByteWriter& out);
  bool read_names(BytesView encoded, size_t count, ReadingBlock& block);
  void remember(const ReadingBlock& block, BytesView encoded);

  std::list<KnownNames> known_;  // the oldest first
  size_t known_bytes_ = 0;
  uint32_t misses_ = 0;
};

}  // namespace ringlet
