// An operator's command is interrupted at any step: a node, or the whole site, loses power at each fsync of metadata.db that the command
// causes there. The operator repeats the command, which must then end without losing or resurrecting a row.
//
// Recoveries, finalizing and ring jobs have sweeps of their own, beside their other tests.
#include <doctest/doctest.h>

#include "core/membership/peers.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/ring_keys.h"
#include "tests/sim/figures.h"
#include "tests/sim/site_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

constexpr size_t kLast = 3;  // the machine that a command adds or removes in a ring without a witness
constexpr int kRepeatsMax = 240;
constexpr const char* kClaimRow = "INSERT INTO k.t (k, v) VALUES (-1, 1) IF NOT EXISTS";

struct Command {
  const char* name;
  size_t nodes_before, nodes_after;
  bool has_witness = false;       // kWitnessMachine is one, if it is a member
  std::vector<size_t> victims{};  // machines whose steps are interrupted, one at a time
  Task<void> (*begin)(SimCluster&) = nullptr;
  Task<Status> (*repeat)(SimCluster&) = nullptr;  // until it succeeds and the ring has settled
};

Task<Status> run_statement(SimCluster& cluster, std::string text) {
  const auto result = co_await cluster.query(1, std::move(text));
  co_return result ? Status{} : fail(result.error());
}

// The command is rejected once the node has gone, so only the ring tells whether it has worked.
Task<Status> decommission(SimCluster& cluster, size_t asked, std::string which) {
  std::ignore = co_await cluster.let_go(asked, std::move(which));
  co_return Status{};
}

Task<void> replace_machine(SimCluster& cluster, size_t machine) {
  co_await cluster.crash(machine);
  co_await cluster.replace(machine);
}

Task<void> start_rebalancing(SimCluster& cluster) { std::ignore = co_await cluster.ask(1, upset_and_rebalance); }

Task<Status> rebalance(SimCluster& cluster) {
  CO_TRY_STATUS(co_await cluster.ask(1, check_rebalanced));
  co_return co_await cluster.ask(0, check_rebalanced);
}

Task<Status> change_factor(SimCluster& cluster, int factor) {
  CO_TRY_STATUS(co_await run_statement(
      cluster, "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
                   std::to_string(factor) + "}"));
  co_return co_await cluster.ask(1, repair_everything);
}

Task<Status> truncate_and_drop(SimCluster& cluster) {
  for (const char* text : {"CREATE TABLE IF NOT EXISTS k.u (k int PRIMARY KEY)", "INSERT INTO k.u (k) VALUES (1)",
                           "TRUNCATE k.u", "CREATE INDEX IF NOT EXISTS ON k.t (v)", "DROP TABLE k.u"})
    CO_TRY_STATUS(co_await run_statement(cluster, text));
  co_return Status{};
}

std::vector<Command> commands() {
  const auto rotate_ca = [](SimCluster& c) {
    return c.ask(1, [](Node& node) { return node.membership().keys().rotate_authority(); });
  };
  return {
      {"join", 3, 4, false, {0, kLast}, [](SimCluster& c) { return c.join(kLast); }},
      {"decommission", 4, 3, false, {0, kLast}, nullptr, [](SimCluster& c) { return decommission(c, kLast, ""); }},
      {"remove a dead node",
       4,
       3,
       false,
       {0, 1},
       [](SimCluster& c) { return c.crash(kLast); },
       [](SimCluster& c) { return decommission(c, 1, c.world(kLast).net.address()); }},
      {"replace", 4, 4, false, {0, kLast}, [](SimCluster& c) { return replace_machine(c, kLast); }},
      {"rebalance", 4, 4, false, {0, 1}, start_rebalancing, rebalance},
      {"lower the factor", 3, 3, false, {0, 1}, nullptr, [](SimCluster& c) { return change_factor(c, 2); }},
      {"truncate, index and drop", 3, 3, false, {0, 1}, nullptr, truncate_and_drop},
      {"rotate the CA", 3, 3, false, {0, 1}, nullptr, rotate_ca},
      {"add a witness", 2, 3, true, {0, kWitnessMachine}, [](SimCluster& c) { return c.join(kWitnessMachine); }},
      {"remove the witness", 3, 2, true, {0, 1}, nullptr, [](SimCluster& c) { return decommission(c, 1, "node 2"); }},
      {"replace the witness",
       3,
       3,
       true,
       {0, kWitnessMachine},
       [](SimCluster& c) { return replace_machine(c, kWitnessMachine); }},
      {"replace a node beside a witness", 3, 3, true, {0, 1}, [](SimCluster& c) { return replace_machine(c, 1); }},
  };
}

struct Interruption {
  size_t victim;
  uint64_t nth_sync;
  bool is_whole_site;
  bool has_struck = false, is_over = false, is_cancelled = false;
};

// A node that is starting is left alone until it runs, because the start has a sweep of its own.
Task<void> interrupt(StatementScene& scene, Interruption& cut) {
  SimCluster& cluster = scene.cluster;
  SimDisk& disk = cluster.world(cut.victim).disk;
  while (!cluster.is_up(cut.victim) && !cut.is_cancelled) co_await scene.pass(millis(1));
  const uint64_t fired = disk.faults_fired();
  disk.plan({.kind = FaultKind::crash, .op = DiskOp::sync, .nth = cut.nth_sync, .path_contains = "metadata.db"});
  while (disk.faults_fired() == fired && !cut.is_cancelled) co_await scene.pass(millis(1));
  cut.has_struck = disk.faults_fired() > fired;
  disk.clear_faults();
  std::vector<size_t> machines;
  for (size_t machine = 0; cut.has_struck && machine < cluster.size(); ++machine)
    if (cluster.is_up(machine) && (cut.is_whole_site || machine == cut.victim)) machines.push_back(machine);
  TaskGroup all;
  for (const size_t machine : machines) all.spawn(cluster.crash(machine));
  co_await all.join();
  co_await scene.pass(cut.nth_sync % 4 < 2 ? millis(200) : seconds(4));
  for (const size_t machine : machines) all.spawn(cluster.wake(machine, cut.nth_sync));
  co_await all.join();
  cut.is_over = true;
}

Task<bool> repeat_until_done(StatementScene& scene, const Command& command) {
  for (int repeats = 0; repeats < kRepeatsMax; ++repeats) {
    const bool has_worked = command.repeat == nullptr || co_await command.repeat(scene.cluster);
    if (has_worked && co_await is_settled(scene.cluster, command.nodes_after)) co_return true;
    co_await scene.pass(millis(500));
  }
  co_return false;
}

Task<void> check_ring(StatementScene& scene, RingScene& load, const Command& command) {
  co_await settle(scene.cluster, command.nodes_after);
  co_await check_rows(load, 2);
  co_await scene.expect(1, "SELECT v FROM k.t WHERE k = -2", {});
  CHECK_EQ((co_await scene.run(0, kClaimRow)).at(0), 0);
  co_await scene.run(1, "ALTER TABLE k.t ADD w int");
  co_await scene.run(0, "UPDATE k.t SET w = 1 WHERE k = -1", Consistency::all);
  for (size_t machine = 0; machine < command.nodes_after; ++machine) {
    CHECK_FALSE(has_logged(scene.cluster, machine, "older copy"));
    CHECK_FALSE(has_logged(scene.cluster, machine, "diverged"));
  }
}

Task<void> live_through(SimCluster& cluster, const Command& command, Interruption& cut) {
  StatementScene scene{cluster};
  const std::vector<Table> tables{table_of(1, "t", native_type(TypeKind::int_))};
  cluster.node(kWitnessMachine).options().info.is_witness = command.has_witness;
  co_await cluster.found(tables);
  for (size_t machine = 1; machine < command.nodes_before; ++machine) co_await cluster.join(machine);
  co_await settle(cluster, command.nodes_before);
  co_await scene.expect(0, kClaimRow, {1});
  co_await scene.run(0, "UPDATE k.t SET v = 1 WHERE k = -2", Consistency::all);
  co_await scene.run(0, "DELETE FROM k.t WHERE k = -2");

  RingScene load{.cluster = cluster, .dice = SeededRng(cut.nth_sync), .asked = 2};
  TaskGroup clients, operator_tasks, faults;
  clients.spawn(be_client(load));
  co_await scene.pass(millis(300));
  if (command.begin != nullptr) operator_tasks.spawn(command.begin(cluster));
  faults.spawn(interrupt(scene, cut));
  co_await operator_tasks.join();
  const bool is_done = co_await repeat_until_done(scene, command);
  cut.is_cancelled = true;
  co_await faults.join();
  load.ending = true;
  co_await clients.join();
  CHECK_MESSAGE(is_done, "the command does not end");
  if (is_done) co_await check_ring(scene, load, command);
}

// Returns false if the command has fewer steps.
bool try_interruption(const Command& command, Interruption cut) {
  INFO(std::string(command.name), ": fsync ", cut.nth_sync, " of node ", cut.victim,
       ", whole site: ", cut.is_whole_site);
  const ClusterOptions options{.machines = 4, .factor = command.has_witness ? 2U : 3U};
  run_cluster(cut.nth_sync, options, [&](SimCluster& cluster) { return live_through(cluster, command, cut); });
  add_figure("commands interrupted", cut.has_struck ? 1 : 0);
  return cut.has_struck;
}

}  // namespace

TEST_CASE("sim: an operator's command that loses power at any step ends when it is repeated, and loses nothing") {
  const uint64_t stride = long_run() ? 1 : 3 * cut_stride();
  for (const Command& command : commands())
    for (const size_t victim : command.victims) {
      if (!every_seed() && victim != command.victims.back()) continue;
      uint64_t nth = 1 + (victim % stride);
      for (; try_interruption(command, {victim, nth, nth % 2 == 0}); nth += stride)
        if (long_run()) try_interruption(command, {victim, nth, nth % 2 != 0});
      CHECK_MESSAGE(nth > stride, std::string(command.name), " was never interrupted on node ", victim);
    }
}

}  // namespace ringlet::sim
