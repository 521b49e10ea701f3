// Elections among three voters, one of which is behind a link with a round trip of 300 ms. Time is simulated.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>

#include "core/base/ring_limits.h"
#include "tests/unit/catalog/raft/raft_ring.h"

namespace ringlet::raft {
namespace {

constexpr int kDistant = 2, kOneWayMillis = 150, kStepMillis = 10;

// The milliseconds from the crash of the leader, a near node, until another node leads.
int election_millis(uint64_t seed) {
  RaftRing ring(seed);
  SeededRng rng(seed);
  std::array<int, 3> phases{};
  for (int node = 0; int& phase : phases) {
    ring.add(node++, {node_of(0), node_of(1), node_of(kDistant)});
    phase = kStepMillis * static_cast<int>(rng.below(kRaftTickMillis / kStepMillis));
  }
  ring.run(10 * kElectionTicks);
  if (ring.leader() != node_of(0)) ring.step(ring.leader().value(), HandOver{node_of(0)});
  ring.run(kElectionTicks);

  std::multimap<int, Flight> arrivals;
  int now = -1000;
  for (; now < 20'000 && (now <= 0 || !ring.leader()); now += kStepMillis) {
    if (now == 0) ring.crash(0);
    for (int node = 0; const int phase : phases) {
      if ((now + phase) % kRaftTickMillis == 0 && ring.member(node).raft) ring.step(node, Tick{});
      ++node;
    }
    while (!arrivals.empty() && arrivals.begin()->first <= now)
      ring.deliver(arrivals.extract(arrivals.begin()).mapped());
    for (const Flight& flight : std::exchange(ring.flights(), {}))
      arrivals.emplace(now + (flight.from == node_of(kDistant) || flight.to == node_of(kDistant) ? kOneWayMillis : 0),
                       flight);
  }
  return now;
}

}  // namespace

TEST_CASE("raft: an election over a slow link ends within three seconds") {
  std::array<int, 500> times{};
  for (uint64_t seed = 1; int& time : times) time = election_millis(seed++);
  CHECK_GT(std::ranges::min(times), 1000);
  CHECK_LE(std::ranges::max(times), 3000);
}

}  // namespace ringlet::raft
