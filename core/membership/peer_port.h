// PeerPort: what the join sequence needs from the machine: certificates, a listening socket and the wall clock. cli/serve implements it
// for the operating system, and tests/sim simulates it. Used on shard 0's executor; it must outlive the node's shutdown.
#pragma once

#include "core/catalog/node_keys.h"
#include "core/membership/invitations.h"
#include "core/peer/guest_net.h"

namespace ringlet {

struct HeldKeys {
  std::string node_key;         // as NodeKey has it
  RingAuthority current, next;  // `next` is empty unless a change of the CA is prepared
};

class PeerPort {
 public:
  virtual ~PeerPort() = default;

  virtual GuestNet& guest_net() = 0;
  // Sets an untrusted clock from the node at `address`, if this machine can. A ring rejects a node whose clock is far from its own.
  virtual Task<void> set_clock_from(std::string address, JoinToken token) = 0;
  virtual bool may_sign(const RingNode& node) const { return holds_signing_key(node); }
  // Makes this node's own key durable, and returns it as NodeKey has it. Until then each start has another key.
  virtual Task<Result<std::string>> store_node_key() = 0;
  // Creates a CA, with the number in its name, and does not store it.
  virtual Task<Result<RingAuthority>> create_authority(uint64_t number) = 0;
  // Durably replaces this node's CAs. Their keys are empty on a node that does not sign.
  virtual Task<Status> store_authorities(RingAuthority current, RingAuthority next) = 0;
  // Issues this node's certificates under the stored CA. A signer creates a CA if there is none.
  virtual Task<Result<HeldKeys>> issue_certificate(NodeId self, bool is_signer) = 0;
  // Applies to every later request, also on open connections. Requests of PeerStanding::outsider go to `outsiders`.
  virtual void trust(const KeyList& keys, PeerService& outsiders) = 0;
  // Accepts connections from now on. Requests from nodes that are not members go to `guests`.
  virtual Status listen(PeerService& guests) = 0;
};

}  // namespace ringlet
