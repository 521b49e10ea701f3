// ShardContext: what every part of one shard's replication code needs: the environment, the node's shards and shared state, and the owner
// of background tasks.
//
// A task that outlives its request belongs to `background` and has a deadline of its own. Used only on the shard's executor.
#pragma once

#include "core/env/env.h"
#include "core/env/task_group.h"
#include "core/replication/ring_member.h"

namespace ringlet {

class Replica;

struct ShardContext {
  Shard& shard() const { return shards[home]; }
  Instant now() const { return env.clock.now(); }
  Seconds wall_seconds() const { return to_seconds(env.clock.wall()); }
  bool is_self(const RingNode& node) const { return node.id == member.info.host_id; }
  RequestContext request_until(Instant deadline) const {
    RequestContext request{env.clock};
    request.deadline = deadline;
    return request;
  }

  Env& env;
  Shards& shards;
  const ShardId home;
  RingMember& member;
  Replica& replica;  // this node's copy
  bool stopping = false;
  Event stopped{};  // notified when `stopping` is set; background tasks sleep on it
  TaskGroup background{};
};

}  // namespace ringlet
