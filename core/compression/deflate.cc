// zlib's inflate() writes into an output that grows with what it has decoded.
#include "core/compression/deflate.h"

#define ZLIB_CONST
#include <zlib.h>

#include <algorithm>
#include <climits>

#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr size_t kFirstOutputBytes = 16u << 10, kStepBytesMax = 1u << 30;
constexpr int kZlibContainer = MAX_WBITS, kGzipContainer = MAX_WBITS + 16;

// Appends one zlib stream or gzip member.
bool inflate_member(z_stream& stream, size_t bytes_max, Bytes& out) {
  int result = Z_OK;
  while (result == Z_OK) {  // with no room left, inflate() can still read the trailer; otherwise it gives Z_BUF_ERROR
    const size_t used = out.size();
    const size_t room = std::min({std::max(used, kFirstOutputBytes), bytes_max - used, kStepBytesMax});
    resize_for_overwrite(out, used + room);
    stream.next_out = reinterpret_cast<Bytef*>(out.data() + used);
    stream.avail_out = static_cast<uInt>(room);
    result = inflate(&stream, Z_NO_FLUSH);
    out.resize(out.size() - stream.avail_out);
  }
  return result == Z_STREAM_END;
}

bool inflate_all(int container, BytesView packed, size_t bytes_max, Bytes& out) {
  out.clear();
  z_stream stream{};
  if (packed.size() >= UINT_MAX || inflateInit2(&stream, container) != Z_OK) return false;
  stream.next_in = reinterpret_cast<const Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  bool is_valid = inflate_member(stream, bytes_max, out);
  while (is_valid && stream.avail_in > 0)
    is_valid = container == kGzipContainer && inflateReset(&stream) == Z_OK && inflate_member(stream, bytes_max, out);
  inflateEnd(&stream);
  if (!is_valid) out.clear();
  return is_valid;
}

}  // namespace

bool unpack_zlib(BytesView packed, size_t bytes_max, Bytes& out) {
  return inflate_all(kZlibContainer, packed, bytes_max, out);
}

bool unpack_gzip(BytesView packed, size_t bytes_max, Bytes& out) {
  return inflate_all(kGzipContainer, packed, bytes_max, out);
}

// Higher levels take several times as long, and save little on lines of readings.
Bytes pack_gzip(BytesView plain) {
  constexpr int kLevel = 2, kMemoryLevel = 7;
  z_stream stream{};
  const int begun = deflateInit2(&stream, kLevel, Z_DEFLATED, kGzipContainer, kMemoryLevel, Z_DEFAULT_STRATEGY);
  MUST(begun == Z_OK && plain.size() <= kStepBytesMax);
  Bytes packed;
  resize_for_overwrite(packed, deflateBound(&stream, plain.size()));
  stream.next_in = reinterpret_cast<const Bytef*>(plain.data());
  stream.avail_in = static_cast<uInt>(plain.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  const int result = deflate(&stream, Z_FINISH);
  MUST(result == Z_STREAM_END);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  return packed;
}

}  // namespace ringlet
