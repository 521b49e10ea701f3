// SimCluster: several machines, each a SimWorld with a node on it, in one ring, under one scheduler and one seed. They lose power and
// wake up one by one; the network between them is `network`.
//
//   sim::run_cluster(seed, {}, [](sim::SimCluster& cluster) -> Task<void> {
//     co_await cluster.start({table});
//     co_await cluster.crash(1);                                     // what it had not synced may be gone
//     const Status written = co_await cluster.write(0, mutation);    // at QUORUM, through the first machine
//     ...
//   });
#pragma once

#include "tests/sim/node_driver.h"
#include "tests/sim/sim_world.h"

namespace ringlet::sim {

struct ClusterOptions {
  size_t machines = 3, shards = 1;
  uint32_t factor = 3;
  size_t centers =
      1;  // data centres "dc0", "dc1", ..., which the machines are in by turns; each has `factor` copies then
  bool services = false;  // every node runs the services of core/features
  uint64_t steps_max = 200'000'000;
};

class SimCluster {
 public:
  SimCluster(uint64_t seed, ClusterOptions options);
  ~SimCluster();

  SimScheduler scheduler;
  SeededRngSource rng;
  SimNetwork network;

  void wish(
      NodeDriver::Wishes wishes);  // of every machine's clients; at first QUORUM, and two seconds for each request
  Task<void> start(std::vector<Table> tables);  // all machines, with these tables, in one ring
  // The first machine alone, with these tables; the others come in as real ones do, each when it is told to.
  Task<void> found(std::vector<Table> tables);
  Task<void> join(size_t machine);  // through the first; returns when it is let in, or has no power
  // Gives the machines the names db-0, db-1, ..., with DNS records. Named nodes reach each other as guests too.
  void give_names();
  // The same, and each gets all names as --members, with one secret.
  void give_member_list();
  static std::string name_of(size_t machine) { return "db-" + std::to_string(machine); }
  void move(size_t machine, const std::string& address);  // with its DNS record
  Task<void> power_on(size_t machine);                    // its first start; it does not wait for a ring
  bool serves(size_t machine) const;                      // `ringlet serve` would accept clients
  // `ringlet serve` would start this node again by itself. Here the test does that, because it owns the power.
  bool wants_restart(size_t machine) const { return machines_[machine]->wants_restart; }
  // As an operator who asks the node itself. An error where the machine lost power meanwhile, whatever it had said.
  Task<Status> ask(size_t machine, std::function<Task<Status>(Node&)> work);
  Task<Status> let_go(size_t asked,
                      std::string which);  // `ringlet decommission` there: itself (""), or a dead one by its id
  // Its disk is lost; it wakes up with an empty one, invited to take its old place. REQUIRES: it has no power, and is not the first.
  Task<void> replace(size_t machine);
  void lose_disk(size_t machine);  // the same disk, and nothing on it
  Task<void> stop();               // all that run
  size_t size() const { return machines_.size(); }
  bool is_up(size_t machine) const { return machines_[machine]->up; }
  SimWorld& world(size_t machine) { return machines_[machine]->world; }
  NodeDriver& node(size_t machine) { return machines_[machine]->node; }

  Task<void> crash(size_t machine);      // the power goes; returns when the node has ended
  Task<void> shut_down(size_t machine);  // the node is asked to end, and then the power goes
  void set_shards(size_t machine, size_t shards) { machines_[machine]->shards = shards; }  // from its next start on
  Task<void> wake(size_t machine, uint64_t survivor);  // with one of the disks that the crash may have left
  // The same for a listed member whose metadata may be corrupt. If so, it waits for the ring and sets its directory aside, as `ringlet
  // serve` does, and then starts empty.
  Task<void> wake_corrupt(size_t machine);
  Task<void> heal();  // every machine runs, and finds the others

  // As a client of that machine, at the level and with the patience that node(machine).wish() said. An error where the machine
  // lost power meanwhile, whatever it had said.
  Task<Status> write(size_t machine, Mutation mutation);
  Task<Result<QueryResult>> query(size_t machine, std::string text, std::optional<Consistency> level = {},
                                  Consistency serial = Consistency::serial);
  Task<Result<Seen>> read(size_t machine, const Table& table, const ReadRange& range);

 private:
  class Port;
  struct Machine {
    Machine(uint64_t seed, WorldOptions options, SimScheduler& scheduler, SimNetwork& network, const std::string& name);
    ~Machine();
    SimWorld world;
    NodeDriver node;
    TaskGroup clients;  // requests under way
    std::unique_ptr<Port> port;
    TaskGroup joining;     // the join sequence, which goes on after the node is admitted
    Event join_progress;   // the node was admitted, or the sequence has ended
    std::string replaced;  // address of the node whose place it is to take
    size_t shards = world.shards.size();
    bool up = false;
    bool is_waiting = false, wants_restart = false;  // for the nodes of --members
    bool is_named() { return !node.options().info.advertised_name.empty(); }
    bool may_have_left = false;  // its ring: then its node does not start again
    bool may_be_corrupt = false;
  };
  Task<void> run_node(Machine& machine);
  Task<Status> set_directory_aside(Machine& machine);
  Task<Status> make_tables(Machine& machine, const std::vector<Table>& tables);
  Task<void> let_in(Machine& machine);
  Task<void> run_formation(Machine& machine);
  Task<void> run_join(Machine& machine);
  Task<Result<std::string>> invite(const Machine& guest);
  Task<Status> end_node(Machine& machine, Instant deadline);

  const ClusterOptions options_;
  std::vector<std::unique_ptr<Machine>> machines_;
  RingRef ring_;
};

using ClusterScenario = std::function<Task<void>(SimCluster&)>;
void run_cluster(uint64_t seed, ClusterOptions options, const ClusterScenario& scenario);  // then stops what still runs

}  // namespace ringlet::sim
