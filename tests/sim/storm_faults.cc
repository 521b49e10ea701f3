// The kinds of faults in a storm. Each strikes one machine, which its caller holds, lasts for a time that is drawn, and is undone then.
#include <doctest/doctest.h>

#include "tests/sim/figures.h"
#include "tests/sim/site_scene.h"
#include "tests/sim/storm.h"

namespace ringlet::sim {
namespace {

struct Strike {
  Storm& storm;
  size_t machine;
  SimCluster& cluster = storm.cluster;
  SimWorld& world = cluster.world(machine);
  bool fired = true;

  // Mostly shorter than peers need to call a node down.
  Task<void> last() { return storm.sleep_up_to(roll(storm.dice, 4) == 0 ? seconds(5) : millis(700)); }
  Task<void> wake(size_t which) { return cluster.wake(which, roll(storm.dice, 8)); }
};

Task<void> cut_power(Strike& strike, size_t machines_max) {
  std::vector<size_t> others;
  for (const size_t member : strike.storm.members)
    if (others.size() + 1 < machines_max && strike.storm.held.insert(member).second) others.push_back(member);
  TaskGroup all;
  all.spawn(strike.cluster.crash(strike.machine));
  for (const size_t other : others) all.spawn(strike.cluster.crash(other));
  co_await all.join();
  co_await strike.last();
  all.spawn(strike.wake(strike.machine));
  for (const size_t other : others) all.spawn(strike.wake(other));
  co_await all.join();
  for (const size_t other : others) strike.storm.held.erase(other);
}

Task<void> stop_and_start(Strike& strike) {
  co_await strike.cluster.shut_down(strike.machine);
  co_await strike.last();
  co_await strike.wake(strike.machine);
}

Task<void> pause_process(Strike& strike) {
  const Duration time = millis(static_cast<int64_t>(roll(strike.storm.dice, 5000)));
  pause_machine(strike.cluster, strike.machine, time);
  co_await strike.storm.sleep(time);
}

Task<void> start_with_other_shards(Strike& strike) {
  strike.cluster.set_shards(strike.machine, 1 + roll(strike.storm.dice, strike.world.shards.size()));
  strike.fired = strike.world.shards.size() > 1;
  co_await cut_power(strike, 1);
}

Task<void> start_in_1970(Strike& strike) {
  SimClock& clock = strike.world.clock;
  co_await strike.cluster.crash(strike.machine);
  const int64_t lost_us = clock.system_wall().raw;
  clock.set_synchronized(false);
  clock.jump_wall(micros(-lost_us));
  co_await strike.wake(strike.machine);
  co_await strike.last();
  clock.jump_wall(micros(lost_us));
  clock.set_synchronized(true);
}

// Two clocks stay within the hour over which the order of writes is kept.
Task<void> leap(Strike& strike, int64_t direction) {
  const int64_t by_ms =
      direction * static_cast<int64_t>(roll(strike.storm.dice, 1'500'000) >> roll(strike.storm.dice, 16));
  strike.world.clock.jump_wall(millis(by_ms));
  co_await strike.last();
  strike.world.clock.jump_wall(millis(-by_ms));
}

// A node gets over a full or slow disk by itself; after an error somebody starts it again.
Task<void> fail_disk(Strike& strike, FaultKind kind, std::optional<DiskOp> op, bool for_good) {
  SimDisk& disk = strike.world.disk;
  const uint64_t before = disk.faults_fired();
  disk.plan({.kind = kind, .op = op, .nth = 1 + roll(strike.storm.dice, 3), .for_good = for_good});
  co_await strike.last();
  strike.fired = disk.faults_fired() > before;
  disk.clear_faults();
  if (strike.fired && (kind == FaultKind::crash || kind == FaultKind::io_error)) co_await cut_power(strike, 1);
}

enum Direction : uint8_t { kOut = 1, kIn = 2, kBoth = 3 };

Task<void> cut_cables(Strike& strike, std::vector<size_t> here, std::vector<size_t> there, Direction direction) {
  SimCluster& cluster = strike.cluster;
  strike.fired = false;
  for (const size_t one : here)
    for (const size_t other : there) {
      if (one == other) continue;
      strike.fired = true;
      if (direction & kOut) cluster.network.cut(cluster.world(one).net, cluster.world(other).net);
      if (direction & kIn) cluster.network.cut(cluster.world(other).net, cluster.world(one).net);
    }
  co_await strike.last();
  cluster.network.mend();
}

Task<void> split(Strike& strike) {
  std::vector<size_t> sides[2];
  for (const size_t member : strike.storm.members) sides[roll(strike.storm.dice, 2)].push_back(member);
  return cut_cables(strike, sides[0], sides[1], kBoth);
}

Task<void> hinder_messages(Strike& strike, unsigned SimNetwork::Weather::* percent) {
  strike.cluster.network.weather.*percent = 1 + static_cast<unsigned>(roll(strike.storm.dice, 30));
  co_await strike.last();
  strike.cluster.network.weather.*percent = 0;
}

struct Kind {
  const char* name;
  Task<void> (*happen)(Strike&);
};
using Weather = SimNetwork::Weather;

const Kind kKinds[] = {
    {"power cut", [](Strike& s) { return cut_power(s, 1); }},
    {"power cut of two", [](Strike& s) { return cut_power(s, 2); }},
    {"power cut of all", [](Strike& s) { return cut_power(s, SIZE_MAX); }},
    {"disk dies in a write", [](Strike& s) { return fail_disk(s, FaultKind::crash, DiskOp::write, false); }},
    {"disk dies in a sync", [](Strike& s) { return fail_disk(s, FaultKind::crash, DiskOp::sync, false); }},
    {"stop and start", stop_and_start},
    {"start with other shards", start_with_other_shards},
    {"start in 1970", start_in_1970},
    {"clock leaps ahead", [](Strike& s) { return leap(s, 1); }},
    {"clock leaps back", [](Strike& s) { return leap(s, -1); }},
    {"a disk operation fails", [](Strike& s) { return fail_disk(s, FaultKind::io_error, {}, false); }},
    {"a write fails", [](Strike& s) { return fail_disk(s, FaultKind::io_error, DiskOp::write, false); }},
    {"a sync fails", [](Strike& s) { return fail_disk(s, FaultKind::io_error, DiskOp::sync, false); }},
    {"all disk operations fail", [](Strike& s) { return fail_disk(s, FaultKind::io_error, {}, true); }},
    {"disk full", [](Strike& s) { return fail_disk(s, FaultKind::no_space, {}, true); }},
    {"disk stalls", [](Strike& s) { return fail_disk(s, FaultKind::stall, {}, true); }},
    {"cable cut one way", [](Strike& s) { return cut_cables(s, {s.machine}, {s.storm.any_member()}, kOut); }},
    {"cable cut", [](Strike& s) { return cut_cables(s, {s.machine}, {s.storm.any_member()}, kBoth); }},
    {"heard by nobody", [](Strike& s) { return cut_cables(s, {s.machine}, s.storm.members, kOut); }},
    {"hears nobody", [](Strike& s) { return cut_cables(s, {s.machine}, s.storm.members, kIn); }},
    {"cut off", [](Strike& s) { return cut_cables(s, {s.machine}, s.storm.members, kBoth); }},
    {"ring split", split},
    {"messages late", [](Strike& s) { return hinder_messages(s, &Weather::late_percent); }},
    {"messages lost", [](Strike& s) { return hinder_messages(s, &Weather::lost_percent); }},
    {"messages twice", [](Strike& s) { return hinder_messages(s, &Weather::twice_percent); }},
    {"process paused", pause_process},
};

}  // namespace

void Storm::wrong(const std::string& what) {
  if (what.empty()) return;
  tell("WRONG: " + what);
  cluster.network.timeline().print_once();
  FAIL_CHECK(what);
}

Task<void> make_faults(Storm& storm, uint64_t kinds) {
  while (!storm.ending) {
    co_await storm.sleep_up_to(millis(1500));
    const size_t number = roll(storm.dice, std::size(kKinds)), machine = storm.any_member();
    if ((kinds >> number & 1) == 0 || !storm.held.insert(machine).second) continue;
    const std::string name = kKinds[number].name;
    Strike strike{storm, machine};
    storm.tell("FAULT at " + strike.world.net.name() + ": " + name);
    co_await kKinds[number].happen(strike);
    storm.tell("OVER at " + strike.world.net.name() + ": " + name);
    storm.held.erase(machine);
    add_figure("fault: " + name, strike.fired);
    add_figure("faults fired in rings", strike.fired);
  }
}

}  // namespace ringlet::sim
