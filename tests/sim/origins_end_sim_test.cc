// An origin that ends leaves no gap unmentioned: a source that gives up its session, and a site that is revoked or replaced.
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "core/features/origins/origin_watch.h"
#include "tests/sim/fleet_scene.h"
#include "tests/sim/sim_broker.h"

namespace ringlet::sim {
namespace {

struct EndScene {
  int64_t now() const { return scene.cluster.world(0).clock.wall().raw / 1000; }
  Task<void> wait(int64_t time) { return scene.sleep(seconds(time)); }

  // What each node says about the times: why a bill is refused, or else the warning of an answer. An empty `part` expects nothing.
  Task<void> expect(TimeSpan times, std::string part, bool needs_proof = false, int line = __builtin_LINE()) {
    for (size_t machine = 0; machine < scene.cluster.size(); ++machine) {
      std::string text;
      require_ok(co_await scene.cluster.ask(machine, [&](Node& node) -> Task<Status> {
        const OriginsRef origins = co_await node.service<OriginWatch>().refresh();
        if (const TableOrigins* const table = origins->of(node.catalog().schema()->table("k", "m")->id))
          text = needs_proof ? table->missing_proof(times, {}) : table->warning(times, {});
        co_return Status{};
      }));
      CHECK_MESSAGE((part.empty() ? text.empty() : text.contains(part)), "line " << line << ": " << text);
    }
  }
  Task<void> cut_power() {
    for (size_t i = 0; i < scene.cluster.size(); ++i) co_await scene.crash_hub_node(i);
    for (size_t i = 0; i < scene.cluster.size(); ++i) co_await scene.cluster.wake(i, 0);
  }

  Task<void> add_rule(std::string filter, std::string table) {
    const ingest::MqttRule rule{.filter = filter, .keyspace = "k", .table = table, .level = Consistency::quorum};
    REQUIRE(co_await scene.node().service<ingest::MqttIngest>().add_rule(rule, {}, {.identity = {kNodeItself}}));
  }
  Task<void> remove_rule(std::string filter) {
    require_ok(co_await scene.node().service<ingest::MqttIngest>().remove_rule(filter));
  }
  // Without a host, it removes the source.
  Task<void> set_source(std::string host, std::string client_id) {
    const EntryPlan plan = [&](const Schema&, const CatalogEntries& entries) {
      if (host.empty()) return ingest::plan_source_removal(entries, "plant");
      return ingest::plan_source(entries, "plant", {.broker = {host, 1883}, .client_id = client_id}, 1);
    };
    require_ok(co_await change_entry(scene.node().catalog(), "a source", plan));
  }
  Task<void> subscribe() {
    const std::string id = "id" + std::to_string(++sources);
    if (sources == 1) co_await add_rule("other/{id}", "other");
    for (const char* filter : {"d/{id}", "e/{id}"}) co_await add_rule(filter, "m");
    co_await set_source("broker", id);
    co_await wait(10);
    broker.publish("d/a", "1");
    co_await wait(35);
  }
  Task<void> give_up(std::string_view way) {
    if (way == "removal") co_await set_source("", "");
    if (way == "client ID") co_await set_source("broker", "other" + std::to_string(sources));
    if (way == "address") co_await set_source("elsewhere", "id" + std::to_string(sources));
    if (way.ends_with("rule")) co_await remove_rule("d/{id}");
    if (way == "last rule") co_await remove_rule("e/{id}");
  }
  Task<void> dismiss() {
    require_ok(co_await remove_reminders(scene.node().catalog(), ingest::kSessionLost));
    co_await wait(5);
    co_await expect({}, "");
  }

  Task<FleetBox*> join(std::string name, uint64_t every_seconds, bool replaces = false) {
    FleetBox& box = scene.new_box(name + std::to_string(scene.boxes.size()));
    box.every_seconds = every_seconds;
    co_await box.start();
    co_await box.cql.make({"CREATE TABLE k.m (id text, time timestamp, value double, PRIMARY KEY (id, time))"});
    const fleet::JoinRequest request{co_await scene.invite(name, replaces), every_seconds, 900};
    require_ok(co_await on_node(box.node.node(), box.client().join_hub(request)));
    co_await write(box);
    co_return &box;
  }
  Task<void> write(FleetBox& box) {
    MUST(co_await box.run("INSERT INTO k.m (id, time, value) VALUES ('a', " + std::to_string(now()) + ", 1)"));
  }

  FleetScene& scene;
  SimBroker& broker;
  int sources = 0;
};

void run_ends(uint32_t machines, Task<void> (*story)(EndScene&)) {
  for (const uint64_t seed : seeds(1)) {
    SimBroker broker(seed);
    run_cluster(seed, {.machines = machines, .factor = machines, .steps_max = UINT64_MAX},
                [&](SimCluster& cluster) -> Task<void> {
                  FleetScene scene{cluster, SeededRng(seed)};
                  EndScene ends{scene, broker};
                  broker.serve(cluster);
                  co_await scene.start();
                  co_await story(ends);
                  co_await scene.stop();
                  co_await cluster.stop();
                });
  }
}

constexpr std::string_view kWaysToGiveUp[] = {"removal", "client ID", "address", "rule", "last rule"};

Task<void> end_of_healthy_source(EndScene& s) {
  for (const std::string_view way : kWaysToGiveUp) {
    co_await s.subscribe();
    co_await s.give_up(way);
    for (int step = 0; step < 25; ++step, co_await s.wait(1)) {
      s.broker.publish("other/a", "1");
      co_await s.expect({}, "");
    }
    CHECK_MESSAGE(s.scene.node().service<ingest::MqttSources>().lost_sessions().empty(), way);
    if (way == "removal") CHECK_FALSE(s.broker.connected_machine());
  }
}

Task<void> end_of_hanging_source(EndScene& s) {
  for (const std::string_view way : kWaysToGiveUp) {
    INFO(way);
    const int64_t delivered = s.now();
    co_await s.subscribe();
    s.broker.hang_connections();
    const int64_t queued = s.now();
    s.broker.publish("d/a", "1");
    co_await s.wait(1);
    co_await s.give_up(way);
    for (int step = 0; step < 25; ++step, co_await s.wait(1)) co_await s.expect({queued, queued}, "plant", true);
    co_await s.cut_power();
    co_await s.wait(20);
    co_await s.expect({queued, queued}, "plant has lost rows");
    co_await s.expect({0, delivered}, "");
    co_await s.dismiss();
  }
}

Task<void> end_before_last_ping(EndScene& s) {
  co_await s.subscribe();
  s.broker.hang_connections();
  const int64_t queued = s.now();
  co_await s.wait(1);
  co_await s.give_up("removal");
  co_await s.wait(1);
  co_await s.cut_power();
  co_await s.wait(20);
  co_await s.expect({queued, queued}, "plant has lost rows");
  co_await s.dismiss();
}

Task<void> end_without_successor(EndScene& s) {
  for (const bool connects : {true, false}) {
    co_await s.subscribe();
    s.broker.unreachable_from = {0};
    co_await s.give_up("client ID");
    co_await s.wait(30);
    const int64_t published = s.now();
    co_await s.wait(30);
    if (!connects) co_await s.give_up("removal");
    s.broker.unreachable_from.clear();
    co_await s.wait(10);
    co_await s.expect({published, published}, "plant has lost rows");
    co_await s.dismiss();
  }
}

Task<void> end_of_site(EndScene& s) {
  for (const std::string name : {"rounds", "cut", "replaced"}) {
    INFO(name);
    const int64_t joined = s.now();
    co_await s.wait(2);
    FleetBox& box = *co_await s.join(name, name == "cut" ? 0 : 600);
    co_await s.wait(name == "cut" ? 20 : 620);
    box.is_cut_off = name != "rounds";
    const int64_t written = s.now();
    co_await s.write(box);
    co_await s.wait(name == "cut" ? 90 : 5);
    if (name == "replaced")
      co_await s.join(name, 0, true);
    else
      require_ok(co_await s.scene.hub().revoke(name));
    co_await s.expect({written, written}, "site " + name + " has lost rows", true);
    co_await s.cut_power();
    co_await s.wait(10);
    co_await s.expect({written, written}, "site " + name + " has lost rows");
    co_await s.expect({0, joined}, "");
    co_await s.expect({s.now(), INT64_MAX}, "");
    require_ok(co_await s.scene.hub().note_losses(name));
    co_await s.wait(1);
    co_await s.expect({}, "");
    box.is_cut_off = true;
  }
}

Task<void> end_of_healthy_site(EndScene& s) {
  FleetBox& steady = *co_await s.join("steady", 0);
  for (int i = 0; i < 20; ++i, co_await s.wait(3)) co_await s.write(steady);
  const int64_t revoked = s.now();
  require_ok(co_await s.scene.hub().revoke("steady"));
  co_await s.wait(1);
  co_await s.expect({0, revoked - 20'000}, "", true);
  co_await s.expect({0, revoked}, "ringlet site noted steady", true);
  require_ok(co_await s.scene.hub().note_losses("steady"));

  FleetBox& returner = *co_await s.join("returner", 600);
  co_await s.wait(30);
  require_ok(co_await s.scene.hub().revoke("returner"));
  require_ok(co_await returner.join(co_await s.scene.invite("returner")));
  co_await s.wait(30);
  co_await s.expect({}, "");
}

}  // namespace

TEST_SUITE("origins") {
  TEST_CASE("sim: a healthy source that gives up its session or a rule causes no warning") {
    for (const uint32_t machines : {1, 3}) run_ends(machines, end_of_healthy_source);
  }
  TEST_CASE("sim: a source that gives up its session or a rule while its link hangs has lost the queue") {
    for (const uint32_t machines : {1, 3}) run_ends(machines, end_of_hanging_source);
  }
  TEST_CASE("sim: a power cut before the answer to a source's last ping leaves a loss") {
    for (const uint32_t machines : {1, 3}) run_ends(machines, end_before_last_ping);
  }
  TEST_CASE("sim: the time between two sessions of a source is a loss") { run_ends(1, end_without_successor); }
  TEST_CASE("sim: the time that a revoked or replaced site has not confirmed is a loss until it is noted") {
    run_ends(1, end_of_site);
  }
  TEST_CASE("sim: a revoked site has lost only its last seconds if it was up to date, and nothing if it joins again") {
    run_ends(1, end_of_healthy_site);
  }
}

}  // namespace ringlet::sim
