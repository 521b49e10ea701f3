// The encoding of the keys, heads and static cells of a reading block's series. Frozen: part of reading_codec.h.
//
// A key is usually a list of tags, whose values are also the static cells, and most tags resemble those of the series before. So the key
// is cut at its first 15 commas, and each piece goes to a lane of its own. A static cell that ends a piece only refers to it.
//
// Names      packed: sized lanes, at most 18, until the end
// Lane       for each entry: vint, how many bytes to drop from the end of the entry before | sized: the bytes to append
// A series has one entry in lane 0, its shape. Lane 1 has its head and its static values that end no piece. Lane 2 + i has piece i.
// Shape      u8 pieces | for each static cell: vint column | u8 lane | unless that is 1, vint: the value's offset in the piece
// Lane 1     sized head | sized values
// Packed     nothing, or vint 0 and the plain bytes, or vint length and an LZ4 block
#pragma once

#include "core/data/reading_block.h"

namespace ringlet {

Bytes encode_series_names(const ReadingBlock& block);
// Adds `count` series of one row each to an empty block. Returns false if the bytes are malformed or exceed the block's limits.
bool decode_series_names(BytesView encoded, size_t count, ReadingBlock& block);

Bytes pack_text(BytesView plain);
bool unpack_text(BytesView packed, size_t bytes_max, Bytes& plain);

}  // namespace ringlet
