// UplinkPeers: asks this node and the ring's others about an uplink, and answers their questions. It is used on shard 0's executor.
#pragma once

#include <string>
#include <vector>

#include "core/features/uplink/service/copier.h"
#include "core/features/uplink/uplinks.h"

namespace ringlet {

class UplinkPeers {
 public:
  using Line = Uplinks::Line;
  UplinkPeers(UplinkNode& node, UplinkRegistry& registry, const UplinkCopier& copier)
      : node_(node), registry_(registry), copier_(copier) {}

  Task<Bytes> answer(PeerRequest request);
  Task<Result<Bytes>> ask_all(std::string name, UplinkQuestion::Kind kind);
  Task<Status> tell_all(std::string name, UplinkQuestion::Kind kind);
  Task<Result<std::vector<Line>>> report();
  Task<Result<std::vector<Line>>> ring_report();
  Task<void> before_copy(NodeId to, const std::vector<Mutation>& mutations);  // from any shard

 private:
  Task<Result<UplinkAnswer>> answer_here(RunningUplinkRef uplink, UplinkQuestion question, NodeId asker);
  std::vector<RingNode> peers_of(const RunningUplink& uplink) const;

  UplinkNode& node_;
  UplinkRegistry& registry_;
  const UplinkCopier& copier_;
};

}  // namespace ringlet
