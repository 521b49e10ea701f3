// Both kinds share one envelope.
#include "net/admin/relay_message.h"

#include "core/peer/peer_envelope.h"

namespace ringlet::http {
namespace {

constexpr uint8_t kRequest = 1, kResponse = 2;
constexpr uint64_t kStatusMin = 200, kStatusMax = 599;

Bytes begin_message(uint8_t kind) {
  Bytes bytes = begin_envelope(PeerTag::relay);
  ByteWriter(bytes).u8(kind);
  return bytes;
}

bool begins_as(uint8_t kind, ByteReader& in) {
  const auto body = open_envelope(in.rest(), PeerTag::relay);
  if (body) in = *body;
  return body && in.u8() == kind;
}

std::unexpected<Error> malformed() { return fail(Errc::corrupt, "a peer sent a malformed admin message"); }

}  // namespace

Bytes encode_relayed(const Request& request) {
  Bytes bytes = begin_message(kRequest);
  ByteWriter out(bytes);
  for (const std::string* text : {&request.method, &request.path, &request.query, &request.body})
    out.sized_bytes(*text);
  seal_envelope(bytes);
  return bytes;
}

Bytes encode_relayed(const Response& response) {
  Bytes bytes = begin_message(kResponse);
  ByteWriter out(bytes);
  out.unsigned_vint(static_cast<uint64_t>(response.status));
  out.sized_bytes(response.body);
  seal_envelope(bytes);
  return bytes;
}

Result<Request> decode_relayed_request(BytesView bytes) {
  ByteReader in(bytes);
  if (!begins_as(kRequest, in)) return malformed();
  Request request;
  for (std::string* text : {&request.method, &request.path, &request.query, &request.body}) *text = in.sized_bytes();
  if (in.bad() || !in.done()) return malformed();
  return request;
}

Result<Response> decode_relayed_response(BytesView bytes) {
  ByteReader in(bytes);
  if (!begins_as(kResponse, in)) return malformed();
  const uint64_t status = in.unsigned_vint();
  const BytesView body = in.sized_bytes();
  if (in.bad() || !in.done() || status < kStatusMin || status > kStatusMax) return malformed();
  return Response{.status = static_cast<int>(status), .body = std::string(body)};
}

}  // namespace ringlet::http
