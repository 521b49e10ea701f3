// A series block: the compressed form of a block of rows (sstable/sstable_block.h) whose partitions have few readings each. Version 1.
// Frozen: part of the sstable format.
//
// Most of such a block is tokens, serial numbers, timestamps, tags and doubles, which LZ4 cannot shorten. These fields move to a stream of bits
// (bit_stream.h) and leave zeros behind. The search for fields depends on no bit that moves, so any bytes come back exactly.
//
// Block        sized bytes: the bits | at least 16 bytes: LZ4 of what is left
// Bits         the fields in the order of the block. In a row (core/data/row.h), they end at a deletion, a path or a counter
//   key        that is stored whole. 1: each decimal digit of its partition key follows in 4 bits, and leaves a '0'. 0: they have not
//              moved. Then 1: its token is the partition key's. 0: the token has not moved
//   timestamp  a vint of 8 bytes, whose first byte stays. 1: the one before. 01 and 6 bits: the latest with that hash. 00 and a signed
//              number: its difference from the one before
//   tag        a value in a row without a liveness. 1 and a signed number: its offset in the last whole partition key, minus the
//              column's offset before. 0: it is not a tag
//   double     any other value of 8 bytes. 1: the column's exponent before; 0 and 3 bits: the exponent, or 7 if it has not moved. Then a
//              signed number: its digits (value_coding.h), minus the column's digits before
// Columns whose IDs are equal modulo 16 count as one. All that is remembered starts as 0.
#pragma once

#include <span>

#include "core/base/bytes.h"

namespace ringlet::columns {

inline constexpr size_t kSeriesBlockBytesMax = 32u << 10;  // before compression

bool pack_series_block(BytesView block, Bytes& out);  // appends to `out`; false: the block has no such form
bool unpack_series_block(BytesView packed, std::span<char> block);  // false: it is corrupt

}  // namespace ringlet::columns
