// PeerPort: what the join sequence needs from the machine: certificates, a listening socket and the wall clock. cli/serve implements it
// for the operating system, and tests/sim simulates it. Used on shard 0's executor; it must outlive the node's shutdown.
#pragma once

#include "core/membership/invitations.h"
#include "core/meta/guest_net.h"

namespace ringlet {

class PeerPort {
 public:
  virtual ~PeerPort() = default;

  virtual GuestNet& guest_net() = 0;
  // Sets an untrusted clock from the node at `address`, if this machine can. A ring rejects a node whose clock is far from its own.
  virtual Task<void> set_clock_from(std::string address, JoinToken token) = 0;
  // Durably replaces this node's certificate authority with the ring's.
  virtual Task<Status> store_authority(std::string certificate, std::string key) = 0;
  // Issues the certificate that peers see, and returns the authority that signed it. Creates an authority if there is none.
  virtual Task<Result<RingAuthority>> issue_certificate(NodeId self) = 0;
  // Accepts connections from now on. Requests from nodes that are not members go to `guests`.
  virtual Status listen(PeerService& guests) = 0;
};

}  // namespace ringlet
