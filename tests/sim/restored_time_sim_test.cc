// Writes win over stored rows that the node's clock mark does not cover, although its clock is behind them.
#include <doctest/doctest.h>

#include "tests/sim/backup_store_scene.h"

namespace ringlet::sim::backup_store {
namespace {

constexpr Duration kSourceAhead[] = {seconds(1200), seconds(2 * 86400), seconds(900 * 86400)};

void shift_untrusted_clocks(SimCluster& cluster, Duration by) {
  for (size_t m = 0; m < cluster.size(); ++m) {
    cluster.world(m).clock.set_synchronized(false);
    cluster.world(m).clock.jump_wall(by);
  }
}

Task<void> check_later_writes_win(SimCluster& cluster) {
  const auto number = [&cluster](const char* query) -> Task<int64_t> {
    const auto rows = co_await cluster.query(0, query);
    MUST(rows);
    co_return numbers_in(*rows).front();
  };
  CHECK_EQ(co_await number(kCountRows), kBackupRows);
  for (size_t k = 0; k < 20; ++k) {
    const std::string change = k < 10 ? "DELETE FROM k.t" : "UPDATE k.t SET v = 2";
    MUST(co_await cluster.query(k % cluster.size(), change + " WHERE k = " + std::to_string(k)));
  }
  CHECK_EQ(co_await number(kCountRows), kBackupRows - 10);
  CHECK_EQ(co_await number("SELECT count(*) FROM k.t WHERE v = 2 ALLOW FILTERING"), 10);
  MUST(co_await cluster.query(0, "ALTER TABLE k.t DROP v"));
  MUST(co_await cluster.query(0, "ALTER TABLE k.t ADD v int"));
  CHECK_EQ(co_await number("SELECT count(v) FROM k.t"), 0);
  co_await cluster.stop();
}

Task<void> back_up_ahead(SimCluster& cluster, Duration ahead, DiskState& image) {
  SimDisk store(cluster.scheduler, cluster.rng, {});
  shift_untrusted_clocks(cluster, ahead);
  std::vector<Table> tables = {backed_up_table()};
  co_await found_backed_up_ring(cluster, store, std::move(tables));
  require_ok(co_await cluster.ask(0, back_up_monday));
  image = survivor_of(store.state(), 1, {});
  co_await cluster.stop();
}

Task<void> restore_behind(SimCluster& cluster, const DiskState& image, bool cuts_power) {
  SimDisk store(cluster.scheduler, cluster.rng, {});
  store.crash();
  store.restart(image);
  shift_untrusted_clocks(cluster, {});
  co_await found_backed_up_ring(cluster, store, {});
  require_ok(co_await cluster.ask(0, restore_monday));
  for (size_t m = 0; cuts_power && m < cluster.size(); ++m) {
    co_await cluster.crash(m);
    co_await cluster.wake(m, 1);
    co_await let_pass(cluster.world(m).clock, seconds(10));
  }
  co_await check_later_writes_win(cluster);
}

// The driver's clock is that of the machine.
Task<Status> delete_as_driver(Node& node, const RequestContext& context, int64_t k) {
  QueryOptions options;
  options.consistency = Consistency::one;
  options.timestamp = node.env().clock.wall().raw;
  ClientState client;
  const std::string text = "DELETE FROM k.t WHERE k = " + std::to_string(k);
  CO_TRY_STATUS(co_await node.processor(ShardId{0}).query(text, options, client, context));
  co_return Status{};
}

// The second machine has never seen the time at which the rows were written.
Task<void> join_behind(SimCluster& cluster, Duration behind) {
  shift_untrusted_clocks(cluster, {});
  cluster.world(0).clock.jump_wall(behind);
  std::vector<Table> tables = {backed_up_table()};
  co_await cluster.found(std::move(tables));
  for (int64_t k = 0; k < 2 * kBackupRows; ++k) MUST(co_await cluster.query(0, insert_row(k)));
  cluster.world(0).clock.jump_wall(Duration{-behind.nanos});
  co_await cluster.join(1);
  co_await settle(cluster, 2);
  for (int64_t k = kBackupRows; k < 2 * kBackupRows; ++k) {
    const RequestContext context = cluster.node(1).context();
    const auto remove = [&context, k](Node& node) { return delete_as_driver(node, context, k); };
    require_ok(co_await cluster.ask(1, remove));
  }
  co_await check_later_writes_win(cluster);
}

}  // namespace

TEST_CASE("sim: writes win over rows that a joining node has received, although it and its driver are behind") {
  for (const Duration behind : {seconds(1200), seconds(2 * 3600), seconds(900 * 86400)}) {
    CAPTURE(behind.nanos);
    run_cluster(1, {.machines = 2, .factor = 1},
                [behind](SimCluster& cluster) { return join_behind(cluster, behind); });
  }
}

TEST_CASE("sim: writes win over rows that were restored onto new nodes whose clocks are behind") {
  for (const Duration ahead : kSourceAhead) {
    DiskState image;
    run_cluster(1, {.machines = 1, .factor = 1},
                [&](SimCluster& cluster) { return back_up_ahead(cluster, ahead, image); });
    for (const uint32_t machines : {1u, 3u})
      for (const bool cuts_power : {false, true}) {
        INFO(machines << " machines, " << ahead.nanos / seconds(1).nanos << " s behind, power cut " << cuts_power);
        run_cluster(2, {.machines = machines, .factor = 1},
                    [&](SimCluster& cluster) { return restore_behind(cluster, image, cuts_power); });
      }
  }
}

TEST_CASE("sim: after a rebuild, writes win over flushed rows although the clock is behind them") {
  for (const int64_t behind : {1200, 900 * 86400})
    run_sim(1, [behind](SimWorld& world) -> Task<void> {
      NodeDriver driver(world);
      CqlClient client(world, driver);
      const std::vector<Table> tables = {table_of(1, "t", native_type(TypeKind::text))};
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make(tables));
      co_await client.must("UPDATE k.t SET v = 'old' WHERE k = 1");
      require_ok(co_await driver.flush(tables[0]));
      require_ok(co_await driver.stop());
      for (const auto segments = world.disk.list("commitlog"); const std::string& name : segments.value())
        require_ok(world.disk.remove("commitlog/" + name));
      for (const char* name : {"metadata.db", "metadata.db-wal"}) std::ignore = world.disk.remove(name);
      world.clock.set_synchronized(false);
      world.clock.jump_wall(seconds(-behind));
      require_ok(co_await driver.start(1));
      co_await client.must("UPDATE k.t SET v = 'new' WHERE k = 1");
      CHECK_EQ(co_await client.cell("SELECT v FROM k.t WHERE k = 1"), "new");
      require_ok(co_await driver.stop());
    });
}

}  // namespace ringlet::sim::backup_store
