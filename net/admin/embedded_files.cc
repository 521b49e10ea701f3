// Decompresses an embedded file for a reader that cannot do it: a terminal, or a client that does not accept gzip.
#include "net/admin/embedded_files.h"

#include "core/base/must.h"
#include "core/compression/deflate.h"

namespace ringlet::http {

std::string EmbeddedFile::content() const {
  constexpr size_t kBytesMax = size_t{1} << 20;
  if (!gzipped) return std::string(stored());
  Bytes text;
  const bool is_valid = unpack_gzip(stored(), kBytesMax, text);
  MUST(is_valid);
  return text;
}

}  // namespace ringlet::http
