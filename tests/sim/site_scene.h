// What happens to the machines of a small site, for the tests of witnesses, recovery and fencing.
#pragma once

#include "core/node/offline/recover_ring.h"
#include "tests/sim/sim_cluster.h"

namespace ringlet::sim {

inline constexpr size_t kWitnessMachine = 2;

// Machines 0 and 1 store rows, and kWitnessMachine is their witness.
Task<void> found_pair(SimCluster& cluster, std::vector<Table> tables);

// As SIGSTOP does. It returns at once; the first machine's pause also stops the test.
void pause_machine(SimCluster& cluster, size_t machine, Duration time);

// `ringlet ring recover` on a machine that has no power. It has none afterwards either.
Task<Result<RecoveryPlan>> recover_on(SimCluster& cluster, size_t machine,
                                      RecoveryRequest request = {.is_confirmed = true});

// Starts `copy` from what a power cut would leave of the disk of `original`. Returns what `ringlet serve` would before it serves clients.
Task<Status> start_clone(SimCluster& cluster, size_t original, size_t copy);
Task<Status> wait_until_serving(SimCluster& cluster, size_t machine);

bool has_logged(SimCluster& cluster, size_t machine, std::string_view words);

}  // namespace ringlet::sim
