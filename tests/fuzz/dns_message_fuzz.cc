// What a name server sends is anybody's bytes.
#include "net/client/io/dns_message.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const ringlet::BytesView bytes(reinterpret_cast<const char*>(data), size);
  const uint16_t id = size < 2 ? 0 : static_cast<uint16_t>(data[0] << 8 | data[1]);
  (void)ringlet::decode_dns_answer(id, ringlet::DnsType::a, bytes);
  (void)ringlet::decode_dns_answer(id, ringlet::DnsType::aaaa, bytes);
  return 0;
}
