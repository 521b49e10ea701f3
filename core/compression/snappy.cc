// The length that a block tells is held against what its pieces make.
#include "core/compression/snappy.h"

#include "core/compression/bounded_output.h"

namespace ringlet {
namespace {

uint64_t whole_bytes(ByteReader& in) {
  uint64_t bytes = 0;
  for (int shift = 0; shift < 35; shift += 7) {
    const uint8_t byte = in.u8();
    bytes |= uint64_t{byte & 0x7Fu} << shift;
    if (byte < 0x80) return bytes;
  }
  return UINT64_MAX;
}

size_t literal_bytes(uint8_t tag, ByteReader& in) {
  const size_t told = tag >> 2;
  if (told < 60) return told + 1;
  size_t bytes = 0;
  for (size_t i = 0; i < told - 59; ++i) bytes |= size_t{in.u8()} << (8 * i);
  return bytes + 1;
}

}  // namespace

bool unpack_snappy(BytesView packed, size_t bytes_max, Bytes& out) {
  ByteReader in(packed);
  const uint64_t bytes = whole_bytes(in);
  out.clear();
  BoundedOutput output(out, bytes_max);
  while (!in.done()) {
    const uint8_t tag = in.u8();
    if ((tag & 3) == 0) {
      if (!output.add(in.bytes(literal_bytes(tag, in)))) return false;
      continue;
    }
    const size_t length = (tag & 3) == 1 ? 4 + (tag >> 2 & 7) : 1 + (tag >> 2);
    const size_t distance = (tag & 3) == 1   ? (size_t{tag} >> 5 << 8 | in.u8())
                            : (tag & 3) == 2 ? in.little<uint16_t>()
                                             : in.little<uint32_t>();
    if (!output.copy(distance, length)) return false;
  }
  return out.size() == bytes && !in.bad();
}

}  // namespace ringlet
