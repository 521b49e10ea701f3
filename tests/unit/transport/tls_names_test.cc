// What a client says about the server that it wants, and which certificates it accepts for that server.
#include <doctest/doctest.h>

#include "tests/unit/transport/tls_pair.h"

namespace ringlet {
namespace {

Bytes client_hello_for(const TlsContext::Client& client, const std::string& name) {
  BytesView nothing;
  Bytes hello;
  REQUIRE(TlsChannel::make(TlsContext::make(client).value(), name).value()->shake_hands(nothing, hello));
  return hello;
}

}  // namespace

TEST_SUITE("tls names") {
  TEST_CASE("an address is verified but not sent as the server's name, and a final dot is dropped") {
    const TlsAuthority authority;
    TlsContext::Server server = authority.for_server();
    server.own = make_certificate(authority.own, {{"127.0.0.1", "2001:db8::7", "db.local"}, "", kNoEnd}).value();
    for (const char* address : {"127.0.0.1", "2001:db8::7"})
      CHECK_FALSE(client_hello_for(authority.for_client(), address).contains(address));
    CHECK(client_hello_for(authority.for_client(), "db.local.").contains(Bytes("\0\10db.local", 10)));
    for (const char* right : {"127.0.0.1", "2001:db8::7", "2001:db8::7%eth0", "db.local."})
      CHECK(TlsPair(server, authority.for_client(), right).shake_hands());
    for (const char* wrong : {"127.0.0.2", "2001:db8::8", "other.local."})
      CHECK_FALSE(TlsPair(server, authority.for_client(), wrong).shake_hands());
  }

  TEST_CASE("a server's own certificate is a pin: its name and signer do not matter, but its dates and its bytes do") {
    const TlsAuthority authority;
    const auto issue = [](const KeyAndCertificate& by, Seconds until) {
      return make_certificate(by, {{"relay"}, "", until}).value();
    };
    for (const KeyAndCertificate& signer : {authority.own, KeyAndCertificate{}}) {
      const KeyAndCertificate own = issue(signer, kNoEnd), expired = issue(signer, Seconds{1'000'000'000});
      const KeyAndCertificate with_chain{own.certificate + signer.certificate, own.key};
      for (const char* name : {"10.0.0.7", "mail.example.com"}) {
        CHECK(TlsPair({own}, {own.certificate}, name).shake_hands());
        CHECK(TlsPair({with_chain}, {own.certificate}, name).shake_hands());
        CHECK_FALSE(TlsPair({issue(signer, kNoEnd)}, {own.certificate}, name).shake_hands());
        CHECK_FALSE(TlsPair({expired}, {expired.certificate}, name).shake_hands());
      }
      // Anybody can append the pinned certificate to their own.
      const KeyAndCertificate impostor = issue({}, kNoEnd);
      CHECK_FALSE(
          TlsPair({{impostor.certificate + own.certificate, impostor.key}}, {own.certificate}, "relay").shake_hands());
    }
  }

  TEST_CASE("a chain that ends in an unknown CA is rejected") {
    const TlsAuthority authority, other;
    const KeyAndCertificate chain{authority.server.certificate + authority.own.certificate, authority.server.key};
    CHECK(TlsPair({chain}, authority.for_client(), "127.0.0.1").shake_hands());
    CHECK_FALSE(TlsPair({chain}, other.for_client(), "127.0.0.1").shake_hands());
  }

  TEST_CASE("a client announces its application protocol") {
    CHECK(client_hello_for({.alpn = "x-amzn-mqtt-ca"}, "broker").contains("\16x-amzn-mqtt-ca"));
  }
}

}  // namespace ringlet
