// Which service a peer's request goes to.
#include "core/peer/peer_router.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

struct SilentService final : PeerService {
  Task<Bytes> answer(PeerRequest /*request*/) override { co_return Bytes(); }
};

PeerRequest request_with_tag(PeerTag tag, Traffic traffic) {
  PeerRequest request{};
  request.traffic = traffic;
  request.bytes = begin_envelope(tag);
  return request;
}

}  // namespace

TEST_CASE("a peer's request goes to the service of its tag, and Raft's messages and short ones go to none") {
  using Fencing = PeerRouter::Fencing;
  SilentService uplinks, relay;
  PeerRouter router;
  router.add(PeerTag::uplinks, uplinks);
  router.add(PeerTag::relay, relay, Fencing::exempt);
  CHECK(router.find(request_with_tag(PeerTag::uplinks, Traffic::data), Fencing::applies) == &uplinks);
  CHECK(router.find(request_with_tag(PeerTag::uplinks, Traffic::data), Fencing::exempt) == nullptr);
  CHECK(router.find(request_with_tag(PeerTag::relay, Traffic::bulk), Fencing::exempt) == &relay);
  CHECK(router.find(request_with_tag(PeerTag::relay, Traffic::control), Fencing::exempt) == nullptr);
  CHECK(router.find(request_with_tag(PeerTag::replicas, Traffic::data), Fencing::applies) == nullptr);
  PeerRequest cut = request_with_tag(PeerTag::uplinks, Traffic::data);
  cut.bytes.pop_back();
  CHECK(router.find(cut, Fencing::applies) == nullptr);
}

}  // namespace ringlet
