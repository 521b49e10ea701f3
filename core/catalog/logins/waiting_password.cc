// The encoder and decoder of a waiting password.
#include "core/catalog/logins/waiting_password.h"

namespace ringlet {

Bytes encode_waiting_password(const WaitingPassword& waiting) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.sized_bytes(waiting.name);
  out.sized_bytes(waiting.hash);
  return bytes;
}

Result<WaitingPassword> decode_waiting_password(BytesView bytes) {
  WaitingPassword waiting;
  if (bytes.empty()) return waiting;
  ByteReader in(bytes);
  waiting.name = in.sized_bytes();
  waiting.hash = in.sized_bytes();
  if (in.bad() || !in.done())
    return fail(Errc::corrupt, "metadata.db: the recovered password is corrupt. Run `ringlet role recover` again");
  return waiting;
}

}  // namespace ringlet
