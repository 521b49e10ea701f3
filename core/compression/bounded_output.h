// Where a decoder puts what it unpacks: bytes as they are, and copies of earlier ones. A call that answers false has added nothing: the bytes
// would be too many, or the copy would begin before the first of them.
#pragma once

#include "core/base/bytes.h"

namespace ringlet {

class BoundedOutput {
 public:
  // Appends to `out`, up to a size of `bytes_max`. Copies reach back to what is added here, and before that into `dictionary`.
  BoundedOutput(Bytes& out, size_t bytes_max, BytesView dictionary = {})
      : out_(out), begin_(out.size()), bytes_max_(bytes_max), dictionary_(dictionary) {}

  [[nodiscard]] bool add(BytesView bytes);
  [[nodiscard]] bool fill(size_t count, char byte);
  [[nodiscard]] bool copy(size_t distance, size_t length);  // one that is longer than its distance repeats itself
  BytesView added() const { return BytesView(out_).substr(begin_); }

 private:
  bool has_room(size_t bytes) const { return bytes <= bytes_max_ - out_.size(); }

  Bytes& out_;
  const size_t begin_, bytes_max_;
  const BytesView dictionary_;
};

}  // namespace ringlet
