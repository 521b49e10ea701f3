// FleetScene: a cluster as the hub, and boxes that dial it. As with TLS, a box reaches only a node whose CA it trusts.
#pragma once

#include <doctest/doctest.h>

#include "core/catalog/catalog_retry.h"
#include "core/features/fleet/sites/hub.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/uplink/uplinks.h"
#include "core/membership/ring_keys.h"
#include "core/node/own_tables.h"
#include "tests/sim/backup_store_scene.h"
#include "tests/sim/hub_link.h"
#include "tests/sim/site.h"

namespace ringlet::sim {

// Runs `work` on the node's first shard.
template <class T>
Task<T> on_node(Node& node, Task<T> work) {
  Executor& caller = *Executor::current();
  co_await node.env().shards.front()->hop();
  T result = co_await std::move(work);
  co_await caller.hop();
  co_return result;
}

struct FleetBox : Site {
  using Site::Site;
  fleet::HubClient& client() { return node.node().service<fleet::HubClient>(); }
  Task<Status> join(std::string token, bool keeps_trying = false) {
    return on_node(node.node(), client().join_hub({std::move(token), every_seconds, report_seconds, keeps_trying}));
  }
  Task<Status> report() { return on_node(node.node(), client().report_now()); }
  Task<void> write() {
    const int64_t row = ++written;
    if (co_await run("INSERT INTO k.t (k, c, v) VALUES (1, " + std::to_string(row) + ", 1)")) acknowledged.insert(row);
  }

  std::string name;
  uint64_t every_seconds = 0, report_seconds = 10;
  bool is_cut_off = false;
  std::function<void()> on_traffic = [] {};  // before and after each request
  int64_t written = 0;
  std::set<int64_t> acknowledged;
};

// On the first machine's first shard.
struct FleetScene {
  SimCluster& cluster;
  SeededRng dice;
  SimDisk backups{cluster.scheduler, cluster.rng, {}};
  std::vector<std::unique_ptr<FleetBox>> boxes{};
  std::array<TaskGroup, 3> clients{};

  Node& node() { return cluster.node(0).node(); }
  fleet::Hub& hub() { return node().service<fleet::Hub>(); }
  Task<void> sleep(Duration time) { return backup_store::let_pass(cluster.world(0).clock, time); }

  Task<void> start() {
    co_await backup_store::found_backed_up_ring(cluster, backups, {});
    require_ok(co_await propose_with_retry(node().catalog(), [](const Schema& schema) {
      return CatalogCommand{schema.version, {PutRole{{RoleId{1}, "admin", true, true, {}, {}, {}}}}};
    }));
  }
  Task<void> stop() {
    for (const auto& box : boxes)
      if (box->node.running()) co_await box->stop();
  }
  Task<void> crash_hub_node(size_t machine) {
    cluster.world(machine).net.lose_power();
    cluster.world(machine).disk.crash();
    co_await clients.at(machine).join();
    co_await cluster.crash(machine);
  }

  FleetBox& new_box(std::string name) {
    const size_t machine = boxes.size() % cluster.size();
    FleetBox& box =
        *boxes.emplace_back(std::make_unique<FleetBox>(dice.next(), cluster.scheduler, cluster.network, name));
    box.name = std::move(name);
    box.shards = 1;
    box.node.enable_services().dial_uplink = [this, &box, machine](const UplinkSettings& settings, ShardId shard) {
      const auto reach = [this, &box, machine, trusted = settings.authority]() -> Node* {
        box.on_traffic();
        if (box.is_cut_off || box.world.disk.crashed() || !cluster.is_up(machine) ||
            cluster.world(machine).disk.crashed())
          return nullptr;
        Node& there = cluster.node(machine).node();
        return trusted.contains(there.membership().keys().held().current.certificate) ? &there : nullptr;
      };
      return hub_dialer({reach, clients.at(machine)})(settings, shard);
    };
    return box;
  }
  static Task<void> start_with_a_row(FleetBox& box) {
    co_await box.start();
    co_await box.cql.make({"CREATE TABLE k.t (k int, c int, v int, PRIMARY KEY (k, c))"});
    co_await box.write();
  }
  Task<std::string> invite(std::string site, bool replaces = false) {
    const auto token = co_await hub().invite({{std::move(site), "", {{"hub"}}, {"k"}, {}}, 1, replaces});
    require_ok(token ? Status{} : fail(token.error()));
    co_return *token;
  }
  Task<std::string> states() {
    std::string text;
    const auto lines = (co_await hub().list()).value();
    for (const fleet::SiteLine* line : fleet::worst_first(lines))
      text += line->role->name + " " + name_of(line->state) + ";";
    co_return text;
  }
  Task<std::vector<std::string>> subjects_of(std::string code) {
    (void)co_await hub().list();
    const Verdict verdict = (co_await node().service<HealthMonitor>().look()).value();
    const auto found = std::ranges::find(verdict.findings, code, &Finding::code);
    co_return found == verdict.findings.end() ? std::vector<std::string>() : found->subjects;
  }
  // The box's acknowledged rows that the hub lacks, once they are no more than `expected`, or after three minutes.
  Task<size_t> missing_rows(const FleetBox& box, size_t expected = 0) {
    for (int second = 0;; ++second) {
      std::set<int64_t> missing = box.acknowledged;
      if (const auto cells = co_await run_as_node(node(), "SELECT c FROM k.t WHERE site = ? AND k = 1", {box.name}))
        for (const Bytes& cell : *cells) missing.erase(load_big<int32_t>(cell.data()));
      if (missing.size() <= expected || second == 180) co_return missing.size();
      co_await sleep(seconds(1));
    }
  }
};

inline void run_fleet(uint64_t seed, size_t hub_nodes, Task<void> (*scenario)(FleetScene&)) {
  const ClusterOptions options{
      .machines = hub_nodes, .factor = static_cast<uint32_t>(hub_nodes), .steps_max = UINT64_MAX};
  run_cluster(seed, options, [=](SimCluster& cluster) -> Task<void> {
    FleetScene scene{cluster, SeededRng(seed)};
    co_await scene.start();
    co_await scenario(scene);
    co_await scene.stop();
    co_await cluster.stop();
  });
}

}  // namespace ringlet::sim
