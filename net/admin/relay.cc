// Relayed requests travel as bulk traffic: a piece of a firmware update must not delay heartbeats or clients.
#include "net/admin/relay.h"

#include "core/catalog/catalog.h"
#include "core/env/run_on.h"
#include "core/membership/version_messages.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"
#include "net/admin/answers.h"
#include "net/admin/relay_message.h"

namespace ringlet::http {
namespace {

constexpr Duration kVersionWithin = seconds(2), kResponseWithin = seconds(25);

Task<std::expected<Identity, Response>> admit_peer(const Request&, Need) {
  Identity peer;
  peer.name = "a node of the ring";
  co_return peer;
}

// Relayed requests came with format version 2. They store nothing, so they need not wait until that version is active.
constexpr FormatVersion kFirstFormatWithRelay{2};

// Asked before every request: the peer may have gone back to an older release a moment ago.
Task<Result<FormatVersion>> supported_format(Env& env, NodeId peer) {
  CO_TRY(const Bytes reply, co_await env.net.call(peer, Traffic::data, encode_version_message(DescribeVersion{}),
                                                  env.clock.now() + kVersionWithin));
  CO_TRY(const VersionMessage message, decode_version_response(reply));
  if (const auto* version = std::get_if<NodeVersion>(&message)) co_return version->supported;
  co_return fail(Errc::unavailable, "it did not report its version");
}

Task<Response> show_disk(Env& env) {
  const auto measure = [&env] { return env.disk.space(); };
  const Result<DiskSpace> disk = co_await run_on(env.local, measure);
  if (!disk) co_return refuse(disk.error());
  co_return Response{.body = "{\"disk_total\": " + std::to_string(disk->total_bytes) +
                             ", \"disk_used\": " + std::to_string(disk->total_bytes - disk->free_bytes) + "}\n"};
}

}  // namespace

Relay::Relay(Node& node) : node_(node), for_peers_(admit_peer) {
  for_peers_.add(RouteSpec("GET", "/api/v1/disk", Need::login, "Reports the size of the node's disk.")
                     .returns("`disk_total` and `disk_used`."),
                 [&node](const Request&) { return show_disk(node.env()); });
}

void Relay::add_to(Routes& routes) {
  const auto relay = [this](const Request& request) { return forward(request); };
  routes.add(
      RouteSpec(
          "GET", kRelayPrefix, Need::login,
          "`/api/v1/nodes/HOST_ID/restart`, `/firmware` and `/maintenance` relay the request to another node of "
          "the ring over the peer connection. `/api/v1/nodes/HOST_ID/disk` returns its `disk_total` and `disk_used`.")
          .responds(field::any.map().or_null())
          .returns("That node's response. 404 if the ring has no such node or it runs release 0.1.0; 503 if it does "
                   "not respond."),
      relay);
  routes.add(RouteSpec("POST", kRelayPrefix, Need::administrator,
                       "Relays a POST to the restart, maintenance or firmware routes in the same way.")
                 .raw_body("application/json")
                 .returns("As for GET."),
             relay);
}

Task<Response> Relay::forward(const Request& request) {
  const std::string_view rest = std::string_view(request.path).substr(kRelayPrefix.size());
  const size_t slash = rest.find('/');
  const auto id = parse_uuid(rest.substr(0, slash));
  if (!id || slash == std::string_view::npos) co_return refuse(404, "the path must be /api/v1/nodes/HOST_ID/PATH");
  Request relayed;
  relayed.method = request.method;
  relayed.path = "/api/v1" + std::string(rest.substr(slash));
  relayed.query = request.query;
  relayed.body = request.body;
  relayed.peer = request.peer;
  if (*id == node_.info().host_id) co_return co_await for_peers_.handle(relayed);

  Replicas* const replicas = node_.coordinator(ShardId{0}).replicas();
  const RingRef ring = replicas == nullptr ? nullptr : replicas->ring();
  const auto index = ring ? ring->find(*id) : std::nullopt;
  if (!index) co_return refuse(404, "the ring has no node " + to_string(*id));
  const std::string name = "node " + ring->node(*index).address;
  const auto supported = co_await supported_format(node_.env(), *id);
  if (!supported) co_return refuse(503, name + " does not respond: " + supported.error().detail);
  if (*supported < kFirstFormatWithRelay)
    co_return refuse(404, name + " runs a release that accepts admin requests only on its own admin port");
  const auto reply =
      co_await node_.env().net.call(*id, Traffic::bulk, encode_relayed(relayed), replicas->now() + kResponseWithin);
  if (!reply) co_return refuse(503, name + " does not respond: " + reply.error().detail);
  auto response = decode_relayed_response(*reply);
  co_return response ? *std::move(response) : refuse(503, name + " is starting or stopping");
}

Task<Response> Relay::forward_to_data_node(const Request& request) {
  constexpr std::string_view kApiPrefix = "/api/v1";
  MUST(node_.info().is_witness && request.path.starts_with(kApiPrefix));
  Response response = refuse(503, "this node is a witness, and reaches no data node");
  const Replicas* const replicas = node_.coordinator(ShardId{0}).replicas();
  if (replicas == nullptr) co_return response;
  const RingRef ring = replicas->ring();
  Request addressed = request;
  for (const RingNode& peer : ring->nodes()) {
    if (peer.tokens.empty() || replicas->health().is_down(peer.id)) continue;
    addressed.path = std::string(kRelayPrefix) + to_string(peer.id) + request.path.substr(kApiPrefix.size());
    response = co_await forward(addressed);
    if (response.status != 503) break;
  }
  co_return response;
}

Task<Response> Relay::serve(const PeerRequest& message) {
  const RingRef ring = co_await node_.catalog().ring();
  const auto sender = ring ? ring->find(message.from) : std::nullopt;
  if (!sender) co_return refuse(403, "the node that relays this request is not in the ring");
  auto request = decode_relayed_request(message.bytes);
  if (!request) co_return refuse(400, request.error().detail);
  request->peer = peer_address(ring->node(*sender).address, ring->node(*sender).peer_port);
  co_return co_await for_peers_.handle(*request);
}

Task<Bytes> Relay::answer(PeerRequest request) {
  const auto work = [&] { return serve(request); };
  const Response response = co_await run_on(*node_.env().shards.front(), work);
  co_return encode_relayed(response);
}

}  // namespace ringlet::http
