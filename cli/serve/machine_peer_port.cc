// Key generation and certificate files block, so they run on the thread for TLS handshakes.
#include "cli/serve/machine_peer_port.h"

#include "cli/serve/ring_time.h"
#include "core/env/run_on.h"
#include "net/transport/certificate_files.h"

namespace ringlet::cli {

Task<void> MachinePeerPort::set_clock_from(std::string address, JoinToken token) {
  return take_time_of_host(machine_, std::move(address), std::move(token));
}

static CertificateFiles files_of(Machine& machine) { return {machine.disk(), machine.env().log}; }

static RingAuthority with_fingerprint(const KeyAndCertificate& pair) {
  return {pair.certificate, pair.key, read_certificate(pair.certificate).value_or(CertificateFacts{}).fingerprint};
}

// Returns the key's fingerprint. A node whose key is lost still starts, so that its rows can be exported.
Result<std::string> MachinePeerPort::load_node_key() {
  if (node_key_.key.empty()) {
    auto key = files_of(machine_).read_peer_key();
    if (!key && key.error().code != Errc::io) key = make_certificate({}, {{kPeerName}, "", kNoEnd});
    TRY(node_key_, std::move(key));
  }
  TRY(const CertificateFacts facts, read_certificate(node_key_.certificate));
  return facts.key_fingerprint;
}

Task<Result<std::string>> MachinePeerPort::store_node_key() {
  const auto store = [&]() -> Result<std::string> {
    auto fingerprint = load_node_key();
    if (fingerprint) TRY_STATUS(files_of(machine_).write_peer_key(node_key_));
    return fingerprint;
  };
  co_return co_await run_on(machine_.handshakes(), store);
}

Task<Result<RingAuthority>> MachinePeerPort::create_authority(uint64_t number) {
  const auto create = [&]() -> Result<RingAuthority> {
    TRY(const KeyAndCertificate made, make_authority("Ringlet CA " + std::to_string(number)));
    return with_fingerprint(made);
  };
  co_return co_await run_on(machine_.handshakes(), create);
}

Task<Status> MachinePeerPort::store_authorities(RingAuthority current, RingAuthority next) {
  const auto write = [&] {
    return files_of(machine_).write_authorities({{current.certificate, current.key}, {next.certificate, next.key}});
  };
  CO_TRY_STATUS(co_await run_on(machine_.handshakes(), write));
  if (reload_) CO_TRY_STATUS(co_await reload_());
  co_return Status{};
}

Task<Result<HeldKeys>> MachinePeerPort::issue_certificate(NodeId self, bool is_signer) {
  const auto issue = [&] { return use_new_certificate(self, is_signer); };
  co_return co_await run_on(machine_.handshakes(), issue);
}

Status MachinePeerPort::renew_certificate(const NodeId& self, bool is_signer) {
  const auto keys = use_new_certificate(self, is_signer);
  return keys ? Status{} : fail(keys.error());
}

// Joining nodes, and peers that do not know this node's key yet, need the CA's signature.
Result<HeldKeys> MachinePeerPort::use_new_certificate(const NodeId& self, bool is_signer) {
  bool is_new = false;
  TRY(const Authorities authorities, files_of(machine_).read_authorities(is_signer, is_new));
  TRY(std::string fingerprint, load_node_key());
  TRY(const KeyAndCertificate own,
      make_certificate(authorities.current, {{kPeerName}, peer_identity(self), kNoEnd, node_key_.key}));
  TRY_STATUS(machine_.peers().use(own, authorities.current.certificate));
  return HeldKeys{std::move(fingerprint), with_fingerprint(authorities.current), with_fingerprint(authorities.next)};
}

Status MachinePeerPort::listen(PeerService& guests) {
  machine_.peers().welcome(guests);
  return machine_.peers().listen(host_, port_);
}

}  // namespace ringlet::cli
