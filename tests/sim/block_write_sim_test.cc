// Reading blocks through the coordinator, beside CQL writes, lost replicas, a joining node and an older release.
#include <doctest/doctest.h>

#include "core/base/murmur3.h"
#include "core/data/keys.h"
#include "core/data/reading_block.h"
#include "core/membership/version_gate.h"
#include "core/replication/replicas.h"
#include "tests/sim/prepared_client.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim::block_write {
namespace {

constexpr int64_t kSeries = 100;  // enough for some to share a slot of the write order
constexpr const char* kSum = "SELECT sum(v) FROM k.r";

Bytes bigint(int64_t number) {
  Bytes bytes;
  ByteWriter(bytes).big(number);
  return bytes;
}

struct BlockScene : StatementScene {
  Task<void> start(size_t nodes) {
    std::vector<Table> tables = {table_of(1, "t", native_type(TypeKind::int_))};
    co_await cluster.found(std::move(tables));
    for (size_t machine = 1; machine < nodes; ++machine) co_await cluster.join(machine);
    if (nodes > 1) co_await settle(cluster, nodes);
    co_await run(0, "CREATE TABLE k.r (s bigint, t timestamp, v bigint, PRIMARY KEY (s, t))");
    co_await pass(seconds(1));
  }

  // Gives each series this value at this time.
  Task<Status> write(size_t machine, int64_t time, uint64_t value, Consistency level = Consistency::quorum) {
    const auto work = [&](Node& node) -> Task<Status> {
      Shard& shard = node.shards()[ShardId{0}];
      const TableRef table = shard.schema->table("k", "r");
      const Timestamp at = shard.stamps.next();
      ReadingBlock block{
          .table = table->id, .schema = table->version, .stamp = {.at = at, .by = StampedBy::node}, .at = at};
      const Bytes position = make_position(*table, {bigint(time)});
      for (int64_t s = 0; s < kSeries; ++s)
        block.add_series(token_of(bigint(s)), bigint(s), position.substr(0, 1), "", 1);
      block.times.assign(kSeries, load_big<uint64_t>(&position[1]));
      block.tails.resize(kSeries);
      block.fields.push_back({table->regulars.front().id, 8, std::vector<uint64_t>(kSeries, value)});
      const RequestContext context = cluster.node(machine).context();
      failed.clear();
      co_return co_await node.coordinator(shard.id).write_block(block, level, context, &failed);
    };
    co_return co_await cluster.ask(machine, work);
  }

  // Those of the first machine's oldest file.
  Task<std::vector<Hint>> hints() {
    co_await pass(seconds(3));
    Hints& all = cluster.node(0).node().coordinator(ShardId{0}).replicas()->member().hints;
    co_return co_await all.oldest((co_await all.missed_by()).at(0));
  }

  std::map<Token, Error> failed{};
};

// Each value is smaller than the one before, so that it would lose a tie.
Task<void> overwrite_in_turn(SimCluster& cluster) {
  BlockScene scene{{cluster}};
  const size_t last = cluster.size() - 1;
  if (last > 0) cluster.set_shards(1, 2);
  co_await scene.start(cluster.size());
  cluster.world(last).clock.jump_wall(seconds(600));
  co_await scene.run(last, "UPDATE k.r SET v = 99 WHERE s IN (1, 2, 3, 4, 5, 6, 7, 8) AND t = 1");
  co_await scene.run(last, "DELETE FROM k.r WHERE s IN (11, 12, 13, 14, 15, 16, 17, 18)");
  if (last == 0) cluster.world(0).clock.jump_wall(seconds(-600));
  for (int64_t value = 50; const size_t machine : {size_t{0}, last, last / 2, size_t{0}}) {
    require_ok(co_await scene.write(machine, 1, --value));
    co_await scene.expect(0, kSum, {kSeries * value});
    co_await scene.run(0, "DELETE FROM k.r WHERE s IN (21, 22, 23, 24)");
    co_await scene.run(last / 2, "UPDATE k.r SET v = 0 WHERE s IN (31, 32, 33, 34) AND t = 1");
    co_await scene.expect(last, kSum, {(kSeries - 8) * value});
  }
}

}  // namespace

TEST_SUITE("block writes") {
  TEST_CASE("sim: the last of blocks, updates and deletions wins, with wrong clocks and different numbers of shards") {
    run_cluster(1, {.machines = 1, .shards = 3, .factor = 1}, overwrite_in_turn);
    for (const uint32_t factor : {1u, 3u})
      run_cluster(1, {.machines = 4, .shards = 3, .factor = factor}, overwrite_in_turn);
  }

  TEST_CASE("sim: a block's series share a timestamp, except one that must pass a fast driver's") {
    for (const uint32_t nodes : {1u, 3u})
      run_cluster(1, {.machines = nodes, .factor = nodes}, [](SimCluster& cluster) -> Task<void> {
        BlockScene scene{{cluster}};
        co_await scene.start(cluster.size());
        PreparedClient driver;
        const int64_t future = cluster.world(0).clock.wall().raw + 60'000'000;
        driver.timestamp = future;
        CHECK(co_await driver.run(cluster, 0, "DELETE FROM k.r WHERE s = 7", Consistency::all));
        require_ok(co_await scene.write(0, 1, 1));
        const Numbers times = co_await scene.run(0, "SELECT writetime(v) FROM k.r");
        CHECK_EQ(std::ranges::count(times, std::ranges::min(times)), kSeries - 1);
        CHECK_EQ(std::ranges::max(times), future + 1);
      });
  }

  TEST_CASE("sim: a replica gets the blocks that it missed, which are mutations until the ring is finalized") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      BlockScene scene{{cluster}};
      cluster.node(0).options().versions.supported = FormatVersion{2};
      cluster.node(2).options().versions.supported = FormatVersion{2};
      co_await scene.start(3);
      co_await cluster.shut_down(0);
      cluster.node(0).options().versions.supported = kNewestFormat;
      co_await cluster.wake(0, 0);
      for (const int64_t time : {1, 2}) {
        co_await scene.pass(seconds(5));
        require_ok(co_await scene.write(0, -time, 1, Consistency::all));
        co_await cluster.shut_down(2);
        require_ok(co_await scene.write(0, time, 1));
        const std::vector<Hint> hints = co_await scene.hints();
        CHECK_EQ(hints.size() == 1, time == 2);
        for (const Hint& hint : hints) CHECK_EQ(hint.block.empty(), time == 1);
        cluster.node(2).options().versions.supported = kNewestFormat;
        co_await cluster.wake(2, 0);
        co_await scene.pass(seconds(5));
        co_await scene.expect(2, kSum, {2 * time * kSeries}, Consistency::one);
        const auto finalize = [](Node& node) -> Task<Status> {
          CO_TRY_STATUS(co_await node.version_gate().finalize());
          co_return Status{};
        };
        if (time == 1) require_ok(co_await cluster.ask(0, finalize));
      }
    });
  }

  TEST_CASE("sim: a block fails only for a lost node's partitions, and at ANY its hint reaches their next owners") {
    run_cluster(1, {.factor = 1}, [](SimCluster& cluster) -> Task<void> {
      BlockScene scene{{cluster}};
      co_await scene.start(3);
      const std::string lost = to_string(cluster.node(2).node().info().host_id);
      co_await cluster.crash(2);
      co_await scene.pass(seconds(20));
      const Status refused = co_await scene.write(0, 1, 1, Consistency::one);
      CHECK((!refused && refused.error().code == Errc::unavailable));
      const int64_t stored = kSeries - std::ssize(scene.failed);
      CHECK_GT(stored, 0);
      require_ok(co_await scene.write(0, 2, 1000, Consistency::any));
      co_await cluster.crash(0);
      co_await cluster.wake(0, 0);
      co_await scene.pass(seconds(20));
      require_ok(co_await cluster.let_go(0, lost));
      co_await settle(cluster, 2);
      co_await scene.pass(seconds(5));
      co_await scene.expect(1, kSum, {1000 * kSeries + stored});
    });
  }

  TEST_CASE("sim: blocks are neither refused nor lost while nodes join") {
    run_cluster(1, {.machines = 4, .shards = 2, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      BlockScene scene{{cluster}};
      co_await scene.start(2);
      const auto grow = [&]() -> Task<void> {
        for (const size_t machine : {2, 3}) co_await cluster.join(machine);
        co_await settle(cluster, 4);
      };
      cluster.network.weather.usual_max = millis(20);  // so that blocks are in flight when the ring changes
      TaskGroup growing;
      growing.spawn(grow());
      int64_t blocks = 0;
      for (; growing.running() > 0; ++blocks) require_ok(co_await scene.write(blocks % 2, blocks, 1));
      cluster.network.mend();
      co_await scene.expect(3, kSum, {blocks * kSeries});
    });
  }
}

}  // namespace ringlet::sim::block_write
