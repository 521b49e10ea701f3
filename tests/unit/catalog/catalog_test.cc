// The catalog on a simulated medium: what is committed, what is not, and what a caller is told.
#include "core/catalog/catalog.h"

#include <doctest/doctest.h>

#include "core/base/ring_limits.h"
#include "tests/sim/sim_world.h"

using namespace ringlet;

namespace {

NodeId node_of(uint8_t number) {
  NodeId id;
  id.raw[15] = number;
  return id;
}

CatalogCommand put_keyspace(const Catalog& catalog, std::string name) {
  return {catalog.schema()->version, {PutKeyspace{std::move(name), {{"class", "X"}}, true}}};
}

struct Opened {
  std::unique_ptr<LocalStore> local;
  std::unique_ptr<Catalog> catalog;
  std::vector<uint64_t> carried_out;  // versions
};

Task<void> open(sim::SimWorld& world, Opened& into) {
  auto local = co_await LocalStore::open(world.env);
  REQUIRE(local);
  into.local = *std::move(local);
  auto catalog = co_await Catalog::open(world.env, *into.local, node_of(1));
  REQUIRE(catalog);
  into.catalog = *std::move(catalog);
  into.catalog->on_change([&into](CatalogState, CatalogState after) -> Task<void> {
    into.carried_out.push_back(after.schema->version.raw);
    co_return;
  });
}

}  // namespace

TEST_SUITE("catalog") {
  TEST_CASE("a change is in force when its proposal returns, and there after a restart") {
    const sim::Scenario scenario = [](sim::SimWorld& world) -> Task<void> {
      for (uint64_t life = 1; life <= 3; ++life) {
        Opened opened;
        co_await open(world, opened);
        Catalog& catalog = *opened.catalog;
        CHECK_EQ(catalog.schema()->version.raw, life - 1);
        const auto done = co_await catalog.propose(put_keyspace(catalog, "k" + std::to_string(life)));
        REQUIRE(done);
        CHECK_EQ((*done)->keyspaces.size(), life);
        CHECK_EQ(opened.carried_out, std::vector{life});
        CHECK(co_await opened.local->close());
      }
    };
    sim::run_sim(1, scenario);
  }

  TEST_CASE("of two changes planned against one schema the second is told to plan again, once the first is in force") {
    const sim::Scenario scenario = [](sim::SimWorld& world) -> Task<void> {
      Opened opened;
      co_await open(world, opened);
      Catalog& catalog = *opened.catalog;
      const CatalogCommand second = put_keyspace(catalog, "b");
      REQUIRE(co_await catalog.propose(put_keyspace(catalog, "a")));
      const auto late = co_await catalog.propose(second);
      REQUIRE_FALSE(late);
      CHECK_EQ(late.error().code, Errc::schema_conflict);
      CHECK_EQ(opened.carried_out, std::vector<uint64_t>{1});
      CHECK(co_await opened.local->close());
    };
    sim::run_sim(1, scenario);
  }

  TEST_CASE("a change that the medium does not take is an error, and the next one goes on from what was there before") {
    uint64_t failed = 0;
    for (uint64_t nth = 1; nth <= 8; ++nth) {
      CAPTURE(nth);
      const sim::Scenario scenario = [&](sim::SimWorld& world) -> Task<void> {
        Opened opened;
        co_await open(world, opened);
        Catalog& catalog = *opened.catalog;
        REQUIRE(co_await catalog.propose(put_keyspace(catalog, "a")));
        world.disk.plan({.kind = sim::FaultKind::io_error, .nth = nth, .path_contains = "metadata"});
        const auto done = co_await catalog.propose(put_keyspace(catalog, "b"));
        failed += done ? 0 : 1;
        world.disk.clear_faults();
        REQUIRE(co_await catalog.propose(put_keyspace(catalog, "c")));
        CHECK_EQ(catalog.schema()->keyspaces.size(), done ? 3 : 2);
        CHECK(co_await opened.local->close());
      };
      sim::run_sim(nth, scenario);
    }
    CHECK_GT(failed, 0);
  }

  TEST_CASE("without a majority of the ring's nodes a change fails in time, says so, and leaves no trace") {
    const sim::Scenario scenario = [](sim::SimWorld& world) -> Task<void> {
      auto local = co_await LocalStore::open(world.env);
      REQUIRE(local);
      CatalogEdit two_voters;
      ByteWriter out(two_voters.raft);
      raft::encode_state({}, {{raft::LogIndex{7}, raft::Term{1}}, {{node_of(1), node_of(2)}, {}}}, out);
      REQUIRE(co_await (*local)->edit_catalog(two_voters));
      REQUIRE(co_await (*local)->close());
      Opened opened;
      co_await open(world, opened);
      const Instant begun = world.clock.now();
      const auto done = co_await opened.catalog->propose(put_keyspace(*opened.catalog, "a"));
      REQUIRE_FALSE(done);
      CHECK_EQ(done.error().code, Errc::unavailable);
      CHECK_NE(done.error().detail.find("a majority of the ring's nodes"), std::string::npos);
      CHECK_LE(world.clock.now() - begun, seconds(kCatalogSecondsMax + 1));
      CHECK(opened.catalog->schema()->keyspaces.empty());
      CHECK(opened.carried_out.empty());
      CHECK(co_await opened.local->close());
    };
    sim::run_sim(1, scenario);
  }
}
