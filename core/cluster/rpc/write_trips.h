// WriteTrips: the short way of small writes to a peer. All that one turn of the loop has for the peer make one message and one answer.
// A write that would have to wait there, or fails, keeps no other one waiting: it goes again alone.
//
// Always holds
//   - each waiter is told once, by its deadline or kTripDeadlinesApartMillis after, and never before the call returns
//   - the peer sees the writes in the order of send(), and that order alone says which of them came too late
//   - no write leaves under another version of the ring than the one that chose its replicas: Errc::stale_ring
// The shard's executor only. Whoever sends bounds how much is under way.
#pragma once

#include <memory>
#include <vector>

#include "core/cluster/rpc/messages.h"

namespace ringlet {

class Replicas;

class CopyWaiter {
 public:
  virtual void copied(NodeIndex replica, const Result<Timestamp>& above) = 0;  // as Replicas::write() answers

 protected:
  ~CopyWaiter() = default;
};

class WriteTrips {
 public:
  explicit WriteTrips(Replicas& replicas) : replicas_(replicas) {}

  static bool takes(const Mutation& mutation);  // false: too large
  // `peer` is of this shard's current ring.
  void send(NodeIndex peer, const Mutation& mutation, Instant deadline, Traffic traffic,
            std::shared_ptr<CopyWaiter> waiter);
  void depart();  // now, not at the end of the turn: a larger write must not overtake these

 private:
  struct Trip;
  Trip& board(NodeIndex peer, Instant deadline, Traffic traffic);
  Task<void> depart_after_turn();
  Task<void> travel(std::shared_ptr<Trip> trip);
  Task<void> send_alone(std::shared_ptr<Trip> trip, WriteRemark remark, BytesView mutation);
  Status check_ring(const Trip& trip) const;

  Replicas& replicas_;
  std::vector<std::shared_ptr<Trip>> boarding_;  // the oldest first
  Bytes encoded_;
  bool departs_after_turn_ = false;
};

}  // namespace ringlet
