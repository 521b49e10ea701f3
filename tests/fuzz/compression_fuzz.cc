// Any bytes as something packed: each decoder says no, or stays within the bytes that it is allowed.
//
// u8 format (0 Snappy, 1 zlib, 2 gzip, 3 Zstandard), u16 size and bytes of a dictionary, then what is packed.
// The same bytes are also read as a zip archive, whose result does not depend on the size of the pieces.
#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/base/must.h"
#include "core/compression/deflate.h"
#include "core/compression/snappy.h"
#include "core/compression/zip_stream.h"
#include "core/compression/zstd.h"

using namespace ringlet;

namespace {

// nullopt: it is rejected, incomplete, or larger than `bytes_max`.
std::optional<Bytes> unzipped(BytesView archive, size_t piece, size_t bytes_max) {
  ZipStream zip;
  Bytes waiting, out;
  while (out.size() <= bytes_max) {
    BytesView rest = waiting;
    const size_t before = out.size();
    if (!zip.unpack(rest, 64 * piece, out)) return std::nullopt;
    MUST(out.size() - before <= 64 * piece);
    waiting.erase(0, waiting.size() - rest.size());
    if (out.size() > before) continue;
    if (archive.empty()) return zip.is_complete() ? std::optional(out) : std::nullopt;
    waiting += archive.substr(0, piece);
    archive.remove_prefix(std::min(piece, archive.size()));
  }
  return std::nullopt;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr size_t kBytesMax = 256u << 10;
  ByteReader in(BytesView(reinterpret_cast<const char*>(data), size));
  const uint8_t format = in.u8() % 4;
  const size_t dictionary_bytes = in.big<uint16_t>();
  const BytesView dictionary = in.bytes(std::min(dictionary_bytes, in.left()));
  const BytesView archive(in.position(), in.left());
  const Status listed = ZipStream::check_directory(archive);
  MUST(listed || listed.error().code == Errc::invalid);
  MUST(unzipped(archive, 1 + size / 256, kBytesMax) == unzipped(archive, size + 1, kBytesMax));
  Bytes out;
  if (format == 0) unpack_snappy(in.rest(), kBytesMax, out);
  if (format == 1) unpack_zlib(in.rest(), kBytesMax, out);
  if (format == 2) unpack_gzip(in.rest(), kBytesMax, out);
  if (format == 3) unpack_zstd(in.rest(), kBytesMax, out, dictionary);
  MUST(out.size() <= kBytesMax);
  return 0;
}
