// Decodes Deflate (RFC 1951) in a zlib stream (RFC 1950), or in one or more gzip members (RFC 1952). Encodes gzip.
#pragma once

#include "core/base/bytes.h"

namespace ringlet {

// `out` becomes what was packed. False: `packed` is no such thing, fails its checksum, or holds more than `bytes_max`.
bool unpack_zlib(BytesView packed, size_t bytes_max, Bytes& out);
bool unpack_gzip(BytesView packed, size_t bytes_max, Bytes& out);

Bytes pack_gzip(BytesView plain);  // REQUIRES: at most 1 GiB

}  // namespace ringlet
