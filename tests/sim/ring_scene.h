// RingScene: a ring whose nodes come and go while clients write to it: rows of k.t (k int PRIMARY KEY, v int), each once. It remembers which
// were acknowledged, and check_rows() misses what is not there any more.
#pragma once

#include <set>
#include <string>

#include "tests/sim/sim_cluster.h"

namespace ringlet::sim {

struct RingScene {
  SimCluster& cluster;
  SeededRng dice;
  std::set<int> acknowledged{};
  int written = 0, crashes = 0;
  std::vector<Error> errors{};  // that clients were told
  bool ending = false;
  size_t asked = cluster.size();  // the first machines, so many: clients ask no others
  Task<void> sleep_up_to(int64_t milliseconds);
};

// Until the scene ends: a client of every machine by turns; and power cuts, each machine's for up to a second and a half.
Task<void> be_client(RingScene& scene);
Task<void> cut_power(RingScene& scene);
Task<void> check_rows(RingScene& scene, size_t machines);  // through one after the other of the first ones

// So many nodes have their place, and nobody else is in the ring, says each machine that runs and is one of them.
Task<bool> is_settled(SimCluster& cluster, size_t nodes);
Task<void> settle(SimCluster& cluster, size_t nodes);  // until it is; a test ends where that takes too long
Task<void> decommission(SimCluster& cluster, size_t machine, size_t nodes_left);  // and switches it off

}  // namespace ringlet::sim
