#include <doctest/doctest.h>

#include "net/transport/certificate_files.h"
#include "net/transport/certificate_keeper.h"
#include "tests/sim/sim_world.h"

namespace ringlet::sim {
namespace {

struct Seen {
  Status started;
  std::string authority;  // its fingerprint: what clients were given to trust
  bool renewed = false;
};

Task<Seen> live_once(SimWorld& world) {
  TlsServer server(world.clock, world.log, world.background, {world.shards.front().get()});
  CertificateKeeper keeper(world.env, server, {.hosts = {"10.0.0.7"}, .built = Seconds{1790000000}});
  Seen seen;
  seen.started = co_await keeper.start();
  if (seen.started) {
    seen.authority = keeper.state().authority.fingerprint;
    const std::string before = keeper.state().node.fingerprint;
    const Status renewed = co_await keeper.renew();
    seen.renewed = renewed && keeper.state().node.fingerprint != before;
  }
  co_await keeper.stop();
  co_return seen;
}

TEST_CASE(
    "sim: after a power cut at any disk operation a node shows a certificate of the authority that clients trust") {
  bool cut = true;
  for (uint64_t nth = 1; cut; ++nth) {
    CAPTURE(nth);
    run_sim(nth, [&](SimWorld& world) -> Task<void> {
      world.disk.plan({.kind = FaultKind::crash, .nth = nth});
      const Seen first = co_await live_once(world);
      cut = world.disk.crashed();
      if (!cut) CHECK(first.renewed);
      if (!cut) co_return;
      const DiskState frozen = world.disk.state();
      for (uint64_t survivor = 0; survivor < 4; ++survivor) {
        CAPTURE(survivor);
        world.disk.clear_faults();
        world.disk.restart(survivor_of(frozen, survivor));
        const Seen again = co_await live_once(world);
        CHECK_MESSAGE(again.started.has_value(), "the node does not start");
        CHECK(again.renewed);
        if (!first.authority.empty()) CHECK_EQ(again.authority, first.authority);
      }
    });
  }
}

TEST_CASE("sim: a power cut at any disk operation of a CA change leaves a usable CA, and keeps a prepared one") {
  const KeyAndCertificate before = make_authority("before").value(), after = make_authority("after").value();
  bool cut = true;
  for (uint64_t nth = 1; cut; ++nth) {
    CAPTURE(nth);
    run_sim(nth, [&](SimWorld& world) -> Task<void> {
      co_await world.background.hop();
      CertificateFiles files(world.disk, world.log);
      world.disk.plan({.kind = FaultKind::crash, .nth = nth});
      const bool has_ca = files.write_authorities({before, {}}).has_value();
      const bool is_prepared = files.write_authorities({before, after}).has_value();
      const bool is_switched = files.write_authorities({after, {}}).has_value();
      cut = world.disk.crashed();
      const DiskState frozen = world.disk.state();
      for (uint64_t survivor = 0; has_ca && survivor < 3; ++survivor) {
        world.disk.clear_faults();
        world.disk.restart(survivor_of(frozen, survivor));
        bool is_new = false;
        const Authorities found = files.read_authorities(true, is_new).value();
        CHECK((found.current == after || (found.current == before && !is_switched)));
        if (is_prepared) CHECK((found.current == after || found.next == after));
        const std::string trusted = read_small_file(world.disk, kAuthorityFile).value();
        CHECK(trusted.starts_with(found.current.certificate));
        CHECK_EQ(trusted.contains(before.certificate), found.current == before);
      }
      co_await world.shards.front()->hop();
    });
  }
}

TEST_CASE("sim: a node that may not sign keeps no CA key and creates none") {
  run_sim(1, [](SimWorld& world) -> Task<void> {
    CHECK((co_await live_once(world)).renewed);
    const std::string ca = make_authority("ring")->certificate;
    co_await world.background.hop();
    CHECK(CertificateFiles(world.disk, world.log).write_authorities({{ca, ""}, {}}));
    co_await world.shards.front()->hop();
    TlsServer server(world.clock, world.log, world.background, {world.shards.front().get()});
    CertificateKeeper keeper(world.env, server, {.is_signer = false});
    CHECK(co_await keeper.start());
    CHECK(co_await keeper.renew());
    CHECK_EQ(keeper.state().authority_text, ca);
    co_await keeper.stop();
    CHECK_EQ(world.disk.list("certs").value(), std::vector<std::string>{"ca.pem", "node.pem"});
  });
}

}  // namespace
}  // namespace ringlet::sim
