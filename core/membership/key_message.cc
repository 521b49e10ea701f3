// The checksum is filled in last.
#include "core/membership/key_message.h"

#include "core/peer/peer_envelope.h"

namespace ringlet {

constexpr uint8_t kKeyMessageVersion = 1;

Bytes encode_key_message(std::string_view text) {
  Bytes bytes = begin_envelope(PeerTag::keys);
  ByteWriter out(bytes);
  out.u8(kKeyMessageVersion);
  out.sized_bytes(text);
  seal_envelope(bytes);
  return bytes;
}

Result<std::string> decode_key_message(BytesView bytes) {
  ByteReader in = open_envelope(bytes, PeerTag::keys).value_or(ByteReader(BytesView()));
  const bool is_known = in.u8() == kKeyMessageVersion;
  std::string text(in.sized_bytes());
  if (!is_known || in.bad() || !in.done()) return fail(Errc::corrupt, "a peer's key message is malformed");
  return text;
}

}  // namespace ringlet
