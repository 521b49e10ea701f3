// LZ4 of one envelope's body in protocol v3 and v4: the uncompressed length (4 bytes, big-endian), then one raw LZ4 block.
// (In v5 segments are compressed instead, see segment.h; the raw block functions below serve both.)
// With Snappy, a request's body is one raw Snappy block. Responses then stay uncompressed, which each envelope's flag allows.
#pragma once

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "net/cql/protocol.h"

namespace ringlet::wire {

// One raw block to exactly `bytes` bytes of output. The declared size is checked against what LZ4 can at most unfold to
// before anything is allocated.
Status decompress_block(BytesView block, size_t bytes, Bytes& out);
// False, with `out` undefined, when compression would not make it smaller.
bool compress_block(BytesView plain, Bytes& out);

Status decompress_body(BytesView body, size_t bytes_max, Bytes& out);
Status decompress_snappy_body(BytesView body, size_t bytes_max, Bytes& out);
// The uncompressed length that a body declares in its first kDeclaredLengthBytes. Snappy's takes a fifth byte only from 256 MiB on, which
// no request may have: such a body gives SIZE_MAX.
inline constexpr size_t kDeclaredLengthBytes = 4;
size_t declared_length(Compression compression, BytesView body);
// Replaces the body that starts at `body_at` and runs to the end of `out`, if that makes it smaller.
bool compress_body(Bytes& out, size_t body_at, Bytes& scratch);

}  // namespace ringlet::wire
