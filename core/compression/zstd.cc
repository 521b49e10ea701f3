// Uses libzstd's one-shot call, because its streaming calls allocate the window size that a frame declares. A frame that does not fit is
// decoded again into a larger output.
#include "core/compression/zstd.h"

#include <zstd.h>
#include <zstd_errors.h>

#include <algorithm>
#include <memory>

namespace ringlet {
namespace {

constexpr size_t kFirstZstdOutputBytes = 64u << 10, kZstdGrowth = 8;

// The library also has decoders for the formats before Zstandard 1.0. No input reaches them.
bool starts_standard_frame(BytesView packed) {
  const auto magic = ByteReader(packed).little<uint32_t>();
  return magic == ZSTD_MAGICNUMBER || (magic & ZSTD_MAGIC_SKIPPABLE_MASK) == ZSTD_MAGIC_SKIPPABLE_START;
}

size_t grown(size_t bytes, size_t most) { return bytes > most / kZstdGrowth ? most : bytes * kZstdGrowth; }

// Removes the first frame from `packed` and appends its content to `out`.
bool take_frame(ZSTD_DCtx* context, BytesView& packed, BytesView dictionary, size_t bytes_max, Bytes& out) {
  if (!starts_standard_frame(packed)) return false;
  const size_t frame_bytes = ZSTD_findFrameCompressedSize(packed.data(), packed.size());
  if (ZSTD_isError(frame_bytes) != 0) return false;
  const size_t used = out.size(), most = bytes_max - used;
  for (size_t room = grown(std::max(frame_bytes, kFirstZstdOutputBytes), most);; room = grown(room, most)) {
    resize_for_overwrite(out, used + room);
    const size_t got = ZSTD_decompress_usingDict(context, out.data() + used, room, packed.data(), frame_bytes,
                                                 dictionary.data(), dictionary.size());
    if (ZSTD_isError(got) == 0) {
      out.resize(used + got);
      packed.remove_prefix(frame_bytes);
      return true;
    }
    if (ZSTD_getErrorCode(got) != ZSTD_error_dstSize_tooSmall || room == most) return false;
    out.resize(used);
  }
}

}  // namespace

bool unpack_zstd(BytesView packed, size_t bytes_max, Bytes& out, BytesView dictionary) {
  out.clear();
  const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context(ZSTD_createDCtx(), &ZSTD_freeDCtx);
  bool is_valid = context != nullptr && !packed.empty();
  while (is_valid && !packed.empty()) is_valid = take_frame(context.get(), packed, dictionary, bytes_max, out);
  if (!is_valid) out.clear();
  return is_valid;
}

}  // namespace ringlet
