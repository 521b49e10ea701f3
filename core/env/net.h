// Net: requests to other nodes of the ring, and theirs to this one.
//
// Always holds
//   - one call, one answer, or an error by the deadline. A request may arrive although its caller sees an error, more than once, and
//     after one that was sent later: whoever answers must bear that
//   - control, data and bulk never wait for each other
//   - the time that is left travels, never a deadline: the clocks of two nodes are not compared
//   - the bytes under way to each peer are bounded (core/base/ring_limits.h)
// Errors of a call: timeout, where nobody knows whether the peer has done it; unavailable, where it was not reached; overloaded, at
// the bound. A ring of one has a Net without peers.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/uuid.h"
#include "core/env/clock.h"
#include "core/env/task.h"

namespace ringlet {

class ByteSemaphore;
class LargeRowGate;

using NodeId = Uuid;
using SharedBytes = std::shared_ptr<const Bytes>;

enum class Traffic : uint8_t {
  control,  // heartbeats, consensus: small, never behind anything else
  data,     // what clients wait for
  bulk,     // repair, streaming
};

struct PeerRequest {
  NodeId from;
  Traffic traffic = Traffic::data;
  Bytes bytes;
  Instant deadline;                      // by this node's clock: afterwards nobody waits for the answer
  LargeRowGate* reply_memory = nullptr;  // large_message.h; null: there is no limit
};

// The receiving side. An error is part of the answer's bytes.
class PeerService {
 public:
  virtual ~PeerService() = default;
  virtual Task<Bytes> answer(PeerRequest request) = 0;         // on one of the shards' executors
  virtual ByteSemaphore* large_messages() { return nullptr; }  // the limit of large_message.h; null: none
};

// Where a peer listens.
struct PeerAddress {
  NodeId id;
  std::string address;
};

class Net {
 public:
  virtual ~Net() = default;

  // From any shard's executor, and back on it with the answer. REQUIRES a deadline.
  virtual Task<Result<Bytes>> call(NodeId to, Traffic traffic, Bytes request, Instant deadline) = 0;
  // The request is `head` followed by `body`. A large request for several peers is then in memory only once.
  virtual Task<Result<Bytes>> call_with_body(NodeId to, Traffic traffic, Bytes head, SharedBytes body,
                                             Instant deadline) {
    return call(to, traffic, std::move(head.append(*body)), deadline);
  }
  // A small call of Traffic::data that finds out whether the peer is alive. It overtakes large messages, which can take seconds.
  virtual Task<Result<Bytes>> probe(NodeId to, Bytes request, Instant deadline) {
    return call(to, Traffic::data, std::move(request), deadline);
  }

  // Takes requests for `self` from now on. The service outlives stop(), which fails calls under way and later ones, and returns once
  // no request is being answered.
  virtual void serve(NodeId self, PeerService& service) = 0;
  virtual Task<void> stop() = 0;

  // The ring's other nodes. Nobody else is called. Of others with the ring's certificate only Traffic::data arrives: they hear from the
  // service that they are in the ring no more.
  virtual void set_peers(std::vector<PeerAddress> peers) = 0;
};

// The Net of a node that is alone.
class NetWithoutPeers final : public Net {
 public:
  Task<Result<Bytes>> call(NodeId, Traffic, Bytes, Instant) override {
    co_return fail(Errc::unavailable, "this node is standalone and has no peers");
  }
  void serve(NodeId, PeerService&) override {}
  Task<void> stop() override { co_return; }
  void set_peers(std::vector<PeerAddress>) override {}
};

}  // namespace ringlet
