// MachinePeerPort: the certificate files, the socket and the clock that the join sequence (core/membership/membership.h) uses.
#pragma once

#include "cli/serve/machine.h"
#include "core/membership/peer_port.h"

namespace ringlet::cli {

class MachinePeerPort final : public PeerPort {
 public:
  MachinePeerPort(Machine& machine, std::string host, uint16_t port)
      : machine_(machine), host_(std::move(host)), port_(port) {}

  GuestNet& guest_net() override { return machine_.peers(); }
  Task<void> set_clock_from(std::string address, JoinToken token) override;
  Task<Result<std::string>> store_node_key() override;
  Task<Result<RingAuthority>> create_authority(uint64_t number) override;
  Task<Status> store_authorities(RingAuthority current, RingAuthority next) override;
  Task<Result<HeldKeys>> issue_certificate(NodeId self, bool is_signer) override;
  void trust(const KeyList& keys, PeerService& outsiders) override { machine_.peers().trust(keys, outsiders); }
  Status listen(PeerService& guests) override;

  // `reload` replaces the certificate that clients see, after the CAs have changed.
  void on_authorities(std::function<Task<Status>()> reload) { reload_ = std::move(reload); }
  Status renew_certificate(const NodeId& self, bool is_signer);  // blocks, so call it on a worker thread

 private:
  Result<HeldKeys> use_new_certificate(const NodeId& self, bool is_signer);
  Result<std::string> load_node_key();

  Machine& machine_;
  const std::string host_;
  const uint16_t port_;
  std::function<Task<Status>()> reload_;
  KeyAndCertificate node_key_;  // used on the worker thread only
};

}  // namespace ringlet::cli
