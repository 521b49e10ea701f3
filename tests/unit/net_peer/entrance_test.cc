// A newcomer at the doors of real sockets.
#include <doctest/doctest.h>

#include <thread>

#include "core/os/os_clock.h"
#include "core/os/os_log.h"
#include "core/os/run_and_wait.h"
#include "core/os/worker_executor.h"
#include "core/peer/admission_client.h"
#include "net/peer/peer_net.h"
#include "tests/unit/transport/tls_pair.h"

namespace ringlet {
namespace {

// Lets in everybody who asks, and remembers with which secret.
class Host final : public PeerService {
 public:
  // `shown`: signs the certificate that guests see. `named`: what they are told that the authority is.
  Host(const TlsAuthority& shown, const TlsAuthority& named) : named_(named.own) {
    CHECK(
        net.use(make_certificate(shown.own, {{kPeerName}, peer_identity({}), kNoEnd}).value(), shown.own.certificate));
    run_and_wait(loop, open());
  }
  ~Host() {
    run_and_wait(loop, net.stop());
    loop.stop();
    thread.join();
    worker.stop();
  }
  Task<Bytes> answer(PeerRequest request) override {
    const AdmissionQuestion question = decode_question(request.bytes).value();
    if (const auto* entry = std::get_if<AskEntry>(&question)) {
      CHECK(entry->wall > Timestamp{0});
      secrets.push_back(entry->secret);
      co_return encode_answer(Admission{named_.certificate, named_.key, "shop", "a ring"});
    }
    co_return encode_answer(AuthorityCertificate{named_.certificate});
  }
  Result<Admission> ask(const Host& other, const JoinToken& token) {
    return run_and_wait(loop, ask_for_admission(net, clock, "127.0.0.1:" + std::to_string(other.net.port()), token,
                                                RingNode(), clock.now() + seconds(20)));
  }

  OsClock clock;
  OsLog log;
  WorkerExecutor worker{clock, "handshakes"};
  LoopExecutor loop{clock};
  std::thread thread{[this] { loop.run(); }};
  PeerNet net{clock, log, worker, {&loop}};
  std::vector<Bytes> secrets;

 private:
  Task<void> open() {
    net.welcome(*this);
    CHECK(net.listen("127.0.0.1", 0));
    co_return;
  }
  const KeyAndCertificate named_;
};

JoinToken token_for(const TlsAuthority& authority) {
  const Bytes secret(kInvitationSecretBytes, '\7');
  return parse_join_token(join_token_text(read_certificate(authority.own.certificate)->fingerprint, secret)).value();
}

}  // namespace

TEST_SUITE("entrance") {
  TEST_CASE("a newcomer gets the authority of the ring that its token is for, and shows its secret to nobody else") {
    const TlsAuthority ring, other;
    Host newcomer(other, other), member(ring, ring), stranger(other, other), impostor(other, ring);
    const JoinToken token = token_for(ring);
    const auto admitted = newcomer.ask(member, token);
    REQUIRE_MESSAGE(admitted, admitted.error().detail);
    CHECK_EQ(admitted->key, ring.own.key);
    CHECK_EQ(member.secrets, std::vector<Bytes>{token.secret});
    CHECK_EQ(newcomer.ask(stranger, token).error().code, Errc::unauthorized);
    CHECK_FALSE(newcomer.ask(impostor, token));
    CHECK(stranger.secrets.empty());
    CHECK(impostor.secrets.empty());
  }

  TEST_CASE("a proof goes only to the holder of the expected key, even if the ring's CA has signed another") {
    const TlsAuthority ring;
    Host newcomer(ring, ring), member(ring, ring), relay(ring, ring);
    const KeyAndCertificate own = make_certificate(ring.own, {{kPeerName}, peer_identity({}), kNoEnd}).value();
    CHECK(member.net.use(own, ring.own.certificate));
    const Bytes question = encode_question(AskEntry{.secret = token_for(ring).secret, .wall = Timestamp{1}});
    const auto ask = [&](const Host& host) {
      return run_and_wait(newcomer.loop, newcomer.net.ask_key_holder("127.0.0.1:" + std::to_string(host.net.port()),
                                                                     read_certificate(own.certificate)->key_fingerprint,
                                                                     question, newcomer.clock.now() + seconds(20)));
    };
    CHECK(ask(member));
    CHECK_FALSE(ask(relay));
    CHECK(relay.secrets.empty());
  }

  TEST_CASE("a node joins through a host name, which is resolved off its loop and never by the C library") {
    const TlsAuthority ring, other;
    Host newcomer(other, other), member(ring, ring);
    const auto ask = [&](const std::string& host) {
      return run_and_wait(newcomer.loop, ask_for_authority(newcomer.net, host + ":" + std::to_string(member.net.port()),
                                                           token_for(ring), newcomer.clock.now() + seconds(20)));
    };
    CHECK_FALSE(ask("localhost"));
    newcomer.net.resolve_with(newcomer.worker, [&](const std::string& host) -> Result<std::vector<std::string>> {
      CHECK(newcomer.worker.is_current());
      if (host != "seed.local") return fail(Errc::not_found, "unknown host " + host);
      return std::vector<std::string>{"127.0.0.2", "127.0.0.1"};
    });
    CHECK_EQ(ask("seed.local").value_or(""), ring.own.certificate);
    CHECK_EQ(ask("other.local").error().detail, "unknown host other.local");
  }
}

}  // namespace ringlet
