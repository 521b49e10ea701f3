// Site: one machine with its node and a client for CQL, which may lose power at any moment; and LoneSite, one without any other.
#pragma once

#include "tests/sim/cql_client.h"
#include "tests/sim/replay_note.h"

namespace ringlet::sim {

struct Site {
  Site(uint64_t seed, SimScheduler& scheduler, SimNetwork& network, const std::string& name)
      : world(seed, {.shards = 2, .steps_max = 200'000'000}, scheduler, network, name), node(world), cql(world, node) {
    node.options().memory_bytes = 64u << 20;
  }

  Task<void> start() {
    Executor& caller = *Executor::current();
    co_await world.shards.front()->hop();
    require_ok(co_await node.start(shards));
    co_await caller.hop();
    up = true;
  }
  Task<void> stop(Instant deadline = kNever) {
    up = false;
    co_await clients.join();
    Executor& caller = *Executor::current();
    co_await world.shards.front()->hop();
    (void)co_await node.stop(deadline);
    co_await caller.hop();
  }
  Task<void> lose_power(uint64_t survivor) {
    up = false;
    world.disk.crash();
    co_await stop(world.clock.now());
    world.restart(survivor);
    co_await start();
  }
  // False: it has no power, or loses it meanwhile.
  Task<bool> run(std::string text) {
    if (!up) co_return false;
    clients.enter();
    const auto done = co_await cql.run(std::move(text));
    clients.leave();
    co_return up&& done.has_value();
  }
  // The answer's cells, as numbers_in() has them. REQUIRES: it keeps its power meanwhile.
  Task<std::vector<int64_t>> numbers(std::string text) {
    const auto answer = co_await cql.run(std::move(text));
    require_ok(answer ? Status{} : fail(answer.error()));
    co_return numbers_in(*answer);
  }
  Task<void> sleep(Duration time) { co_await Executor::current()->sleep_until(world.clock.now() + time); }

  SimWorld world;
  NodeDriver node;
  CqlClient cql;
  TaskGroup clients;
  size_t shards = 2;  // from its next start on
  bool up = false;
};

struct LoneSite {
  explicit LoneSite(uint64_t seed)
      : note(seed),
        scheduler(seed),
        rng(seed),
        network(scheduler, rng),
        site(seed, scheduler, network, "gateway"),
        dice(seed) {}

  const ReplayNote note;
  SimScheduler scheduler;
  SeededRngSource rng;
  SimNetwork network;
  Site site;
  Dice dice;
};

}  // namespace ringlet::sim
