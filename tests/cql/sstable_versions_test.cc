// The version gate of sstables, on a whole node.
#include <doctest/doctest.h>

#include <set>

#include "core/features/features.h"
#include "core/membership/version_gate.h"
#include "core/node/node_options.h"
#include "core/storage/sstable/sstable_source.h"
#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

using Versions = std::set<uint32_t>;

Task<std::unique_ptr<Node>> start(sim::SimWorld& world, FormatVersion supported) {
  NodeOptions options;
  options.memory_bytes = 128u << 20;
  options.versions.supported = supported;
  co_return (co_await start_node(world.env, std::move(options))).value();
}

Task<Versions> versions_of_files(NodeScene& scene, bool compact) {
  const TableId table = scene.node.catalog().schema()->table("test", "t")->id;
  Engine& engine = scene.node.shards()[ShardId{0}].engine;
  co_await scene.flush("t");
  if (compact) REQUIRE((co_await engine.compact(table)).has_value());
  const auto files = co_await engine.flushed_files(table);
  Versions versions;
  for (const ManifestFile& file : files.value()) {
    const std::string path = sstable_path(table, file.id);
    versions.insert(
        read_footer(*scene.world.env.disk.open(path, OpenMode::read).value(), path, file.id).value().version);
  }
  co_return versions;
}

Task<void> write_readings(NodeScene& scene, int sensor) {
  for (int row = 0; row < 300; ++row)
    co_await scene.rows("INSERT INTO test.t (k, ts, v) VALUES (" + std::to_string(sensor) + ", " +
                        std::to_string(row * 1000) + ", 1.5)");
}

Task<void> upgrade(sim::SimWorld& world) {
  for (const FormatVersion release : {kFirstFormat, kNewestFormat}) {
    const auto node = co_await start(world, release);
    StatementNode statements(*node);
    NodeScene scene{world, *node, statements};
    if (release == kFirstFormat) {
      co_await scene.rows(
          "CREATE KEYSPACE test WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
      co_await scene.rows("CREATE TABLE test.t (k int, ts timestamp, v double, PRIMARY KEY (k, ts))");
    }
    co_await write_readings(scene, static_cast<int>(release.raw));
    CHECK(co_await versions_of_files(scene, false) == Versions{3});
    CHECK(co_await versions_of_files(scene, true) == Versions{3});
    if (release == kNewestFormat) {
      REQUIRE((co_await node->version_gate().finalize()).has_value());
      co_await write_readings(scene, 0);
      CHECK(co_await versions_of_files(scene, false) == Versions{3, 7});
      CHECK(co_await versions_of_files(scene, true) == Versions{7});
      CHECK_EQ((co_await scene.rows("SELECT sum(v) FROM test.t")).front().front(), "1350.0");
    }
    REQUIRE((co_await node->stop(world.clock.now() + seconds(60))).has_value());
  }
}

}  // namespace

TEST_SUITE("sstable versions") {
  TEST_CASE("flushes and compactions write column blocks only once the upgrade is finalized") {
    sim::WorldOptions world;
    world.shards = 1;
    sim::run_sim(1, world, upgrade);
  }
}
