// Schema changes of a whole node, at once and through crashes.
#include <doctest/doctest.h>

#include "core/base/limits.h"
#include "core/env/task_group.h"
#include "core/features/features.h"
#include "core/node/node.h"
#include "core/node/node_options.h"
#include "core/query/processor.h"
#include "tests/sim/sim_world.h"

using namespace ringlet;
using namespace ringlet::sim;

namespace {

constexpr size_t kStatements = 40;  // at once
constexpr const char* kCreateKs =
    "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}";

NodeOptions small_node() {
  NodeOptions options;
  options.memory_bytes = 128u << 20;
  return options;
}

// On that shard, as one of its connections would.
Task<Status> run(Node& node, ShardId shard, std::string cql) {
  ClientState client;
  const QueryOptions options;
  const RequestContext context{node.env().clock};
  auto here = [&](Shard&) -> Task<Status> {
    const auto result = co_await node.processor(shard).query(cql, options, client, context);
    if (!result) co_return fail(result.error());
    co_return Status{};
  };
  co_return co_await node.shards().run_on(shard, here);
}

Task<void> create(Node& node, size_t number, size_t& done) {
  const ShardId shard{static_cast<uint16_t>(number % node.shards().count())};
  const Status status =
      co_await run(node, shard, "CREATE TABLE ks.t" + std::to_string(number) + " (k int PRIMARY KEY)");
  const std::string problem = status ? "" : status.error().detail;
  CHECK_EQ(problem, "");
  ++done;
}

}  // namespace

TEST_SUITE("schema") {
  TEST_CASE("sim: statements of many connections at once all change the schema, one after the other") {
    for (const uint64_t seed : seeds(5)) {
      run_sim(seed, {.shards = 3}, [](SimWorld& world) -> Task<void> {
        auto node = co_await start_node(world.env, small_node());
        REQUIRE(node.has_value());
        REQUIRE((co_await run(**node, ShardId{0}, kCreateKs)).has_value());
        size_t done = 0;
        TaskGroup group;
        for (size_t i = 0; i < kStatements; ++i) group.spawn(create(**node, i, done));
        co_await group.join();
        CHECK_EQ(done, kStatements);
        CHECK_EQ((*node)->catalog().schema()->keyspace("ks")->tables.size(), kStatements);
        const Instant deadline = world.clock.now() + seconds(60);
        CHECK((co_await (*node)->stop(deadline)).has_value());
      });
    }
  }

  TEST_CASE("sim: the schema after a restart is the schema before it, its version's uuid included") {
    for (const uint64_t seed : seeds(5)) {
      run_sim(seed, {.shards = 2}, [](SimWorld& world) -> Task<void> {
        Uuid version;
        {
          auto node = co_await start_node(world.env, small_node());
          REQUIRE(node.has_value());
          for (const char* cql :
               {kCreateKs, "CREATE TYPE ks.u (x int)", "CREATE TABLE ks.t (k int PRIMARY KEY, v frozen<u>, w int)",
                "ALTER TABLE ks.t DROP w", "ALTER TYPE ks.u ADD y text"})
            CHECK((co_await run(**node, ShardId{1}, cql)).has_value());
          version = (*node)->catalog().schema()->version_uuid;
          world.disk.crash();
          (void)co_await (*node)->stop(world.clock.now());
        }
        world.restart(0);
        auto node = co_await start_node(world.env, small_node());
        REQUIRE(node.has_value());
        const SchemaRef schema = (*node)->catalog().schema();
        CHECK_EQ(schema->version_uuid, version);
        CHECK_EQ(schema->table("ks", "t")->find("v")->type->field_names.size(), 2);
        const Instant deadline = world.clock.now() + seconds(60);
        CHECK((co_await (*node)->stop(deadline)).has_value());
      });
    }
  }

  TEST_CASE("sim: a new table among hundreds copies no other table, and costs the disk what it costs among few") {
    run_sim(1, {.shards = 2}, [](SimWorld& world) -> Task<void> {
      auto node = co_await start_node(world.env, small_node());
      REQUIRE(node.has_value());
      REQUIRE((co_await run(**node, ShardId{0}, kCreateKs)).has_value());
      size_t done = 0;
      std::vector<uint64_t> operations;  // of each hundred
      TableRef first;
      for (size_t i = 0; i < 300; ++i) {
        if (i % 100 == 0) operations.push_back(0);
        const uint64_t before = world.disk.operations();
        co_await create(**node, i, done);
        operations.back() += world.disk.operations() - before;
        if (i == 0) first = (*node)->catalog().schema()->table("ks", "t0");
      }
      CHECK_LE(operations.back(), operations.front() * 3 / 2);
      CHECK((*node)->catalog().schema()->table("ks", "t0") == first);
      CHECK((co_await (*node)->stop(world.clock.now() + seconds(60))).has_value());
    });
  }

  TEST_CASE("sim: a schema change reaches a shard that takes no more requests") {
    run_sim(1, {.shards = 3}, [](SimWorld& world) -> Task<void> {
      auto node = co_await start_node(world.env, small_node());
      REQUIRE(node.has_value());
      Shard& busy = (*node)->shards()[ShardId{1}];
      busy.visitors += kShardRequestsMax;
      for (const char* cql : {kCreateKs, "CREATE TABLE ks.t (k int PRIMARY KEY, v int)", "ALTER TABLE ks.t ADD w int"})
        CHECK((co_await run(**node, ShardId{0}, cql)).has_value());
      busy.visitors -= kShardRequestsMax;
      for (uint16_t shard = 0; shard < 3; ++shard)
        CHECK_NE((*node)->shards()[ShardId{shard}].schema->table("ks", "t")->find("w"), nullptr);
      CHECK((co_await run(**node, ShardId{1}, "INSERT INTO ks.t (k, w) VALUES (1, 1)")).has_value());
      const Instant deadline = world.clock.now() + seconds(60);
      CHECK((co_await (*node)->stop(deadline)).has_value());
    });
  }

  TEST_CASE("sim: a DROP gives its memory back though the end of the table's files cannot be noted") {
    size_t without_note = 0;  // faults that came once the DROP was in force
    for (uint64_t nth = 1; nth <= 12; ++nth)
      run_sim(nth, [&](SimWorld& world) -> Task<void> {
        NodeOptions options = small_node();
        options.auto_snapshot_hours = 0;
        auto node = co_await start_node(world.env, std::move(options));
        REQUIRE(node.has_value());
        const Engine& engine = (*node)->shards()[ShardId{0}].engine;
        const size_t before = engine.memtable_bytes();
        for (const char* cql :
             {kCreateKs, "CREATE TABLE ks.t (k int PRIMARY KEY, v int)", "INSERT INTO ks.t (k, v) VALUES (1, 1)"})
          CHECK((co_await run(**node, ShardId{0}, cql)).has_value());
        CHECK_GT(engine.memtable_bytes(), before);
        world.disk.plan({.kind = FaultKind::io_error, .op = DiskOp::write, .nth = nth, .path_contains = "metadata"});
        const Status dropped = co_await run(**node, ShardId{0}, "DROP TABLE ks.t");
        without_note += dropped.has_value() && world.disk.faults_fired() != 0;
        world.disk.clear_faults();
        const bool gone = (*node)->catalog().schema()->table("ks", "t") == nullptr;
        CHECK_EQ(gone, dropped.has_value());
        if (gone) CHECK_LE(engine.memtable_bytes(), before);
        const Instant deadline = world.clock.now() + seconds(60);
        CHECK((co_await (*node)->stop(deadline)).has_value());
      });
    CHECK_GT(without_note, 0);
  }
}
