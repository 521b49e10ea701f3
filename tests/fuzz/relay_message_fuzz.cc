// Any bytes as a relayed admin request, and as its response. The checksum is made valid, or nothing behind it would be reached. What
// decodes is encoded and decoded again.
#include <cstdint>

#include "core/base/must.h"
#include "core/peer/peer_envelope.h"
#include "net/admin/relay_message.h"

using namespace ringlet;
using namespace ringlet::http;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  Bytes bytes(4, '\0');
  bytes.append(reinterpret_cast<const char*>(data), size);
  if (size > 0) seal_envelope(bytes);
  if (const auto request = decode_relayed_request(bytes)) {
    const auto again = decode_relayed_request(encode_relayed(*request));
    MUST(again && again->path == request->path && again->body == request->body);
  }
  if (const auto response = decode_relayed_response(bytes)) {
    const auto again = decode_relayed_response(encode_relayed(*response));
    MUST(again && again->status == response->status && again->body == response->body);
  }
  return 0;
}
