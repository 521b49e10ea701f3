// Key generation and certificate files block, so they run on the thread for TLS handshakes.
#include "cli/serve/machine_peer_port.h"

#include "cli/serve/ring_time.h"
#include "core/env/run_on.h"
#include "net/transport/certificate_files.h"

namespace ringlet::cli {

Task<void> MachinePeerPort::set_clock_from(std::string address, JoinToken token) {
  return take_time_of_host(machine_, std::move(address), std::move(token));
}

Task<Status> MachinePeerPort::store_authority(std::string certificate, std::string key) {
  const auto write = [&] {
    return CertificateFiles(machine_.disk(), machine_.env().log).write_authority({certificate, key});
  };
  co_return co_await run_on(machine_.handshakes(), write);
}

Task<Result<RingAuthority>> MachinePeerPort::issue_certificate(NodeId self) {
  const auto issue = [&] { return use_new_certificate(self); };
  co_return co_await run_on(machine_.handshakes(), issue);
}

Status MachinePeerPort::renew_certificate(const NodeId& self) {
  const auto authority = use_new_certificate(self);
  return authority ? Status{} : fail(authority.error());
}

// The key of the certificate that peers see is in no file: each start creates a new one, and so does `ringlet cert renew`.
Result<RingAuthority> MachinePeerPort::use_new_certificate(const NodeId& self) {
  bool is_new = false;
  TRY(const KeyAndCertificate authority,
      CertificateFiles(machine_.disk(), machine_.env().log).authority_or_new(is_new));
  TRY(const KeyAndCertificate own, make_certificate(authority, {{kPeerName}, peer_identity(self), kNoEnd}));
  TRY_STATUS(machine_.peers().use(own, authority.certificate));
  TRY(const CertificateFacts facts, read_certificate(authority.certificate));
  return RingAuthority{authority.certificate, authority.key, facts.fingerprint};
}

Status MachinePeerPort::listen(PeerService& guests) {
  machine_.peers().welcome(guests);
  return machine_.peers().listen(host_, port_);
}

}  // namespace ringlet::cli
