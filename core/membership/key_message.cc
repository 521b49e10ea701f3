// The checksum is filled in last.
#include "core/membership/key_message.h"

#include "core/base/checksum.h"

namespace ringlet {

constexpr uint8_t kKeyMessageVersion = 1;

Bytes encode_key_message(std::string_view text) {
  Bytes bytes(sizeof(uint32_t), '\0');
  ByteWriter out(bytes);
  out.u8(kKeyMessageTag);
  out.u8(kKeyMessageVersion);
  out.sized_bytes(text);
  store_little(bytes.data(), checksum32(BytesView(bytes).substr(sizeof(uint32_t)), kKeyMessageTag));
  return bytes;
}

Result<std::string> decode_key_message(BytesView bytes) {
  ByteReader in(bytes);
  const auto checksum = in.little<uint32_t>();
  const bool is_known = !in.bad() && checksum == checksum32(in.rest(), kKeyMessageTag) && in.u8() == kKeyMessageTag &&
                        in.u8() == kKeyMessageVersion;
  std::string text(in.sized_bytes());
  if (!is_known || in.bad() || !in.done()) return fail(Errc::corrupt, "a peer's key message is malformed");
  return text;
}

}  // namespace ringlet
