// XXH64 without a seed: what the frames of Zstandard are checked with. Our own formats have checksum.h.
#pragma once

#include <cstdint>

#include "core/base/bytes.h"

namespace ringlet {

uint64_t xxh64_of(BytesView bytes);

}  // namespace ringlet
