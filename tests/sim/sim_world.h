// SimWorld: everything a node needs, simulated, under one seed. run_sim() builds one, runs a test's coroutine on its first shard
// until that ends, and makes every failure say which seed it was and how to run it again. Of several machines (sim_cluster.h) each
// is a SimWorld, on one scheduler.
//
//   TEST_CASE("sim: ...") {
//     for (const uint64_t seed : sim::seeds(50)) sim::run_sim(seed, [](sim::SimWorld& world) -> Task<void> { ... });
//   }
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "core/env/env.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_disk.h"
#include "tests/sim/sim_log.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/sim_scheduler.h"

namespace ringlet::sim {

struct WorldOptions {
  size_t shards = 1;
  SimDisk::Options disk = {};
  uint64_t steps_max = UINT64_MAX;  // a scenario that takes more goes on for ever: it ends the process
};

class SimWorld {
 public:
  SimWorld(uint64_t seed, WorldOptions options);
  // One machine of several: its own seed, and a name for people.
  SimWorld(uint64_t seed, WorldOptions options, SimScheduler& shared, SimNetwork& network, const std::string& name);

 private:
  std::unique_ptr<SimScheduler> own_scheduler_;  // of a machine that is alone

 public:
  const uint64_t seed, steps_max;
  SimScheduler& scheduler;
  SeededRngSource rng;
  SimClock clock;
  SimDisk disk;
  SimNet net;
  SimLog log;
  std::vector<std::unique_ptr<SimExecutor>> shards;
  SimExecutor background, merges, local, hashing, asked;
  Env env;

  void run(Task<void> task);       // on the first shard, until it has ended; a deadlock ends the process
  void hang_disk(Duration time) {  // and with it every thread that may block on the disk
    const Instant end = scheduler.now() + time;
    disk.hang_until(end);
    for (SimExecutor* executor : {&background, &merges, &local, &asked}) executor->pause_until(end);
  }
  void restart(uint64_t survivor_seed) {  // after disk.crash() and the old node's end
    disk.restart(survivor_seed);
    clock.reboot();
  }

 private:
  SimWorld(uint64_t seed, WorldOptions options, std::unique_ptr<SimScheduler> own, SimScheduler* shared,
           SimNetwork* network, const std::string& name);
};

using Scenario = std::function<Task<void>(SimWorld&)>;
uint64_t run_sim(uint64_t seed, WorldOptions options, const Scenario& scenario);  // the run's trace hash
inline uint64_t run_sim(uint64_t seed, const Scenario& scenario) { return run_sim(seed, WorldOptions{}, scenario); }

// RINGLET_LONG=1: a run of an hour instead of minutes.
bool long_run();
size_t seed_factor();  // 1, or in a long run RINGLET_SIM_FACTOR (10)
bool every_seed();     // none is left out, by RINGLET_SIM_SEEDS or a stride: sums over all of them can be checked

// The steps between the seeds and between the power cuts that a test tries: 1, or RINGLET_SEED_STRIDE and RINGLET_CUT_STRIDE.
uint64_t seed_stride();
uint64_t cut_stride();

// 1..n, always the same, and `fresh` new ones, or as many as the environment says: RINGLET_SIM_FRESH=k. In a long run
// seed_factor() times as many of each, and n new ones at least. With RINGLET_SIM_SEEDS=a,b,c exactly those.
std::vector<uint64_t> seeds(size_t n, size_t fresh = 0);

}  // namespace ringlet::sim
