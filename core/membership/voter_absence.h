// VoterAbsence: for how long each voter has been down, across this node's restarts, so that a dead voter's vote moves although the
// leaders restart meanwhile.
//
// Always holds
//   - it stores something only when a voter goes down or returns, and only in a ring that has a node without a vote
//   - a wrong clock can at worst move a vote early, which is safe, or leave it to the monotonic clock of this run
// Used on shard 0's executor.
//
// The setting down-since/ID: i64, big-endian, in microseconds of the wall clock; empty after a return.
#pragma once

#include <map>

#include "core/env/env.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

class VoterAbsence {
 public:
  VoterAbsence(const Clock& clock, LocalStore& local) : clock_(clock), local_(local) {}

  // Records whether each of these voters is down. Returns at once while an earlier call waits for the disk.
  Task<void> record(std::map<NodeId, bool> is_down);
  Duration of(const NodeId& voter) const;  // zero unless it was recorded as down

 private:
  Task<Status> record_one(NodeId voter, bool is_down);

  const Clock& clock_;
  LocalStore& local_;
  std::map<NodeId, std::optional<Timestamp>> down_since_;  // as stored, for the voters whose setting has been read
  bool is_recording_ = false;
};

}  // namespace ringlet
