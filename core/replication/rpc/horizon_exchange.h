// HorizonExchange: makes every request and reply between nodes carry the retention horizons, so that the highest wins without a majority.
//
// Always holds
//   - a replica adopts a request's horizons before it executes the request, and a coordinator adopts a reply's before it uses the reply
//   - messages carry a digest. The horizons themselves travel only until the peer has shown the same digest
//   - while no table has a horizon, messages are unchanged. Horizons exist only from format version 2 on
// Used only on the shard's executor.
#pragma once

#include <map>

#include "core/replication/rpc/messages.h"
#include "core/replication/shard_context.h"

namespace ringlet {

class HorizonExchange {
 public:
  explicit HorizonExchange(ShardContext& context) : context_(context) {}

  Bytes add_to_request(const NodeId& peer, Bytes request) const;
  Bytes add_to_reply(const HorizonNote& of_request, Bytes reply) const;
  void record_reply(const NodeId& peer, const HorizonNote& note);

  bool has_higher(const HorizonNote& note) const;  // for a table that this node knows
  Task<void> adopt(const HorizonNote& note);

 private:
  ShardContext& context_;
  std::map<NodeId, uint64_t> peer_digests_;  // as of each peer's last reply
};

}  // namespace ringlet
