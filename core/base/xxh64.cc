// The library's, compiled into this file.
#include "core/base/xxh64.h"

#define XXH_INLINE_ALL
#define XXH_NO_XXH3
#include <xxhash.h>

namespace ringlet {

uint64_t xxh64_of(BytesView bytes) { return XXH64(bytes.data(), bytes.size(), 0); }

}  // namespace ringlet
