// Decodes a raw Snappy block, which is what Parquet pages and sstable chunks hold.
#pragma once

#include "core/base/bytes.h"

namespace ringlet {

// `out` becomes what was packed. False: `packed` is no such block, or holds more than `bytes_max`.
bool unpack_snappy(BytesView packed, size_t bytes_max, Bytes& out);

}  // namespace ringlet
