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
  Task<Status> store_authority(std::string certificate, std::string key) override;
  Task<Result<RingAuthority>> issue_certificate(NodeId self) override;
  Status listen(PeerService& guests) override;

  Status renew_certificate(const NodeId& self);  // blocks, so call it on a worker thread

 private:
  Result<RingAuthority> use_new_certificate(const NodeId& self);

  Machine& machine_;
  const std::string host_;
  const uint16_t port_;
};

}  // namespace ringlet::cli
