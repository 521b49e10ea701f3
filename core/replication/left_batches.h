// Logged batches that could be applied in part only (a full disk, a deadline, a crash): tried again until they are whole.
// Their records stay in the log meanwhile, and the memory that they take is bounded (kLeftBatchBytesMax). In a ring of several, those too
// whose coordinator has failed.
#pragma once

#include "core/env/env.h"
#include "core/env/event.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

class Replicas;

struct BatchHolders;

class LeftBatches {
 public:
  LeftBatches(Env& env, Shards& shards) : env_(env), shards_(shards) {}

  Task<void> apply_once();  // tries every shard's batches once, on shard 0's executor
  Task<void> keep();        // apply_once() every second until stop(); spawned by the node
  void stop();

  // In a ring of several every replica gets them: nothing is applied before it is known who they are.
  void wait_for_ring() { waits_for_ring_ = true; }
  // Call it for each version of the ring: a node that is gone may have been a batch's other holder, so all are tried at once.
  void go_through(Replicas& replicas);

 private:
  Task<bool> apply_of(ShardId shard);  // true: none is left
  Task<Status> apply(const LoggedBatch& batch);
  Task<Status> apply_one(Mutation mutation, LogPosition begun, const RequestContext& context);

  Env& env_;
  Shards& shards_;
  Replicas* replicas_ = nullptr;
  std::map<Uuid, std::shared_ptr<BatchHolders>> holders_;  // of batches that this node has begun to finish
  bool waits_for_ring_ = false, ring_has_changed_ = false, stopping_ = false;
  Event news_;
};

}  // namespace ringlet
