// zlib's inflate(), reset after each member.
#include "core/compression/gzip_stream.h"

#define ZLIB_CONST
#include <zlib.h>

#include <climits>

#include "core/base/must.h"

namespace ringlet {

GzipStream::GzipStream() : stream_(std::make_unique<z_stream>()) {
  constexpr int kGzipOnly = MAX_WBITS + 16;
  is_usable_ = inflateInit2(stream_.get(), kGzipOnly) == Z_OK;
}

GzipStream::~GzipStream() { inflateEnd(stream_.get()); }

bool GzipStream::unpack(BytesView& packed, size_t bytes_max, Bytes& out) {
  MUST(packed.size() < UINT_MAX && bytes_max < UINT_MAX);
  z_stream& stream = *stream_;
  const size_t used = out.size();
  resize_for_overwrite(out, used + bytes_max);
  stream.next_in = reinterpret_cast<const Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data() + used);
  stream.avail_out = static_cast<uInt>(bytes_max);
  while (is_usable_ && stream.avail_out > 0 && (stream.avail_in > 0 || !is_between_members_)) {
    const int result = inflate(&stream, Z_NO_FLUSH);
    if (result == Z_BUF_ERROR) break;  // it needs more input
    is_between_members_ = result == Z_STREAM_END;
    is_usable_ = is_between_members_ ? inflateReset(&stream) == Z_OK : result == Z_OK;
  }
  packed.remove_prefix(packed.size() - stream.avail_in);
  out.resize(out.size() - stream.avail_out);
  return is_usable_;
}

}  // namespace ringlet
