// Decodes gzip (RFC 1952) that arrives in pieces, in constant memory. One or more members may follow each other.
#pragma once

#include <memory>

#include "core/base/bytes.h"

struct z_stream_s;

namespace ringlet {

class GzipStream {
 public:
  static constexpr size_t kMemoryBytes = 44u << 10;  // zlib's state and window

  GzipStream();
  ~GzipStream();
  GzipStream(const GzipStream&) = delete;

  // Removes input from the front of `packed` and appends at most `bytes_max` to `out`. It appends fewer only if it needs more input.
  // False: the input is not gzip, or fails its checksum.
  bool unpack(BytesView& packed, size_t bytes_max, Bytes& out);
  bool is_complete() const { return is_between_members_; }  // the input may end here

 private:
  const std::unique_ptr<z_stream_s> stream_;
  bool is_usable_ = false, is_between_members_ = true;
};

}  // namespace ringlet
