// Keyspaces that gain replicas, by ALTER KEYSPACE or because they follow the nodes: no request misses a row meanwhile.
#include <doctest/doctest.h>

#include "core/membership/repairs.h"
#include "core/membership/ring_keeper.h"
#include "core/replication/rules/replication_change.h"
#include "tests/sim/backup_store_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

constexpr int kCopiedRows = 40;
constexpr const char* kCountCopied = "SELECT count(*) FROM k.t";

std::string set_factor(const std::string& factor) {
  return "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " + factor + "}";
}

ReplicationMap replication_at(SimCluster& cluster, size_t machine) {
  return cluster.node(machine).node().catalog().schema()->keyspace("k")->replication;
}

Task<void> write_copied_rows(StatementScene& scene, size_t machine, int first, Consistency level) {
  for (int k = first; k < first + kCopiedRows; ++k)
    co_await scene.run(machine, "UPDATE k.t SET v = 0 WHERE k = " + std::to_string(k), level);
}

Task<void> found_following(StatementScene& scene, size_t nodes) {
  co_await scene.cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
  co_await scene.run(0, set_factor("'auto'"));
  co_await write_copied_rows(scene, 0, 0, Consistency::one);
  for (size_t machine = 1; machine < nodes; ++machine) {
    co_await scene.cluster.join(machine);
    co_await settle(scene.cluster, machine + 1);
  }
}

// Clients that read all rows, and count by conditional writes, through the first machines.
struct CopyWatchers {
  Task<void> read_all(Consistency level) {
    for (size_t turn = 0; !is_ending; ++turn) {
      const auto answer = co_await scene.cluster.query(turn % machines, kCountCopied, level);
      if (answer) CHECK_MESSAGE(numbers_in(*answer) == Numbers{kCopiedRows}, to_string(level));
      ++(answer ? reads : failures);
      co_await scene.pass(millis(20));
    }
  }
  Task<void> count_up(size_t machine) {
    while (!is_ending) {
      const auto seen = co_await scene.cluster.query(machine, "SELECT v FROM k.t WHERE k = 1", Consistency::serial);
      co_await scene.pass(millis(20));
      if (!seen) continue;
      REQUIRE_EQ(numbers_in(*seen).size(), 1);
      const int64_t value = numbers_in(*seen).front();
      const auto set = co_await scene.cluster.query(
          machine, "UPDATE k.t SET v = " + std::to_string(value + 1) + " WHERE k = 1 IF v = " + std::to_string(value));
      if (set && std::get<RowsResult>(set->body).cells.at(4) != 0)
        CHECK_MESSAGE(winners.insert(value).second, "two conditional writes replaced ", value);
    }
  }
  void start(std::initializer_list<Consistency> levels) {
    for (const Consistency level : levels) clients.spawn(read_all(level));
    for (size_t machine = 0; machine < std::min<size_t>(machines, 2); ++machine) clients.spawn(count_up(machine));
  }
  Task<void> stop() {
    is_ending = true;
    co_await clients.join();
    CHECK_GT(reads, 0);
    CHECK_FALSE(winners.empty());
  }

  StatementScene& scene;
  size_t machines;
  bool is_ending = false;
  size_t reads = 0, failures = 0;
  std::set<int64_t> winners{};
  TaskGroup clients{};
};

// The transfer then takes several seconds.
void slow_down_transfers(SimCluster& cluster) {
  for (size_t machine = 0; machine < cluster.size(); ++machine)
    cluster.node(machine).options().info.transfer_bytes_per_second = 1000;
}

Task<void> found_with_one_copy(StatementScene& scene) {
  slow_down_transfers(scene.cluster);
  co_await scene.cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
  for (size_t machine = 1; machine < scene.cluster.size(); ++machine) co_await scene.cluster.join(machine);
  co_await settle(scene.cluster, scene.cluster.size());
  co_await write_copied_rows(scene, 0, 0, Consistency::one);
}

Task<void> wait_until_filled(StatementScene& scene) {
  for (int looks = 0; is_filling(replication_at(scene.cluster, 0)); ++looks) {
    REQUIRE_LT(looks, 1200);
    co_await scene.pass(millis(100));
  }
  co_await scene.pass(millis(200));
}

Task<std::vector<BackupHead>> heads_in(Node& node) {
  std::vector<BackupHead> heads;
  const auto listing = co_await node.service<RemoteBackups>().list(backup_store::usb_stick());
  REQUIRE(listing);
  for (const ListedBackup& backup : listing->backups) heads.push_back(backup.head);
  co_return heads;
}

}  // namespace

TEST_SUITE("more_copies_sim") {
  TEST_CASE("sim: while a raised factor's copies are made, every read succeeds and has all rows") {
    for (const uint64_t seed : seeds(2))
      run_cluster(seed, {.machines = 4, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
        StatementScene scene{cluster};
        co_await found_with_one_copy(scene);
        CopyWatchers watchers{scene, 4};
        watchers.start({Consistency::one, Consistency::quorum, Consistency::all});
        co_await scene.run(1, set_factor("3"));
        for (const Consistency level : {Consistency::two, Consistency::three})
          co_await scene.expect(2, kCountCopied, {kCopiedRows}, level);
        co_await wait_until_filled(scene);
        co_await watchers.stop();
        CHECK_EQ(watchers.failures, 0);
        co_await cluster.crash(0);
        co_await scene.pass(seconds(3));
        for (const size_t machine : {1, 2, 3})
          co_await scene.expect(machine, kCountCopied, {kCopiedRows}, Consistency::one);
      });
  }

  TEST_CASE("sim: the copies of a raised factor are completed after power cuts, and no read misses a row") {
    for (const uint64_t seed : seeds(3))
      run_cluster(seed, {.factor = 1}, [seed](SimCluster& cluster) -> Task<void> {
        StatementScene scene{cluster};
        co_await found_with_one_copy(scene);
        CopyWatchers watchers{scene, 3};
        watchers.start({Consistency::one, Consistency::quorum});
        co_await scene.run(1, set_factor("3"));
        for (uint64_t cut = seed; cut < seed + 2; ++cut) {
          co_await scene.pass(millis(300));
          co_await cluster.crash(cut % 3);
          co_await scene.pass(seconds(1));
          co_await cluster.wake(cut % 3, cut);
        }
        co_await wait_until_filled(scene);
        co_await watchers.stop();
      });
  }

  TEST_CASE("sim: a factor that is raised while a node is down keeps the live rows readable, and hides no others") {
    in_ring({.factor = 1}, [](StatementScene& scene) -> Task<void> {
      co_await write_copied_rows(scene, 0, 0, Consistency::one);
      co_await scene.cluster.crash(2);
      co_await scene.pass(seconds(10));
      std::vector<std::string> readable;
      for (int k = 0; k < kCopiedRows; ++k) {
        std::string select = "SELECT v FROM k.t WHERE k = " + std::to_string(k);
        if (co_await scene.cluster.query(0, select, Consistency::one)) readable.push_back(std::move(select));
      }
      co_await scene.run(0, set_factor("3"));
      co_await scene.pass(seconds(20));
      for (const Consistency level : {Consistency::one, Consistency::quorum}) {
        for (const std::string& select : readable) co_await scene.expect(1, select, {0}, level);
        CHECK_FALSE(co_await scene.cluster.query(1, kCountCopied, level));
      }
      co_await scene.cluster.wake(2, 0);
      co_await wait_until_filled(scene);
      co_await scene.cluster.crash(2);
      co_await scene.expect(1, kCountCopied, {kCopiedRows});
    });
  }

  TEST_CASE("sim: a data center that is being filled reads its rows from the other one") {
    run_cluster(1, {.machines = 2, .factor = 1, .centers = 2}, [](SimCluster& cluster) -> Task<void> {
      StatementScene scene{cluster};
      slow_down_transfers(cluster);
      co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
      const std::string alter = "ALTER KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', 'dc0': 1";
      co_await scene.run(0, alter + "}");
      co_await cluster.join(1);
      co_await settle(cluster, 2);
      co_await write_copied_rows(scene, 0, 0, Consistency::one);
      co_await scene.run(0, alter + ", 'dc1': 1}");
      for (const Consistency level : {Consistency::local_one, Consistency::local_quorum})
        co_await scene.expect(1, kCountCopied, {kCopiedRows}, level);
      co_await write_copied_rows(scene, 1, kCopiedRows, Consistency::local_quorum);
      require_ok(co_await cluster.ask(1, repair_everything));
      co_await cluster.crash(0);
      co_await scene.expect(1, kCountCopied, {2 * kCopiedRows}, Consistency::local_quorum);
    });
  }

  TEST_CASE("sim: a keyspace follows the nodes up to three and back to one, and no read misses a row") {
    run_cluster(1, {.machines = 4, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      StatementScene scene{cluster};
      co_await found_following(scene, 1);
      CopyWatchers watchers{scene, 1};
      watchers.start({Consistency::one, Consistency::quorum});
      for (size_t nodes = 2; nodes <= 4; ++nodes) {
        co_await cluster.join(nodes - 1);
        co_await settle(cluster, nodes);
        CHECK_EQ(replication_at(cluster, 0).at("replication_factor"), std::to_string(std::min<size_t>(nodes, 3)));
      }
      for (size_t nodes = 3; nodes >= 1; --nodes) {
        co_await decommission(cluster, nodes, nodes);
        CHECK_EQ(replication_at(cluster, 0).at("replication_factor"), std::to_string(nodes));
      }
      co_await watchers.stop();
      CHECK_EQ(watchers.failures, 0);
    });
  }

  TEST_CASE("sim: a second node has every row when it has joined, and a set replication stops following") {
    run_cluster(1, {.factor = 1}, [](SimCluster& cluster) -> Task<void> {
      StatementScene scene{cluster};
      co_await found_following(scene, 2);
      co_await cluster.crash(0);
      co_await scene.pass(seconds(5));
      co_await write_copied_rows(scene, 1, kCopiedRows, Consistency::one);
      co_await scene.expect(1, kCountCopied, {2 * kCopiedRows}, Consistency::one);
      CHECK_FALSE(co_await cluster.query(1, kCountCopied, Consistency::quorum));
      co_await cluster.wake(0, 0);
      co_await scene.pass(seconds(5));
      co_await scene.run(0, set_factor("2"));
      co_await cluster.join(2);
      co_await settle(cluster, 3);
      CHECK_EQ(replication_at(cluster, 0).at("replication_factor"), "2");
    });
  }

  TEST_CASE("sim: one of two nodes hands over the writes that only it has before it leaves") {
    run_cluster(1, {.machines = 2, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      StatementScene scene{cluster};
      co_await found_following(scene, 2);
      co_await scene.run(0, "ALTER TABLE k.t WITH gc_grace_seconds = 0");  // so that nobody keeps hints
      co_await cluster.crash(0);
      co_await scene.pass(seconds(5));
      co_await write_copied_rows(scene, 1, kCopiedRows, Consistency::one);
      co_await cluster.wake(0, 0);
      co_await decommission(cluster, 1, 1);
      co_await scene.expect(0, kCountCopied, {2 * kCopiedRows});
    });
  }

  TEST_CASE("sim: a dead one of two nodes is removed without a loss, and quorums work again") {
    run_cluster(1, {.machines = 2, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      StatementScene scene{cluster};
      co_await found_following(scene, 2);
      const std::string id = to_string(cluster.node(1).node().info().host_id);
      co_await cluster.crash(1);
      co_await scene.pass(seconds(10));
      require_ok(co_await cluster.ask(0, [&id](Node& node) {
        return node.ring_keeper().let_go(id, false, node.repairs()->unrepaired_replications());
      }));
      co_await settle(cluster, 1);
      co_await scene.expect(0, kCountCopied, {kCopiedRows});
    });
  }

  TEST_CASE("sim: before format version 5, no keyspace can follow the nodes") {
    run_cluster(1, {.machines = 1, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
      cluster.node(0).options().versions.supported = FormatVersion{4};
      co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
      const auto altered = co_await cluster.query(0, set_factor("'auto'"));
      CHECK((!altered && altered.error().detail.contains("finalize")));
    });
  }

  TEST_CASE("sim: either of two nodes keeps its backup schedule alone, and the last complete backup stays") {
    for (const size_t survivor : {0, 1})
      run_cluster(1, {.machines = 2, .factor = 1}, [survivor](SimCluster& cluster) -> Task<void> {
        StatementScene scene{cluster};
        SimDisk store(cluster.scheduler, cluster.rng, {});
        for (const size_t machine : {0, 1}) backup_store::plug_in(cluster.node(machine), store);
        co_await found_following(scene, 2);
        require_ok(co_await cluster.ask(
            0, [](Node& node) { return node.service<RemoteBackups>().schedule(backup_store::usb_stick(), 150, 1); }));
        co_await scene.pass(seconds(10));
        co_await cluster.crash(1 - survivor);
        std::vector<BackupHead> heads;
        const auto list = [&heads](Node& node) -> Task<Status> {
          heads = co_await heads_in(node);
          co_return Status{};
        };
        std::set<Uuid> of_one_copy;
        for (const int64_t wait : {330, 150}) {
          co_await scene.pass(seconds(wait));
          require_ok(co_await cluster.ask(survivor, list));
          REQUIRE_EQ(heads.size(), 2);
          CHECK_EQ(std::ranges::count_if(heads, &BackupHead::is_complete), 1);
          for (const BackupHead& head : heads)
            if (!head.is_complete()) CHECK(of_one_copy.insert(head.id).second);
        }
        co_await cluster.heal();
        co_await scene.pass(seconds(160));
        require_ok(co_await cluster.ask(survivor, list));
        CHECK((heads.size() == 1 && heads.front().is_complete()));
        co_await cluster.stop();
      });
  }
}

}  // namespace ringlet::sim
