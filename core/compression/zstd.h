// Zstandard (RFC 8878), read. Integers are little-endian.
//
//   frame        u32 magic | u8 flags | [u8 window] | [id of a dictionary] | [bytes of the content] | blocks | [u32 of its XXH64]
//   block        24 bits: the last one, kind, size; then bytes as they are, one byte to repeat, or literals and sequences
//   sequence     so many of the block's literals, then a copy of such a length from such a distance, or from one of the last three
//   dictionary   bytes that copies may reach into; behind a magic of its own, codes and distances to begin with come first
#pragma once

#include "core/base/bytes.h"

namespace ringlet {

// `out` becomes what the frames hold. False: `packed` is no such thing, fails its checksum, or holds more than `bytes_max`.
bool unpack_zstd(BytesView packed, size_t bytes_max, Bytes& out, BytesView dictionary = {});

}  // namespace ringlet
