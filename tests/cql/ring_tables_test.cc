// What drivers read to find the other nodes.
#include <doctest/doctest.h>

#include "tests/cql/with_node.h"
#include "tests/unit/replication/ring_help.h"

using namespace ringlet;
using namespace ringlet::cqltest;

TEST_SUITE("ring_tables") {
  TEST_CASE("system.local and the tables of peers tell of the ring's nodes, but of none that is still joining") {
    const auto scenario = [](NodeScene& scene) -> Task<void> {
      RingNode self = ring_node(1, "dc1", "r1", {5, 7});
      self.id = scene.node.info().host_id;
      CatalogCommand command{scene.node.catalog().schema()->version,
                             {PutNode{self}, PutNode{ring_node(2, "dc1", "r2", {-3})},
                              PutNode{ring_node(3, "dc1", "r3", {9}, RingNode::State::joining)}}};
      REQUIRE((co_await scene.node.catalog().propose(std::move(command))).has_value());
      CHECK_EQ(co_await scene.rows("SELECT tokens, bootstrapped FROM system.local"),
               std::vector<Row>{{"{'5', '7'}", "'COMPLETED'"}});
      CHECK_EQ(co_await scene.rows("SELECT peer, rack, rpc_address, tokens FROM system.peers"),
               std::vector<Row>{{"'10.0.0.2'", "'r2'", "'10.0.0.2'", "{'-3'}"}});
      CHECK_EQ(co_await scene.rows("SELECT peer, peer_port, native_address, native_port FROM system.peers_v2"),
               std::vector<Row>{{"'10.0.0.2'", "7000", "'10.0.0.2'", "9042"}});
      const auto local = co_await scene.rows("SELECT schema_version FROM system.local");
      CHECK_EQ(co_await scene.rows("SELECT schema_version FROM system.peers"), local);
    };
    with_node({}, scenario);
  }
}
