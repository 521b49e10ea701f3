// A copy that reaches into itself is made in pieces, each twice as long as the one before.
#include "core/compression/bounded_output.h"

#include <algorithm>

namespace ringlet {

bool BoundedOutput::add(BytesView bytes) {
  if (!has_room(bytes.size())) return false;
  out_ += bytes;
  return true;
}

bool BoundedOutput::fill(size_t count, char byte) {
  if (!has_room(count)) return false;
  out_.append(count, byte);
  return true;
}

bool BoundedOutput::copy(size_t distance, size_t length) {
  const size_t own = out_.size() - begin_;
  if (distance == 0 || distance > own + dictionary_.size() || !has_room(length)) return false;
  if (distance > own) {
    const BytesView piece = dictionary_.substr(dictionary_.size() - (distance - own), length);
    out_ += piece;
    length -= piece.size();
  }
  for (const size_t from = out_.size() - distance; length > 0;) {
    const size_t piece = std::min(length, out_.size() - from);
    out_.append(out_, from, piece);
    length -= piece;
  }
  return true;
}

}  // namespace ringlet
