// A node that has begun anew where a ring misses one of its nodes.
#include <doctest/doctest.h>

#include "core/membership/invitations.h"
#include "core/membership/missed_node.h"
#include "tests/sim/row_help.h"

namespace ringlet::sim {
namespace {

// As a node of the ring does; whether the port for CQL was closed over it.
Task<bool> say_missed(NodeDriver& driver) {
  bool closed = false;
  driver.node().missed_node().on_change([&closed] { closed = true; });
  PeerRequest request{.bytes = encode_question(TellMissed{"10.0.0.8", "10.0.0.7:7000"})};
  (void)co_await driver.node().invitations().answer(std::move(request));
  co_return closed;
}

}  // namespace

TEST_SUITE("missed_node_sim") {
  TEST_CASE("sim: a new node that a ring takes for a lost one of its own closes to clients, and stays closed") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make({model_table(1, "ks", true)}));  // a client was faster
      CHECK(co_await say_missed(driver));
      require_ok(co_await driver.stop());
      require_ok(co_await driver.start(1));
      const MissedNode& missed = driver.node().missed_node();
      CHECK(missed.is_closed());
      CHECK(missed.what_to_do().contains("--join 10.0.0.7:7000"));
      CHECK(missed.what_to_do().contains("ringlet invite --replace 10.0.0.8"));
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE("sim: nobody who reaches its port for peers can close a node that clients have data on") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make({model_table(1, "ks", true)}));
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(3601));
      CHECK_FALSE(co_await say_missed(driver));
      CHECK(driver.node().missed_node().is_looked_for());
      require_ok(co_await driver.stop());
    });
  }
}

}  // namespace ringlet::sim
