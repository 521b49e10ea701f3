// Storm: a ring to which everything happens at once. Clients work and judge every answer (storm_clients.h), machines, disks, cables and
// clocks fail (storm_faults.cc), and an operator changes the ring's members and its schema (storm_operator.cc).
//
// Always holds
//   - at most one copy of a row is lost for good at a time: the operator waits until a change of the ring is over before the next
//   - only who holds a machine takes its power or breaks its disk
//   - the first machine stays a member: it invites the others
#pragma once

#include <set>

#include "tests/sim/sim_cluster.h"

namespace ringlet::sim {

struct Storm {
  SimCluster& cluster;
  Dice dice;
  std::vector<size_t> members{};  // machines that clients ask and faults strike
  std::set<size_t> held{};
  bool ending = false;

  size_t any_member() { return members[roll(dice, members.size())]; }
  Task<void> sleep(Duration time) { co_await Executor::current()->sleep_until(cluster.scheduler.now() + time); }
  Task<void> sleep_up_to(Duration most) {
    return sleep(Duration{static_cast<int64_t>(roll(dice, static_cast<uint64_t>(most.nanos)))});
  }
  void tell(std::string event) { cluster.network.timeline().add(std::move(event)); }
  void wrong(const std::string& what);  // fails the test, with the timeline; "" is nothing
};

// Each goes on until the storm is ending, and leaves nothing broken behind.
Task<void> make_faults(Storm& storm, uint64_t kinds);  // a bit for each kind that may happen
Task<void> change_members(Storm& storm);
Task<void> change_schema(Storm& storm);
Task<void> keep_house(Storm& storm);  // flushes, compactions and repairs

Task<Status> repair_everything(Node& node);
Task<Status> request_rebalance(Node& node);
Task<Status> check_rebalanced(Node& node);  // Errc::busy while one runs
// Starts a rebalance whose first step crowds half of the node's tokens together, so that the later steps have much to do.
Task<Status> upset_and_rebalance(Node& node);

}  // namespace ringlet::sim
