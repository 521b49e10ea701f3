// Small objects, read and written whole.
#include "core/features/stores/object_store.h"

#include "core/base/numbers.h"

namespace ringlet {

Result<Bytes> ObjectStore::get_whole(const std::string& name, size_t bytes_max) {
  TRY(const auto reader, get(name, 0));
  Bytes whole;
  while (true) {
    TRY(const Bytes piece, reader->read());
    if (piece.empty()) return whole;
    if (whole.size() + piece.size() > bytes_max)
      return fail(Errc::corrupt, name + " is too large: the limit is " + byte_size(bytes_max));
    whole += piece;
  }
}

Status ObjectStore::put_whole(const std::string& name, BytesView bytes) {
  return put(name, bytes.size(), [bytes](uint64_t offset) -> Result<Bytes> {
    return Bytes(bytes.substr(static_cast<size_t>(offset), kObjectPieceBytes));
  });
}

}  // namespace ringlet
