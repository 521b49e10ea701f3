// The size that a block declares is checked against the size of the block before memory is allocated for it.
#include "core/compression/snappy.h"

#include <snappy-c.h>

namespace ringlet {

bool unpack_snappy(BytesView packed, size_t bytes_max, Bytes& out) {
  constexpr size_t kRatioMax = 22;  // the densest element is a copy of 64 bytes in 3
  out.clear();
  size_t bytes = 0;
  if (snappy_uncompressed_length(packed.data(), packed.size(), &bytes) != SNAPPY_OK) return false;
  if (bytes > bytes_max || bytes / kRatioMax > packed.size()) return false;
  resize_for_overwrite(out, bytes);
  if (snappy_uncompress(packed.data(), packed.size(), out.data(), &bytes) == SNAPPY_OK) return true;
  out.clear();
  return false;
}

}  // namespace ringlet
