// Writers run through DROP, TRUNCATE and a restore that replaces. Every acknowledged write is then in the table or in the automatic snapshot.
#include <doctest/doctest.h>

#include <set>

#include "core/snapshot/ring_snapshots.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim {
namespace {

constexpr Duration kDiskStep = millis(3);  // otherwise a simulated snapshot takes no time
constexpr const char* kReplace = "restore --replace";
constexpr const char* kDropColumn = "ALTER TABLE k.t DROP v";

// One node or a ring. `via` selects the shard or the machine that gets a request.
struct Database {
  std::function<Task<Result<QueryResult>>(size_t via, std::string text)> query;
  std::function<Task<Status>(std::function<Task<Status>(Node&)>)> ask;
  const Clock& clock;
  std::set<int64_t> acknowledged{};
  int64_t next_key = 0;
  bool stopping = false;
};

Task<void> wait_for(const Clock& clock, Duration time) {
  co_await Executor::current()->sleep_until(clock.now() + time);
}

Task<void> write_rows(Database& database, size_t via) {
  while (!database.stopping) {
    const int64_t key = database.next_key++;
    if (co_await database.query(via, "INSERT INTO k.t (k, v) VALUES (" + std::to_string(key) + ", 1)"))
      database.acknowledged.insert(key);
    co_await wait_for(database.clock, millis(1));
  }
}

Task<Status> take_base(Node& node) {
  CO_TRY_STATUS(co_await node.ring_snapshots().take("base", {}));
  co_return Status{};
}

// Returns the snapshot that the command names.
Task<std::string> carry_out(Database& database, std::string loss, bool incomplete = false) {
  std::string name;
  const auto replace = [&](Node& node) -> Task<Status> {
    RestoreRequest request{.snapshot = "base", .keyspace = "k", .table = "t"};
    request.replace = true;
    request.accepts_loss = incomplete;
    request.incomplete = incomplete;
    CO_TRY(const auto restored, co_await node.ring_snapshots().restore(std::move(request)));
    name = restored.report.kept;
    co_return Status{};
  };
  if (loss == kReplace) {
    require_ok(co_await database.ask(replace));
    co_return name;
  }
  const auto done = co_await database.query(0, loss);
  require_ok(done ? Status{} : fail(done.error()));
  MUST(done->warnings.size() == 1);
  constexpr std::string_view kCommand = "`ringlet restore ";
  name = done->warnings[0].substr(done->warnings[0].find(kCommand) + kCommand.size());
  co_return name.substr(0, name.find_first_of(" `"));
}

// Counts the acknowledged rows that are neither in the table nor in the snapshot.
Task<size_t> lost_rows(Database& database, std::string snapshot) {
  const auto restore = [&](Node& node) -> Task<Status> {
    RestoreRequest request{
        .snapshot = snapshot, .keyspace = "k", .table = "t", .as_keyspace = "k", .as_table = "saved"};
    CO_TRY_STATUS(co_await node.ring_snapshots().restore(std::move(request)));
    co_return Status{};
  };
  require_ok(co_await database.ask(restore));
  std::set<int64_t> lost = database.acknowledged;
  for (const std::string table : {"t", "saved"})
    if (const auto rows = co_await database.query(0, "SELECT k FROM k." + table + " WHERE v = 1 ALLOW FILTERING"))
      for (const int64_t key : numbers_in(*rows)) lost.erase(key);
  co_return lost.size();
}

Task<void> lose_under_writers(Database& database, std::string loss) {
  require_ok(co_await database.ask(take_base));
  TaskGroup writers;
  for (size_t via = 0; via < 3; ++via) writers.spawn(write_rows(database, via));
  while (database.acknowledged.size() < 20) co_await wait_for(database.clock, millis(1));
  const size_t early = database.acknowledged.size();
  const std::string snapshot = co_await carry_out(database, loss);
  database.stopping = true;
  co_await writers.join();
  CHECK_GT(database.acknowledged.size(), early);
  CHECK_EQ(co_await lost_rows(database, snapshot), 0);
}

Task<Database> three_nodes(SimCluster& cluster) {
  co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
  for (size_t machine = 1; machine < 3; ++machine) co_await cluster.join(machine);
  co_await settle(cluster, 3);
  co_return Database{[&cluster](size_t via, std::string text) { return cluster.query(via, std::move(text)); },
                     [&cluster](auto work) { return cluster.ask(0, std::move(work)); }, cluster.world(0).clock};
}

Task<void> write_some(Database& database) {
  TaskGroup writer;
  writer.spawn(write_rows(database, 0));
  while (database.acknowledged.size() < 30) co_await wait_for(database.clock, millis(1));
  database.stopping = true;
  co_await writer.join();
}

Task<Status> run_on_node(Node& node, std::function<Task<Status>(Node&)> work) { co_return co_await work(node); }

}  // namespace

TEST_SUITE("late_writes_sim") {
  TEST_CASE("sim: a lone node's automatic snapshot has the writes that were acknowledged while the command ran") {
    for (const std::string loss : {"DROP TABLE k.t", "DROP KEYSPACE k", "TRUNCATE k.t", kReplace, kDropColumn})
      for (const uint64_t seed : seeds(3)) {
        INFO(loss);
        run_sim(seed, {.shards = 2}, [&loss](SimWorld& world) -> Task<void> {
          NodeDriver driver(world);
          require_ok(co_await driver.start(2));
          require_ok(co_await driver.make({table_of(1, "t", native_type(TypeKind::int_))}));
          world.background.starve(kDiskStep);
          CqlClient client(world, driver);
          Database database{[&client](size_t via, std::string text) { return client.run(std::move(text), via % 2); },
                            [&driver](auto work) { return run_on_node(driver.node(), std::move(work)); }, world.clock};
          co_await lose_under_writers(database, loss);
          require_ok(co_await driver.stop());
        });
      }
  }

  TEST_CASE("sim: a ring's automatic snapshot has the writes that were acknowledged while the command ran") {
    for (const std::string loss : {"DROP TABLE k.t", "TRUNCATE k.t", kReplace})
      for (const uint64_t seed : seeds(2)) {
        INFO(loss);
        run_cluster(seed, {}, [&loss](SimCluster& cluster) -> Task<void> {
          Database database = co_await three_nodes(cluster);
          for (size_t machine = 0; machine < 3; ++machine) cluster.world(machine).background.starve(kDiskStep);
          co_await lose_under_writers(database, loss);
        });
      }
  }

  TEST_CASE("sim: a node that was down during a restore adds its rows to the snapshot of what was replaced") {
    run_cluster(1, {.factor = 1}, [](SimCluster& cluster) -> Task<void> {
      cluster.wish({.factor = 1, .level = Consistency::one, .patience = seconds(5)});
      Database database = co_await three_nodes(cluster);
      require_ok(co_await database.ask(take_base));
      co_await write_some(database);
      co_await cluster.crash(2);
      co_await wait_for(database.clock, seconds(10));
      const std::string snapshot = co_await carry_out(database, kReplace, true);
      co_await cluster.wake(2, 1);
      co_await wait_for(database.clock, seconds(30));
      CHECK_EQ(co_await lost_rows(database, snapshot), 0);
    });
  }

  TEST_CASE("sim: a restore that one node refuses leaves no snapshot of what it would have replaced") {
    run_cluster(1, {.factor = 1}, [](SimCluster& cluster) -> Task<void> {
      cluster.wish({.factor = 1, .level = Consistency::one, .patience = seconds(5)});  // so no part can be left out
      Database database = co_await three_nodes(cluster);
      co_await write_some(database);
      require_ok(co_await database.ask(take_base));
      require_ok(cluster.world(2).disk.remove("snapshots/base/manifest"));
      const auto replace = [](Node& node) -> Task<Status> {
        RestoreRequest request{.snapshot = "base", .replace = true};
        CO_TRY_STATUS(co_await node.ring_snapshots().restore(std::move(request)));
        co_return Status{};
      };
      CHECK_FALSE(co_await database.ask(replace));
      co_await wait_for(database.clock, seconds(5));
      const auto only_base = [](Node& node) -> Task<Status> {
        CO_TRY(const auto all, co_await node.ring_snapshots().list());
        CHECK_EQ(all.size(), 1);
        co_return Status{};
      };
      require_ok(co_await database.ask(only_base));
    });
  }
}

}  // namespace ringlet::sim
