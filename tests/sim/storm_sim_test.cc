// Rings of three to seven whole nodes under every kind of fault, while their members and their schema change (storm.h). Each seed leaves
// out some kinds, since one kind often hides what another would show.
#include <doctest/doctest.h>

#include "tests/sim/cql_client.h"
#include "tests/sim/figures.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/site_scene.h"
#include "tests/sim/storm_clients.h"

namespace ringlet::sim {
namespace {

constexpr size_t kSpareMachines = 2, kClients = 5;
constexpr Duration kStormLasts = seconds(75), kUntilLeftBatchesAreWhole = seconds(40);

// At ONE a node reads its own copy of what it holds: so every copy is in one of the answers.
Task<void> compare_replicas(Storm& storm, const std::vector<Table>& tables) {
  for (const size_t machine : storm.members) require_ok(co_await storm.cluster.ask(machine, repair_everything));
  for (const Table& table : tables) {
    std::set<Bytes> answers;
    for (const size_t machine : storm.members) {
      const auto all = co_await storm.cluster.query(machine, "SELECT * FROM k." + table.name, Consistency::one);
      require_ok(all ? Status{} : fail(all.error()));
      answers.insert(std::get<RowsResult>(all->body).cells);
    }
    if (answers.size() > 1) storm.wrong("replicas of " + table.name + " differ after a repair");
  }
}

Task<void> live_through_storm(SimCluster& cluster, uint64_t seed) {
  Storm storm{cluster, Dice(seed), {0}};
  StormClients clients(storm);
  co_await cluster.found(clients.tables());
  for (size_t machine = 1; machine + kSpareMachines < cluster.size(); ++machine) {
    co_await cluster.join(machine);
    storm.members.push_back(machine);
  }
  co_await settle(cluster, storm.members.size());

  TaskGroup all;
  for (size_t client = 0; client < kClients; ++client) all.spawn(clients.be_one());
  const uint64_t kinds = storm.dice();
  for (int at_a_time = 0; at_a_time < 2; ++at_a_time) all.spawn(make_faults(storm, kinds));
  if (roll(storm.dice, 4) != 0) all.spawn(change_members(storm));
  if (roll(storm.dice, 4) != 0) all.spawn(change_schema(storm));
  if (roll(storm.dice, 4) != 0) all.spawn(keep_house(storm));
  co_await storm.sleep(kStormLasts);
  storm.ending = true;
  co_await all.join();

  co_await storm.sleep(kUntilLeftBatchesAreWhole);
  require_ok(co_await cluster.ask(0, check_rebalanced));
  if (seed % 2 == 0)
    co_await clients.judge_all();  // neither what reads repair nor what a repair does may be needed by the other
  co_await compare_replicas(storm, clients.tables());
  if (seed % 2 == 1) co_await clients.judge_all();
  add_figure("storms");
  add_figure("seconds of storms", static_cast<uint64_t>(kStormLasts.nanos / seconds(1).nanos));
}

// Outages that outlast a takeover.
Task<void> fail_data_nodes(Storm& storm) {
  for (; !storm.ending; co_await storm.sleep_up_to(seconds(12))) {
    const size_t machine = roll(storm.dice, 2);
    if (!storm.held.insert(machine).second) continue;
    co_await storm.cluster.crash(machine);
    co_await storm.sleep_up_to(seconds(7));
    co_await storm.cluster.wake(machine, roll(storm.dice, 8));
    storm.held.erase(machine);
  }
}

Task<void> live_through_storm_with_witness(SimCluster& cluster, uint64_t seed) {
  Storm at_clients{cluster, Dice(seed), {0, 1}}, at_machines{cluster, Dice(~seed), {0, 1, kWitnessMachine}};
  StormClients clients(at_clients);
  co_await found_pair(cluster, clients.tables());
  TaskGroup all;
  for (size_t client = 0; client < kClients; ++client) all.spawn(clients.be_one());
  all.spawn(make_faults(at_machines, at_machines.dice()));
  all.spawn(fail_data_nodes(at_machines));
  if (seed % 2 == 0) all.spawn(change_schema(at_clients));
  if (seed % 4 == 1) all.spawn(keep_house(at_clients));
  co_await at_clients.sleep(kStormLasts);
  at_clients.ending = at_machines.ending = true;
  co_await all.join();
  co_await at_clients.sleep(kUntilLeftBatchesAreWhole);
  co_await settle(cluster, 3);
  co_await clients.judge_all();
  co_await compare_replicas(at_clients, clients.tables());
  for (const LogLine& line : cluster.world(kWitnessMachine).log.lines)
    add_figure("takeovers in storms", line.text.contains("marked stale"));
  for (const size_t machine : at_clients.members)
    for (const LogLine& line : cluster.world(machine).log.lines)
      add_figure("catch-ups from the journal in storms", line.text.ends_with("whole tables 0"));
}

// A recovery promises the rows that the survivor holds, so the replicas are equal when the majority is lost. The lost nodes and a clone
// then run beside the new ring's clients.
Task<void> live_through_recovery(SimCluster& cluster, uint64_t seed) {
  Storm storm{cluster, Dice(seed), {0, 1, 2}};
  StormClients clients(storm);
  const auto rage = [&]() -> Task<void> {
    TaskGroup all;
    storm.ending = false;
    for (size_t client = 0; client < kClients; ++client) all.spawn(clients.be_one());
    all.spawn(make_faults(storm, storm.dice()));
    co_await storm.sleep(seconds(15));
    storm.ending = true;
    co_await all.join();
    co_await storm.sleep(kUntilLeftBatchesAreWhole);
  };
  co_await cluster.found(clients.tables());
  for (const size_t machine : {1, 2}) co_await cluster.join(machine);
  co_await settle(cluster, 3);
  co_await rage();
  co_await clients.judge_all();
  co_await compare_replicas(storm, clients.tables());
  for (const size_t machine : storm.members) co_await cluster.crash(machine);
  CHECK(co_await recover_on(cluster, 0));
  for (const size_t machine : {1, 2, 0}) co_await cluster.wake(machine, seed);
  co_await settle(cluster, 1);
  for (const size_t machine : {3, 4}) co_await cluster.join(machine);
  co_await settle(cluster, 3);
  storm.members = {0, 3, 4};
  CHECK_FALSE(co_await start_clone(cluster, storm.any_member(), 5));
  co_await rage();
  co_await clients.judge_all();
}

// One member at a time goes back to a snapshot of its directory, while the others run and can detect that.
Task<void> live_through_older_copies(SimCluster& cluster, uint64_t seed) {
  const bool has_witness = seed % 2 == 0;
  Storm storm{cluster, Dice(seed), {0, 1}};
  StormClients clients(storm);
  if (has_witness) {
    co_await found_pair(cluster, clients.tables());
  } else {
    co_await cluster.found(clients.tables());
    for (const size_t machine : {1, 2}) co_await cluster.join(machine);
    co_await settle(cluster, 3);
    storm.members.push_back(2);
  }
  TaskGroup all;
  for (size_t client = 0; client < kClients; ++client) all.spawn(clients.be_one());
  if (roll(storm.dice, 2) == 0) all.spawn(change_schema(storm));
  if (roll(storm.dice, 2) == 0) all.spawn(keep_house(storm));
  for (int round = 0; round < 2; ++round) {
    const size_t machine = roll(storm.dice, 3);
    co_await storm.sleep_up_to(seconds(3));
    DiskState copy = survivor_of(cluster.world(machine).disk.state(), roll(storm.dice, 8));
    co_await storm.sleep_up_to(seconds(5));
    storm.tell("FAULT at " + cluster.world(machine).net.name() + ": its directory goes back");
    co_await cluster.crash(machine);
    co_await storm.sleep_up_to(seconds(4));
    cluster.world(machine).disk.restart(std::move(copy));
    co_await cluster.wake(machine, 0);
    co_await storm.sleep(seconds(10));
    co_await settle(cluster, 3);
    add_figure("fault: a directory goes back");
  }
  storm.ending = true;
  co_await all.join();
  co_await storm.sleep(kUntilLeftBatchesAreWhole);
  co_await clients.judge_all();
  co_await compare_replicas(storm, clients.tables());
}

// Returns a hash of who ran when.
uint64_t run_storm(uint64_t seed, size_t nodes) {
  uint64_t trace = 0;
  run_cluster(seed, {.machines = nodes + kSpareMachines, .shards = seed % 3 == 0 ? 2u : 1u},
              [&](SimCluster& cluster) -> Task<void> {
                co_await live_through_storm(cluster, seed * 8 + nodes + seed % 2);
                trace = cluster.scheduler.trace();
              });
  return trace;
}

// A sanitizer finds in a few storms what it would in all.
void run_storms(size_t nodes, size_t count) {
  for (const uint64_t seed : seeds(every_seed() ? count : 4)) run_storm(seed, nodes);
}

}  // namespace

TEST_CASE("sim: three nodes tell the truth in a storm") { run_storms(3, 240); }
TEST_CASE("sim: four nodes tell the truth in a storm") { run_storms(4, 120); }
TEST_CASE("sim: five nodes tell the truth in a storm") { run_storms(5, 60); }
TEST_CASE("sim: seven nodes tell the truth in a storm") { run_storms(7, 20); }

TEST_CASE("sim: two nodes and a witness tell the truth in a storm") {
  for (const uint64_t seed : seeds(every_seed() ? 60 : 3))
    run_cluster(seed, {.shards = seed % 3 == 0 ? 2u : 1u, .factor = 2},
                [seed](SimCluster& cluster) { return live_through_storm_with_witness(cluster, seed); });
}

TEST_CASE("sim: a recovered ring tells the truth beside its lost nodes and a clone") {
  for (const uint64_t seed : seeds(every_seed() ? 12 : 1))
    run_cluster(seed, {.machines = 6}, [seed](SimCluster& cluster) { return live_through_recovery(cluster, seed); });
}

TEST_CASE("sim: a ring tells the truth while its members go back to older copies of their directories") {
  for (const uint64_t seed : seeds(every_seed() ? 16 : 1))
    run_cluster(seed, {.shards = seed % 3 == 0 ? 2u : 1u, .factor = seed % 2 == 0 ? 2u : 3u},
                [seed](SimCluster& cluster) { return live_through_older_copies(cluster, seed); });
}

TEST_CASE("sim: a seed makes the same storm again, step for step") {
  for (const uint64_t seed : seeds(3)) CHECK_EQ(run_storm(seed, 4), run_storm(seed, 4));
}

}  // namespace ringlet::sim
