#include "tests/sim/sim_world.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <random>
#include <sstream>

#include "core/env/task_group.h"
#include "tests/sim/replay_note.h"

namespace ringlet::sim {
namespace {

std::string prefix_of(const std::string& machine) { return machine.empty() ? "" : machine + " "; }

std::vector<std::unique_ptr<SimExecutor>> make_shards(SimScheduler& scheduler, size_t count, const std::string& of) {
  std::vector<std::unique_ptr<SimExecutor>> shards;
  for (size_t n = 0; n < count; ++n)
    shards.push_back(std::make_unique<SimExecutor>(scheduler, of + "shard " + std::to_string(n)));
  return shards;
}

std::vector<Executor*> pointers_to(const std::vector<std::unique_ptr<SimExecutor>>& executors) {
  std::vector<Executor*> pointers;
  for (const auto& executor : executors) pointers.push_back(executor.get());
  return pointers;
}

std::vector<uint64_t> numbers_in(const char* text) {
  std::vector<uint64_t> numbers;
  std::istringstream in(text);
  std::string one;
  while (std::getline(in, one, ',')) numbers.push_back(std::stoull(one));
  return numbers;
}

}  // namespace

SimWorld::SimWorld(uint64_t s, WorldOptions options)
    : SimWorld(s, options, std::make_unique<SimScheduler>(s), nullptr, nullptr, "") {}

SimWorld::SimWorld(uint64_t s, WorldOptions options, SimScheduler& shared, SimNetwork& network, const std::string& name)
    : SimWorld(s, options, nullptr, &shared, &network, name) {}

SimWorld::SimWorld(uint64_t s, WorldOptions options, std::unique_ptr<SimScheduler> own, SimScheduler* shared,
                   SimNetwork* network, const std::string& name)
    : own_scheduler_(std::move(own)),
      seed(s),
      steps_max(options.steps_max),
      scheduler(shared != nullptr ? *shared : *own_scheduler_),
      rng(s),
      clock(scheduler),
      disk(scheduler, rng, options.disk),
      net(network, name),
      shards(make_shards(scheduler, options.shards, prefix_of(name))),
      background(scheduler, prefix_of(name) + "background"),
      merges(scheduler, prefix_of(name) + "merges"),
      local(scheduler, prefix_of(name) + "local"),
      hashing(scheduler, prefix_of(name) + "hashing"),
      asked(scheduler, prefix_of(name) + "asked"),
      env{clock, disk, net, rng, log, pointers_to(shards), background, merges, local, hashing, asked} {}

void SimWorld::run(Task<void> task) {
  TaskGroup group;
  shards.front()->enter([&] { group.spawn(std::move(task)); });
  while (group.running() > 0) {
    const bool goes_on = scheduler.step();
    if (goes_on && scheduler.steps() < steps_max) continue;
    std::fprintf(stderr, goes_on ? "no end: the scenario takes more steps than it may\n"
                                 : "deadlock: the scenario waits, and nothing is ready and no timer is pending\n");
    MUST(group.running() == 0);
  }
}

uint64_t run_sim(uint64_t seed, WorldOptions options, const Scenario& scenario) {
  const ReplayNote note(seed);
  INFO(note.text());
  SimWorld world(seed, options);
  world.run(scenario(world));
  return world.scheduler.trace();
}

bool long_run() { return std::getenv("RINGLET_LONG") != nullptr; }

size_t seed_factor() {
  if (!long_run()) return 1;
  const char* given = std::getenv("RINGLET_SIM_FACTOR");
  return given != nullptr ? std::max<size_t>(1, std::stoull(given)) : 10;
}

static uint64_t stride_from(const char* variable) {
  const char* given = std::getenv(variable);
  return given != nullptr ? std::max<uint64_t>(1, std::stoull(given)) : 1;
}

uint64_t cut_stride() { return stride_from("RINGLET_CUT_STRIDE"); }
uint64_t seed_stride() { return stride_from("RINGLET_SEED_STRIDE"); }

bool every_seed() { return seed_stride() == 1 && cut_stride() == 1 && std::getenv("RINGLET_SIM_SEEDS") == nullptr; }

std::vector<uint64_t> seeds(size_t n, size_t fresh) {
  if (const char* given = std::getenv("RINGLET_SIM_SEEDS")) return numbers_in(given);
  std::vector<uint64_t> all;
  if (long_run()) {
    fresh = std::max(n, seed_factor() * fresh);
    n *= seed_factor();
  }
  for (uint64_t seed = 1; seed <= n; seed += seed_stride()) all.push_back(seed);
  if (const char* given = std::getenv("RINGLET_SIM_FRESH")) fresh = std::stoull(given);
  std::random_device entropy;
  for (; fresh > 0; --fresh) all.push_back(uint64_t{entropy()} << 32 | entropy());
  return all;
}

}  // namespace ringlet::sim
