// Compresses and decompresses the blocks of tables that ask for Zstandard. A block is one frame without checksum or content size.
#pragma once

#include <memory>
#include <span>

#include "core/base/bytes.h"

struct ZSTD_CCtx_s;

namespace ringlet {

// Holds under 1 MB, however large the blocks are.
class ZstdPacker {
 public:
  explicit ZstdPacker(int level);
  // Appends a frame. Returns false, and appends nothing, if it would take more than `bytes_max`.
  bool pack(BytesView block, size_t bytes_max, Bytes& out);

 private:
  std::unique_ptr<ZSTD_CCtx_s, size_t (*)(ZSTD_CCtx_s*)> context_;
};

// Returns false unless `frame` is exactly one frame that fills `out`. Each calling thread keeps a context of about 100 KB.
bool unpack_zstd_block(BytesView frame, std::span<char> out);

}  // namespace ringlet
