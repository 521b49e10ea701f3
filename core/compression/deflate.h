// Deflate (RFC 1951), read, in its two envelopes.
//
//   zlib    u8 method 8, u8 flags | blocks | big-endian u32 Adler-32                                              (RFC 1950)
//   gzip    1f 8b 08, u8 flags, 6 bytes, what the flags announce | blocks | u32 CRC-32, u32 bytes; and perhaps again    (RFC 1952)
//   block   1 bit: the last one; 2 bits: stored, with the fixed codes, or with codes of its own; then literals and copies, Huffman coded
#pragma once

#include "core/base/bytes.h"

namespace ringlet {

// `out` becomes what was packed. False: `packed` is no such thing, fails its checksum, or holds more than `bytes_max`.
bool unpack_zlib(BytesView packed, size_t bytes_max, Bytes& out);
bool unpack_gzip(BytesView packed, size_t bytes_max, Bytes& out);

}  // namespace ringlet
