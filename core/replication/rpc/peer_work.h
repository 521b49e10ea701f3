// PeerWork: what one shard remembers of its peers' requests, so that none is carried out twice and none is forgotten half way.
//
//   increments   the network may bring one twice: it counts once
//   batches      logged ones of other nodes, whose records are in this node's log. Their coordinator says when all of a batch is written;
//                from kBatchHeldSeconds on it has failed, and the batch counts as left (left_batches.h)
//   turns        who waits here for a turn at a partition
//   acceptors    the Paxos rounds in progress on its partitions
// On its shard's executor. What is held when the node stops is found in the log by the next start.
#pragma once

#include <array>
#include <map>
#include <set>

#include "core/replication/paxos/paxos_acceptor.h"
#include "core/replication/paxos/turn_lines.h"
#include "core/storage/log/batch_record.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

class PeerWork {
 public:
  bool is_new_increment(uint64_t id);  // among the newest; remembers it

  Task<Status> hold(Shard& shard, BatchBegun batch, Instant until, const RequestContext& context);
  void end(Shard& shard, const Uuid& batch);
  void leave_overdue(Shard& shard, Instant now);

  TurnLines turns;
  Acceptors acceptors;

 private:
  struct Held {
    LoggedBatch batch;
    Instant until;
  };
  std::multimap<Uuid, Held> held_;  // a batch that comes twice is held twice: an end in the log would end both
  size_t held_bytes_ = 0;
  std::set<uint64_t> increments_;
  std::array<uint64_t, 1024> oldest_first_{};
  size_t next_ = 0;
  LoggedBatch take(std::multimap<Uuid, Held>::iterator held);
};

}  // namespace ringlet
