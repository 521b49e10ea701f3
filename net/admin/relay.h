// Relay: the restart, maintenance and firmware routes of every node, reached through any node, because admin ports are usually on loopback.
//
// Always holds
//   - the node that receives the HTTP request authenticates the caller; its peer trusts it as a member of the ring
//   - a request is sent only to a peer that has just reported a version which supports it
//   - peers reach only the routes that were added to routes()
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

inline constexpr std::string_view kRelayPrefix = "/api/v1/nodes/";

class Relay final : public PeerService {
 public:
  explicit Relay(Node& node);  // which outlives this

  Routes& routes() { return for_peers_; }
  void add_to(Routes& routes);
  Task<Bytes> answer(PeerRequest request) override;
  // For a witness. Returns the first response of a data node that is not 503, or else the last.
  Task<Response> forward_to_data_node(const Request& request);

 private:
  Task<Response> forward(const Request& request);
  Task<Response> serve(const PeerRequest& message);

  Node& node_;
  Routes for_peers_;
};

}  // namespace ringlet::http
