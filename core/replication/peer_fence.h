// PeerFence: what the request path asks of core/membership/fence.h, which decides whether this node may act as a member of its ring.
//
// Every function may be called on any shard's executor, and resumes there.
#pragma once

#include "core/base/types.h"
#include "core/catalog/ring.h"
#include "core/env/net.h"

namespace ringlet {

class PeerFence {
 public:
  virtual ~PeerFence() = default;

  // Whether the peer has accepted this run of the node. Until it has, it is sent nothing but check-ins.
  virtual bool is_open(ShardId shard, const NodeId& peer) const = 0;
  virtual Task<Status> check_in(NodeId peer) = 0;  // succeeds if is_open() now holds

  // Whether the process was paused, and has not asked its peers since. It must then acknowledge nothing before await_check().
  virtual bool was_paused() const = 0;
  virtual Task<void> await_check(Instant deadline) = 0;

  // Whether this run has compared itself with what the peer has seen of it, and has asked all other peers too. Until then the node may be
  // an older copy, and must not count toward that peer's quorums.
  virtual bool is_verified_with(ShardId shard, const NodeId& peer) const = 0;
  virtual Task<void> verify_with(NodeId peer, Instant deadline) = 0;  // tries to
  virtual Task<void> announce_progress() = 0;

  // Whether more listed members belong to another ring than to this node's. It then accepts no writes.
  virtual bool is_outnumbered() const = 0;

  // Only on shard 0: whether the periodic check-ins with the peer carry heartbeats, and none has failed or is overdue.
  virtual bool has_current_status(const NodeId& peer) const = 0;
  // Only on shard 0: the nodes of `ring` that an operator has given up, so that the running replacement need not wait for them.
  virtual NodeSet given_up(const Ring& ring) const = 0;
};

}  // namespace ringlet
