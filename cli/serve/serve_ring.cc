// Asks to be let in until a node of the ring answers, and waits for the schema; then the node serves. A node that was let in before goes on
// without asking.
#include "cli/serve/serve_ring.h"

#include "cli/gateway/time_client.h"
#include "cli/serve/ring_time.h"
#include "core/env/run_on.h"
#include "core/membership/invitations.h"
#include "core/membership/ring_keeper.h"
#include "net/peer/entrance.h"
#include "net/transport/certificate_files.h"

namespace ringlet::cli {
namespace {

constexpr Duration kAskEvery = seconds(1), kAskFor = seconds(20), kSchemaWithin = seconds(60);

// The key of the certificate that peers see is in no file: each start makes another one, and so does `ringlet cert renew`.
Result<RingAuthority> show_certificate(Machine& machine, const NodeId& self) {
  bool is_new = false;
  TRY(const KeyAndCertificate authority, CertificateFiles(machine.disk(), machine.env().log).authority_or_new(is_new));
  TRY(const KeyAndCertificate own, make_certificate(authority, {{kPeerName}, peer_identity(self), kNoEnd}));
  TRY_STATUS(machine.peers().use(own, authority.certificate));
  TRY(const CertificateFacts facts, read_certificate(authority.certificate));
  return RingAuthority{authority.certificate, authority.key, facts.fingerprint};
}

Task<Status> open_peer_port(Machine& machine, const ServeConfig& config, Node& node) {
  const auto show = [&] { return show_certificate(machine, node.info().host_id); };
  auto authority = co_await run_on(machine.handshakes(), show);
  if (!authority) co_return fail(authority.error());
  machine.peers().welcome(node.invitations());
  node.ring_keeper().reach_strangers([&machine](std::string address, Bytes question, Instant deadline) {
    return machine.peers().ask_as_guest(std::move(address), {}, std::move(question), deadline);
  });
  node.invitations().keep_time_while(has_time_of_peer);
  node.invitations().speak_for(*std::move(authority));
  co_return machine.peers().listen(config.listen, config.peer_port);
}

Task<Result<Admission>> ask_until_let_in(Machine& machine, Node& node) {
  const RingEntry entry = node.ring_entry();
  CO_TRY(const JoinToken token, parse_join_token(entry.token));
  const Clock& clock = machine.env().clock;
  const Instant deadline = clock.now() + kAskFor;
  while (true) {
    auto admission =
        co_await ask_for_admission(machine.peers(), clock, entry.through, token, node.ring_node(), deadline);
    if (admission || admission.error().code == Errc::unauthorized || clock.now() + kAskEvery > deadline)
      co_return admission;
    co_await Executor::current()->sleep_until(clock.now() + kAskEvery);
  }
}

Task<Status> enter_ring(Machine& machine, Node& node) {
  co_await take_time_of_host(machine, node);
  auto admission = co_await ask_until_let_in(machine, node);
  if (!admission)
    co_return fail(admission.error().code,
                   "cannot join the ring through " + node.ring_entry().through + ": " + admission.error().detail);
  const auto keep = [&] {
    return CertificateFiles(machine.disk(), machine.env().log)
        .write_authority({admission->certificate, admission->key});
  };
  CO_TRY_STATUS(co_await run_on(machine.handshakes(), keep));
  co_return co_await node.enter(*std::move(admission));
}

}  // namespace

Status renew_peer_certificate(Machine& machine, const Node& node) {
  TRY(const RingAuthority shown, show_certificate(machine, node.info().host_id));
  return {};
}

Task<Status> meet_ring(Machine& machine, const ServeConfig& config, Node& node) {
  if (node.is_alone() && !node.ring_entry().has_to_ask()) co_return Status{};
  if (node.ring_entry().has_to_ask()) CO_TRY_STATUS(co_await enter_ring(machine, node));
  CO_TRY_STATUS(co_await open_peer_port(machine, config, node));
  co_return co_await node.wait_for_schema(machine.env().clock.now() + kSchemaWithin);
}

Task<void> open_to_others(Machine& machine, const ServeConfig& config, Node& node) {
  if (!node.is_alone() || config.peer_port == 0) co_return;
  const Status opened = co_await open_peer_port(machine, config, node);
  if (!opened) node.env().log.info("ring", "other nodes cannot join this one: " + opened.error().detail);
}

}  // namespace ringlet::cli
