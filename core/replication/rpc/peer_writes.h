// PeerWrites: sends writes to peers. Small ones share a message and its reply (batcher.h), and a large or traced one is a batch of its own.
// Only a write that is alone in its batch may wait on the peer. Any other that would block there, or that fails, is sent again alone.
//
// Always holds
//   - each waiter is called once, at most kTripDeadlinesApartMillis after its deadline, and never before send() returns
//   - a peer receives writes of any size in the order of send(), and only that order decides which of them are late
//   - a write is sent only under the version of the ring that chose its replicas; otherwise it fails with Errc::stale_ring
// Used only on the shard's executor. The callers limit how much is in flight.
#pragma once

#include <memory>

#include "core/replication/rpc/messages.h"

namespace ringlet {

class Replicas;
class SharedMessage;
template <class Batch>
class Batcher;

class CopyWaiter {
 public:
  virtual void copied(NodeIndex replica, const Result<Timestamp>& above) = 0;  // see Replica::write_copy()

 protected:
  ~CopyWaiter() = default;
};

class PeerWrites {
 public:
  explicit PeerWrites(Replicas& replicas);
  ~PeerWrites();

  // `peer` is an index of this shard's current ring. Calls for the same write in one iteration may share the message of a large one.
  void send(NodeIndex peer, const Mutation& mutation, Instant deadline, Traffic traffic,
            std::shared_ptr<CopyWaiter> waiter, SharedMessage* shared = nullptr, const std::optional<Uuid>& trace = {});
  // Sends the batched writes of clients, so that a message which follows cannot overtake them.
  void flush(NodeIndex peer);

 private:
  class Batch;
  Replicas& replicas_;
  const std::unique_ptr<Batcher<Batch>> batcher_;
};

}  // namespace ringlet
