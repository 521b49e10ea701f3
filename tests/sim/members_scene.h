// The steps that stories of named and listed members share. A node that asks for a restart gets it while time passes.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>

#include "core/features/health/member_findings.h"
#include "core/membership/formation.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim {

inline constexpr const char* kInsertOne = "INSERT INTO k.t (k, v) VALUES (1, 1)";

// The machines as their operator sees them.
struct Members {
  SimCluster& cluster;

  Node& node(size_t m) const { return cluster.node(m).node(); }
  NodeOptions& options(size_t m) const { return cluster.node(m).options(); }
  std::string reason(size_t m) const { return node(m).membership().formation().reason(); }
  bool all_serve() const {
    for (size_t m = 0; m < cluster.size(); ++m)
      if (!cluster.serves(m)) return false;
    return true;
  }
  bool finds(size_t m, std::string_view code) const {
    return std::ranges::any_of(member_health().findings,
                               [&](const FeatureFinding& kind) { return kind.code == code && kind.find(node(m)); });
  }

  Task<void> restart(size_t m) const {
    co_await cluster.crash(m);
    co_await cluster.wake(m, 1);
  }
  Task<void> erase(size_t m, std::string address) const {
    if (cluster.is_up(m)) co_await cluster.crash(m);
    cluster.lose_disk(m);
    cluster.move(m, address);
    co_await cluster.wake(m, 0);
  }
  Task<bool> within(Duration time, std::function<bool()> holds) const {
    for (const Instant end = cluster.scheduler.now() + time; !holds() && cluster.scheduler.now() < end;) {
      co_await Executor::current()->sleep_until(std::min(end, cluster.scheduler.now() + millis(20)));
      for (size_t m = 0; m < cluster.size(); ++m)
        if (cluster.is_up(m) && cluster.wants_restart(m)) co_await restart(m);
    }
    co_return holds();
  }
  Task<void> pass(Duration time) const {
    std::ignore = co_await within(time, [] { return false; });
  }
  Task<bool> waits_with(size_t m, std::string words) const {
    co_await pass(seconds(15));
    CHECK_MESSAGE(reason(m).contains(words), reason(m));
    co_return !cluster.serves(m);
  }
  Task<bool> writes_within(size_t m, Duration time) const {
    for (const Instant end = cluster.scheduler.now() + time; cluster.scheduler.now() < end; co_await pass(millis(250)))
      if (co_await cluster.query(m, kInsertOne)) co_return true;
    co_return false;
  }
  Task<bool> has_row(size_t m) const {
    const auto rows = co_await cluster.query(m, "SELECT v FROM k.t WHERE k = 1", Consistency::one);
    co_return rows&& std::get<RowsResult>(rows->body).row_count == 1;
  }
  Task<bool> create_table(size_t m, size_t factor) const {
    const std::string keyspace =
        "CREATE KEYSPACE IF NOT EXISTS k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
        std::to_string(factor) + "}";
    if (!co_await cluster.query(m, keyspace)) co_return false;
    co_return (co_await cluster.query(m, "CREATE TABLE IF NOT EXISTS k.t (k int PRIMARY KEY, v int)")).has_value();
  }
  Task<void> power_on() const {
    for (size_t m = 0; m < cluster.size(); ++m) co_await cluster.power_on(m);
  }
  Task<void> fill(size_t factor) const {
    co_await settle(cluster, cluster.size());
    CHECK(co_await create_table(1, factor));
    CHECK(co_await cluster.query(1, kInsertOne, Consistency::all));
  }
  Task<void> form(size_t factor = 3) const {
    cluster.give_member_list();
    co_await power_on();
    co_await fill(factor);
  }
  Task<void> form_by_invitation() const {
    cluster.give_names();
    co_await cluster.found({});
    for (size_t m = 1; m < cluster.size(); ++m) co_await cluster.join(m);
    co_await fill(cluster.size());
  }
};

inline void run_members(uint64_t seed, size_t machines, const std::function<Task<void>(Members)>& story) {
  run_cluster(seed, {.machines = machines}, [&](SimCluster& cluster) { return story({cluster}); });
}

}  // namespace ringlet::sim
