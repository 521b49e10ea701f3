// Decodes one or more Zstandard frames (RFC 8878), optionally with a dictionary.
#pragma once

#include "core/base/bytes.h"

namespace ringlet {

// `out` becomes what the frames hold. False: `packed` is no such thing, fails its checksum, or holds more than `bytes_max`.
bool unpack_zstd(BytesView packed, size_t bytes_max, Bytes& out, BytesView dictionary = {});

}  // namespace ringlet
