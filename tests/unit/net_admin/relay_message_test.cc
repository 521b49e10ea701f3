// The bytes of admin requests that one node relays to another.
#include "net/admin/relay_message.h"

#include <doctest/doctest.h>

#include "core/peer/peer_envelope.h"
#include "core/replication/rpc/messages.h"
#include "core/snapshot/ring_work.h"

using namespace ringlet;
using namespace ringlet::http;

namespace {

Request sample_request() {
  Request request;
  request.method = "POST";
  request.path = "/a";
  request.query = "b=1";
  request.body = Bytes("\0c", 2);
  return request;
}

}  // namespace

TEST_CASE("relayed admin messages have these bytes") {
  const Bytes request = encode_relayed(sample_request()),
              response = encode_relayed(Response{.status = 404, .body = "{}"});
  CHECK(to_hex(request) == "17c65ee7410104504f5354022f6103623d31020063");
  CHECK(to_hex(response) == "9b3f945841028194027b7d");
  CHECK(encode_relayed(decode_relayed_request(request).value()) == request);
  CHECK(encode_relayed(decode_relayed_response(response).value()) == response);
}

TEST_CASE("a relayed admin message that is cut, changed or of the other kind is rejected") {
  const Bytes whole = encode_relayed(sample_request());
  CHECK_FALSE(decode_relayed_response(whole));
  for (size_t i = 0; i < whole.size(); ++i) {
    Bytes changed = whole;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    CHECK_FALSE(decode_relayed_request(changed));
    CHECK_FALSE(decode_relayed_request(BytesView(whole).substr(0, i)));
  }
}

TEST_CASE("relayed admin messages are told apart from other peer messages") {
  CHECK(tag_of(encode_relayed(sample_request())) == PeerTag::relay);
  CHECK(tag_of(encode_done({})) != PeerTag::relay);
  CHECK(tag_of(encode_ring_question(DeleteSnapshot{"daily"})) != PeerTag::relay);
  CHECK_FALSE(tag_of("").has_value());
}
