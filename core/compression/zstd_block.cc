// The window and the tables are fixed, so that a large row does not enlarge the context.
#include "core/compression/zstd_block.h"

#include <zstd.h>

#include <algorithm>
#include <utility>

#include "core/base/must.h"

namespace ringlet {

ZstdPacker::ZstdPacker(int level) : context_(ZSTD_createCCtx(), &ZSTD_freeCCtx) {
  MUST(context_ != nullptr);
  level = std::clamp(level, ZSTD_minCLevel(), ZSTD_maxCLevel());
  const std::pair<ZSTD_cParameter, int> parameters[] = {{ZSTD_c_compressionLevel, level},
                                                        {ZSTD_c_windowLog, 17},
                                                        {ZSTD_c_hashLog, 14},
                                                        {ZSTD_c_chainLog, 14},
                                                        {ZSTD_c_contentSizeFlag, 0}};
  for (const auto& [parameter, value] : parameters)
    MUST(ZSTD_isError(ZSTD_CCtx_setParameter(context_.get(), parameter, value)) == 0);
}

bool ZstdPacker::pack(BytesView block, size_t bytes_max, Bytes& out) {
  const size_t start = out.size();
  resize_for_overwrite(out, start + bytes_max);
  const size_t bytes = ZSTD_compress2(context_.get(), out.data() + start, bytes_max, block.data(), block.size());
  const bool fits = ZSTD_isError(bytes) == 0;
  out.resize(start + (fits ? bytes : 0));
  return fits;
}

bool unpack_zstd_block(BytesView frame, std::span<char> out) {
  thread_local const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> kContext(ZSTD_createDCtx(), &ZSTD_freeDCtx);
  MUST(kContext != nullptr);
  if (ByteReader(frame).little<uint32_t>() != ZSTD_MAGICNUMBER)
    return false;  // the library also decodes the formats before Zstandard 1.0
  if (ZSTD_findFrameCompressedSize(frame.data(), frame.size()) != frame.size()) return false;
  return ZSTD_decompressDCtx(kContext.get(), out.data(), out.size(), frame.data(), frame.size()) == out.size();
}

}  // namespace ringlet
