// Snappy's blocks, read: what most programs pack Parquet with.
//
//   varint bytes of the whole, then pieces: u8 tag, its lowest two bits say which
//   0 literal     upper six bits: length - 1; from 60 on it stands in 1 to 4 bytes behind. Then the bytes
//   1 near copy   three bits length - 4, three bits and u8 distance
//   2, 3 copy     six bits length - 1, u16 or u32 distance
#pragma once

#include "core/base/bytes.h"

namespace ringlet {

// `out` becomes what was packed. False: `packed` is no such block, or holds more than `bytes_max`.
bool unpack_snappy(BytesView packed, size_t bytes_max, Bytes& out);

}  // namespace ringlet
