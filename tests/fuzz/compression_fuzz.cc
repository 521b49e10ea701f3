// Any bytes as something packed: each decoder says no, or stays within the bytes that it is allowed.
//
// u8 format (0 Snappy, 1 zlib, 2 gzip, 3 Zstandard), u16 size and bytes of a dictionary, then what is packed.
#include <algorithm>
#include <cstdint>

#include "core/base/must.h"
#include "core/compression/deflate.h"
#include "core/compression/snappy.h"
#include "core/compression/zstd.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr size_t kBytesMax = 256u << 10;
  ByteReader in(BytesView(reinterpret_cast<const char*>(data), size));
  const uint8_t format = in.u8() % 4;
  const size_t dictionary_bytes = in.big<uint16_t>();
  const BytesView dictionary = in.bytes(std::min(dictionary_bytes, in.left()));
  Bytes out;
  if (format == 0) unpack_snappy(in.rest(), kBytesMax, out);
  if (format == 1) unpack_zlib(in.rest(), kBytesMax, out);
  if (format == 2) unpack_gzip(in.rest(), kBytesMax, out);
  if (format == 3) unpack_zstd(in.rest(), kBytesMax, out, dictionary);
  MUST(out.size() <= kBytesMax);
  return 0;
}
