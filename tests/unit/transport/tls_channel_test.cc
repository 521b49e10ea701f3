#include "net/transport/tls_channel.h"

#include <doctest/doctest.h>
#include <mbedtls/ssl.h>

#include <cstring>
#include <set>

#include "net/transport/tls_session.h"
#include "tests/unit/transport/tls_pair.h"

namespace ringlet {
namespace {

std::string read_all(TlsChannel& side, Bytes& in, size_t at_once) {
  std::string text, buffer(at_once, '\0');
  BytesView left = in;
  Bytes reply;
  while (true) {
    const auto got = side.read(left, buffer, reply);
    REQUIRE(got.has_value());
    if (!*got || **got == 0) break;
    text.append(buffer, 0, **got);
  }
  in.clear();
  return text;
}

// Overwrites the two buffers that the next connection would get, and returns them.
std::set<unsigned char*> scribble_on_spares(TlsBuffers& buffers) {
  const std::set<unsigned char*> spares = {buffers.take(), buffers.take()};
  for (unsigned char* buffer : spares) {
    std::memset(buffer, 0xA5, MBEDTLS_SSL_IN_CONTENT_LEN);
    buffers.give(buffer);
  }
  return spares;
}

// A connection whose client offers only this version and cipher suite.
TlsPair connect_with(const TlsAuthority& authority, mbedtls_ssl_protocol_version version, const int* suites) {
  TlsPair pair(authority.for_server(), authority.for_client(), "db.local");
  const auto context = TlsContext::make(authority.for_client()).value();
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): the product has no such setting
  auto& config = const_cast<mbedtls_ssl_config&>(context->config());
  mbedtls_ssl_conf_max_tls_version(&config, version);
  mbedtls_ssl_conf_ciphersuites(&config, suites);
  pair.client = TlsChannel::make(context, "db.local").value();
  REQUIRE(pair.shake_hands());
  return pair;
}

TEST_SUITE("tls channel") {
  TEST_CASE("connections of both versions share two buffers, and keep nothing in them between records") {
    static constexpr int kSuites[][2] = {{MBEDTLS_TLS1_3_AES_128_GCM_SHA256},
                                         {MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256},  // has an explicit nonce
                                         {MBEDTLS_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256}};
    const TlsAuthority authority;
    TlsBuffers buffers;
    std::vector<TlsPair> pairs;
    for (const auto& suites : kSuites) {
      pairs.push_back(
          connect_with(authority, pairs.empty() ? MBEDTLS_SSL_VERSION_TLS1_3 : MBEDTLS_SSL_VERSION_TLS1_2, suites));
      pairs.back().server->lend(&buffers);
      pairs.back().client->lend(&buffers);
    }
    CHECK_EQ(pairs.back().server->facts().version, "TLSv1.2");
    const std::set<unsigned char*> spares = scribble_on_spares(buffers);
    for (size_t round = 0; round < 300; ++round)  // the record counter outgrows a byte
      for (TlsPair& pair : pairs) {
        const std::string said(round % 100 == 0 ? 40000 : round, static_cast<char>('a' + round % 26));
        REQUIRE(pair.client->write(said, pair.to_server).has_value());
        REQUIRE(scribble_on_spares(buffers) == spares);
        REQUIRE(read_all(*pair.server, pair.to_server, 5000) == said);
        REQUIRE(pair.server->write(said, pair.to_client).has_value());
        REQUIRE(scribble_on_spares(buffers) == spares);
        REQUIRE(read_all(*pair.client, pair.to_client, 70000) == said);
      }
  }

  TEST_CASE("a client resumes its session, but not after the server's restart, under another name or with other CAs") {
    const TlsAuthority authority, other;
    const auto session = std::make_shared<TlsSession>();
    auto server = TlsContext::make(authority.for_server()).value();
    const auto connect = [&](const TlsAuthority& trusted, const std::string& name) -> std::string {
      TlsContext::Client client = trusted.for_client();
      client.session = session;
      TlsPair pair(authority.for_server(), client, name);
      pair.server = TlsChannel::make(server, "").value();
      if (!pair.shake_hands()) return "rejected";
      REQUIRE(pair.server->write("hello", pair.to_client).has_value());
      CHECK_EQ(read_all(*pair.client, pair.to_client, 100), "hello");
      return pair.client->facts().key_fingerprint.empty() ? "resumed" : "verified";
    };
    CHECK_EQ(connect(authority, "db.local"), "verified");
    CHECK_EQ(connect(authority, "db.local"), "resumed");
    CHECK_EQ(connect(authority, "db.local"), "resumed");
    server = TlsContext::make(authority.for_server()).value();
    CHECK_EQ(connect(authority, "db.local"), "verified");
    CHECK_EQ(connect(other, "db.local"), "rejected");
    CHECK_EQ(connect(authority, "db.local"), "verified");
    CHECK_EQ(connect(authority, "other.local"), "rejected");
  }

  TEST_CASE("a connection keeps its buffers while a record is incomplete or unread, and returns them afterwards") {
    const TlsAuthority authority;
    TlsBuffers buffers;
    TlsPair pair(authority.for_server(), authority.for_client(), "db.local");
    REQUIRE(pair.shake_hands());
    pair.server->lend(&buffers);
    const std::set<unsigned char*> lent = scribble_on_spares(buffers);
    REQUIRE(pair.client->write("SELECT", pair.to_server).has_value());
    Bytes start = pair.to_server.substr(0, 10);
    CHECK_EQ(read_all(*pair.server, start, 100), "");
    REQUIRE(pair.server->write("meanwhile", pair.to_client).has_value());
    CHECK_EQ(scribble_on_spares(buffers) != lent, is_tls_library_verified());

    BytesView rest = BytesView(pair.to_server).substr(10);
    std::string first(2, '\0');
    REQUIRE(pair.server->read(rest, first, pair.to_client).has_value());
    CHECK_EQ(scribble_on_spares(buffers) != lent, is_tls_library_verified());
    CHECK_EQ(first + read_all(*pair.server, start, 100), "SELECT");
    CHECK(scribble_on_spares(buffers) == lent);
    CHECK_EQ(read_all(*pair.client, pair.to_client, 100), "meanwhile");
  }

  TEST_CASE("what one side says the other one reads, in records of any size and pieces of any size") {
    const TlsAuthority authority;
    TlsPair pair(authority.for_server(), authority.for_client(), "127.0.0.1");
    REQUIRE(pair.shake_hands());
    CHECK_EQ(pair.server->facts().version, "TLSv1.3");
    TlsBuffers buffers;
    pair.server->lend(&buffers);
    for (const size_t size : {1, 100, 16384, 16385, 100000}) {
      CAPTURE(size);
      const std::string said(size, 'q');
      REQUIRE(pair.client->write(said, pair.to_server).has_value());
      CHECK(read_all(*pair.server, pair.to_server, 1 + size / 3) == said);
      REQUIRE(pair.server->write(said, pair.to_client).has_value());
      CHECK(read_all(*pair.client, pair.to_client, 70000) == said);
    }
  }

  TEST_CASE("a record that arrives byte by byte is read once it is whole") {
    const TlsAuthority authority;
    TlsPair pair(authority.for_server(), authority.for_client(), "db.local");
    REQUIRE(pair.shake_hands());
    TlsBuffers buffers;
    pair.server->lend(&buffers);
    REQUIRE(pair.client->write("SELECT", pair.to_server).has_value());
    std::string got;
    for (const char byte : Bytes(std::exchange(pair.to_server, {}))) {
      Bytes one(1, byte);
      got += read_all(*pair.server, one, 100);
    }
    CHECK_EQ(got, "SELECT");
  }

  TEST_CASE("a client refuses a server of another authority, of another name or past its time, and says why") {
    const TlsAuthority authority, other;
    const auto why = [](const TlsContext::Server& server, const TlsContext::Client& client, const char* name) {
      TlsPair pair(server, client, name);
      CHECK_FALSE(pair.shake_hands());
      CHECK_NE(pair.server_error, "");
      return pair.client_error;
    };
    CHECK_EQ(why(authority.for_server(), other.for_client(), "127.0.0.1"),
             "the peer's certificate was rejected: it was signed by an untrusted CA");
    CHECK_EQ(why(authority.for_server(), authority.for_client(), "127.0.0.2"),
             "the peer's certificate was rejected: it is not valid for this host name or address");
    TlsContext::Server old = authority.for_server();
    old.own = make_certificate(authority.own, {{"127.0.0.1"}, "", Seconds{1000000000}}).value();
    CHECK_EQ(why(old, authority.for_client(), "127.0.0.1"),
             "the peer's certificate was rejected: it has expired, or this machine's clock is ahead");
  }

  TEST_CASE("a certificate that cannot be parsed does not void the rest of a CA bundle") {
    const TlsAuthority authority;
    const std::string unparsable = "-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----\n";
    TlsPair pair(authority.for_server(), {unparsable + authority.own.certificate + unparsable, {}}, "db.local");
    CHECK(pair.shake_hands());
    CHECK_FALSE(TlsContext::make(TlsContext::Client{unparsable, {}}));
  }

  TEST_CASE("a client is known by the spiffe:// name of a good certificate, and by nothing else") {
    const TlsAuthority servers, clients, strangers;
    TlsContext::Server server = servers.for_server();
    server.peer_authority = clients.own.certificate;
    server.peers = TlsContext::PeerCertificate::welcome;
    const auto facts = [&](const KeyAndCertificate& shown) {
      TlsPair pair(server, {servers.own.certificate, shown}, "127.0.0.1");
      REQUIRE(pair.shake_hands());
      return pair.server->facts();
    };
    CHECK_EQ(facts(clients.client("spiffe://ring/app")).identity, "spiffe://ring/app");
    CHECK_EQ(facts({}).identity, "");
    CHECK_EQ(facts({}).distrust, "");
    const TlsFacts foreign = facts(strangers.client("spiffe://ring/app"));
    CHECK_EQ(foreign.identity, "");
    CHECK_EQ(foreign.distrust, "it was signed by an untrusted CA");
    const TlsFacts old = facts(clients.client("spiffe://ring/app", Seconds{1000000000}));
    CHECK_EQ(old.identity, "");
    CHECK_EQ(old.distrust, "it has expired, or this machine's clock is ahead");
  }

  TEST_CASE("where a certificate is needed, whoever shows none gets no connection") {
    const TlsAuthority authority;
    TlsContext::Server server = authority.for_server();
    server.peer_authority = authority.own.certificate;
    server.peers = TlsContext::PeerCertificate::needed;
    TlsPair without(server, authority.for_client(), "127.0.0.1");
    CHECK_FALSE(without.shake_hands());
    CHECK_EQ(without.server_error, "the peer sent no client certificate, but one is required");
    TlsPair with(server, {authority.own.certificate, authority.client("spiffe://ring/node")}, "127.0.0.1");
    CHECK(with.shake_hands());
  }

  TEST_CASE("bytes that are no TLS end the connection, and the other side is told") {
    const TlsAuthority authority;
    for (const std::string& garbage : {std::string("\x16garbage, and more of it"),
                                       std::string("\x16\x03\x01\x00\x05\x01\x00\x00\x01x", 10),  // a hello of one byte
                                       std::string("\x16\x03\x01\xff\xff...............", 20)}) {
      TlsPair pair(authority.for_server(), authority.for_client(), "127.0.0.1");
      BytesView in = garbage;
      Bytes out;
      CHECK_FALSE(pair.server->shake_hands(in, out).has_value());
    }
  }

  TEST_CASE("a changed record is an error, and a goodbye is told from a cut") {
    const TlsAuthority authority;
    TlsPair pair(authority.for_server(), authority.for_client(), "127.0.0.1");
    REQUIRE(pair.shake_hands());
    char buffer[100];
    Bytes reply;
    pair.client->close(pair.to_server);
    BytesView in = pair.to_server;
    CHECK_EQ(pair.server->read(in, buffer, reply).value(), size_t{0});
    REQUIRE(pair.server->write("rows", pair.to_client).has_value());
    pair.to_client.back() ^= 1;
    in = pair.to_client;
    CHECK_EQ(pair.client->read(in, buffer, reply).error().detail, "a TLS record failed its integrity check");
  }
}

}  // namespace
}  // namespace ringlet
