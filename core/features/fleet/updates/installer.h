// UpdateInstaller: runs on every node of a site, a witness included. It judges an offer for its own machine, and passes the file to the
// gateway's firmware in the same way as `ringlet firmware install`.
//
// Always holds
//   - it does nothing unless the site's owner has allowed updates
//   - an attempt is recorded on disk before it is ordered
// On shard 0's executor.
#pragma once

#include "core/features/fleet/updates/install_plan.h"
#include "core/node/node.h"
#include "core/peer/node_service.h"

namespace ringlet {

bool allows_hub_updates(const Catalog& catalog);
Task<Status> allow_hub_updates(Catalog& catalog, bool is_allowed);

class UpdateInstaller final : public NodeService {
 public:
  UpdateInstaller(Node& node, std::string trusted_key) : node_(node), trusted_key_(std::move(trusted_key)) {}

  // Of this node or a peer. An error is the state `waiting`, with the reason.
  Task<InstallResponse> ask(NodeId node, const InstallRequest& request);

  std::optional<PeerTag> message_tag() const override { return PeerTag::updates; }
  Task<Bytes> answer(PeerRequest request) override;

 private:
  Task<Result<InstallResponse>> carry_out(NodeId from, InstallRequest request);

  Node& node_;
  const std::string trusted_key_;  // PEM; empty on a machine that is no gateway
  bool is_busy_ = false;           // one request at a time, because the network may repeat one
};

}  // namespace ringlet
