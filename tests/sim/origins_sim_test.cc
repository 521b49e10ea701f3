// Answers are complete or say why they may not be: at a hub, at a hub above a hub, behind a broker's queue, and in a roll-up.
#include "core/features/influxql/run.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "core/features/origins/origin_watch.h"
#include "core/features/rollup/rollups.h"
#include "tests/sim/fleet_scene.h"
#include "tests/sim/sim_broker.h"

namespace ringlet::sim {
namespace {

struct OriginScene {
  static constexpr const char* kTable =
      "CREATE TABLE k.m (id text, time timestamp, value double, PRIMARY KEY (id, time))";

  int64_t now() const { return scene.cluster.world(0).clock.wall().raw / 1000; }
  Task<void> wait(int64_t time) { return scene.sleep(seconds(time)); }
  Task<FleetBox*> start_box(std::string name, uint64_t every_seconds = 0) {
    FleetBox& box = scene.new_box(std::move(name));
    box.every_seconds = every_seconds;
    broker.serve(box.node, box.world, 9);
    co_await box.start();
    co_await box.cql.make({kTable});
    co_return &box;
  }
  Task<FleetBox*> add_site(std::string name, uint64_t every_seconds = 0, uint64_t report_seconds = 10) {
    FleetBox* const box = co_await start_box(name, every_seconds);
    const fleet::JoinRequest request{co_await scene.invite(name), every_seconds, report_seconds};
    require_ok(co_await on_node(box->node.node(), box->client().join_hub(request)));
    co_return box;
  }
  Task<void> write(FleetBox& box, int64_t age_ms = 0) {
    MUST(co_await box.run("INSERT INTO k.m (id, time, value) VALUES ('a', " + std::to_string(now() - age_ms) + ", 1)"));
    ++rows;
    co_await scene.sleep(millis(2));
  }
  static Task<Status> subscribe(Node& node) {
    CO_TRY_STATUS(co_await node.service<ingest::MqttIngest>().add_rule(
        {.filter = "d/{id}", .keyspace = "k", .table = "m", .level = Consistency::quorum}, {},
        {.identity = {kNodeItself}}));
    const EntryPlan plan = [](const Schema&, const CatalogEntries& entries) {
      return ingest::plan_source(entries, "plant", {{"broker", 1883}}, 1);
    };
    co_return co_await change_entry(node.catalog(), "a source", plan);
  }
  void publish(int64_t count) {
    for (; count > 0; --count, ++rows)
      broker.publish("d/" + std::to_string(count), R"({"value": 1, "time": )" + std::to_string(now()) + "}");
  }
  void cut_broker() {
    broker.unreachable_from = {0, 1, 2, 9};
    broker.cut_connections();
  }

  // The first number of the answer, and its warnings about origins.
  Task<std::pair<int64_t, std::string>> ask(std::string select, size_t machine = 0) {
    Result<QueryResult> answer;
    select += " ALLOW FILTERING";
    const auto query = [&](Node& node) -> Task<Status> {
      const ShardId last{static_cast<uint16_t>(node.shards().count() - 1)};
      ClientState client{.identity = {kNodeItself}};
      const QueryOptions options{.consistency = Consistency::quorum};
      const RequestContext context{node.env().clock};
      co_await node.shards()[last].executor.hop();
      answer = co_await node.processor(last).query(select, options, client, context);
      co_await node.env().shards.front()->hop();
      co_return Status{};
    };
    require_ok(co_await scene.cluster.ask(machine, query));
    require_ok(answer ? Status{} : fail(answer.error()));
    std::string warnings;
    for (const std::string& warning : answer->warnings)
      if (warning.contains("may be incomplete")) warnings += warning;
    const std::vector<int64_t> numbers = numbers_in(*answer);
    co_return std::pair(numbers.empty() ? 0 : numbers.front(), warnings);
  }
  // On every node of the hub. An empty `part` expects no warning.
  Task<void> expect(std::string where, std::string part, int line = __builtin_LINE()) {
    for (size_t machine = 0; machine < scene.cluster.size(); ++machine) {
      const std::string warning = (co_await ask("SELECT count(*) FROM k.m" + where, machine)).second;
      CHECK_MESSAGE((part.empty() ? warning.empty() : warning.contains(part)), "line " << line << ": " << warning);
    }
  }
  // Until the answer is complete and has no warning, it must have one.
  Task<void> expect_recovery(std::string select = "SELECT count(*) FROM k.m", int line = __builtin_LINE()) {
    for (int step = 0; step < 1000; ++step, co_await scene.sleep(millis(step < 100 ? 50 : 250))) {
      const auto [count, warning] = co_await ask(select, static_cast<size_t>(step) % scene.cluster.size());
      if (!warning.empty()) continue;
      CHECK_MESSAGE(count == rows, "line " << line);
      co_await wait(5);
      co_return;
    }
    FAIL("the warning stays, line " << line);
  }
  Task<void> crash_hub(const std::vector<DiskState>& copies = {}) {
    for (size_t i = 0; i < scene.cluster.size(); ++i) co_await scene.crash_hub_node(i);
    for (size_t i = 0; i < scene.cluster.size(); ++i) {
      if (!copies.empty()) scene.cluster.world(i).disk.restart(copies[i]);
      co_await scene.cluster.wake(i, 0);
    }
  }
  Task<void> change_source(std::string client_id, bool is_paused) {
    const EntryPlan plan = [&](const Schema&, const CatalogEntries& entries) {
      return ingest::plan_source(entries, "plant", {.broker = {"broker", 1883}, .client_id = client_id}, now(),
                                 is_paused);
    };
    require_ok(co_await change_entry(scene.node().catalog(), "a source", plan));
  }
  Task<void> remove_source() {
    const EntryPlan plan = [](const Schema&, const CatalogEntries& entries) {
      return ingest::plan_source_removal(entries, "plant");
    };
    require_ok(co_await change_entry(scene.node().catalog(), "a source", plan));
  }
  Task<std::string> missing_proof(int64_t until_ms, std::string name = "m") {
    const OriginsRef origins = co_await scene.node().service<OriginWatch>().refresh();
    const TableOrigins* const of_table = origins->of(scene.node().catalog().schema()->table("k", name)->id);
    co_return of_table != nullptr ? of_table->missing_proof({0, until_ms}, {}) : "";
  }
  Task<std::string> influxql_warnings(std::string text) {
    struct Sink final : influxql::ResultSink {
      Task<Status> write(const influxql::SeriesHead&, bool, std::span<const influxql::Value>) override {
        co_return Status{};
      }
    } sink;
    std::string warnings;
    const auto statements = influxql::parse(text, "").value();
    const influxql::RunOptions options{.who = {kNodeItself}, .database = "k", .warnings = &warnings};
    const RequestContext context{scene.node().env().clock};
    require_ok(co_await influxql::run(scene.node(), statements.front(), options, sink, context));
    co_return warnings;
  }
  TableRef table() { return scene.node().catalog().schema()->table("k", "m"); }
  static std::string before(int64_t ms) { return " WHERE time < " + std::to_string(ms); }

  FleetScene& scene;
  SimBroker& broker;
  int64_t rows = 0;
};

void run_origins(uint32_t machines, Task<void> (*story)(OriginScene&)) {
  for (const uint64_t seed : seeds(1)) {
    SimBroker broker(seed);
    run_cluster(seed, {.machines = machines, .factor = machines, .steps_max = UINT64_MAX},
                [&](SimCluster& cluster) -> Task<void> {
                  FleetScene scene{cluster, SeededRng(seed)};
                  OriginScene origins{scene, broker};
                  broker.serve(cluster);
                  co_await scene.start();
                  co_await story(origins);
                  co_await scene.stop();
                  co_await cluster.stop();
                });
  }
}

Task<void> healthy_origins(OriginScene& s) {
  FleetBox& busy = *co_await s.add_site("busy", 0, 900);
  FleetBox& rounds = *co_await s.add_site("rounds", 600, 900);
  FleetBox& idle = *co_await s.add_site("idle", 0, 900);
  co_await s.write(idle);
  co_await s.wait(5);
  const int64_t month_end = s.now() + 120'000;
  CHECK((co_await s.missing_proof(month_end)).contains("idle"));
  for (int step = 0; step < 130; ++step) {
    if (step % 50 < 30) co_await s.write(busy);
    co_await s.write(rounds);
    co_await s.wait(20);
    co_await s.expect("", "");
  }
  CHECK_EQ(co_await s.missing_proof(month_end), "");
  co_await s.write(busy);
  co_await s.wait(12);
  co_await s.write(busy);
  co_await s.wait(12);
  busy.is_cut_off = true;
  co_await s.wait(100);
  co_await s.expect("", "the site busy is overdue");
}

Task<void> origin_cut_off(OriginScene& s) {
  FleetBox& north = *co_await s.add_site("north");
  co_await s.write(*co_await s.add_site("south"));
  co_await s.write(north);
  const int64_t delivered = s.now();
  co_await s.wait(20);
  north.is_cut_off = true;
  co_await s.write(north);
  co_await s.wait(45);
  co_await s.expect("", "the site north is overdue");
  co_await s.expect(" WHERE site = 'north' AND id = 'a'", "north");
  co_await s.expect(" WHERE site = 'south'", "");
  co_await s.expect(s.before(delivered), "");
  CHECK_EQ((co_await s.ask("SELECT DISTINCT site, id FROM k.m")).second, "");
  CHECK((co_await s.influxql_warnings("SELECT count(value) FROM m")).contains("north"));
  CHECK_EQ(co_await s.influxql_warnings("SELECT count(value) FROM m WHERE site =~ /^s/"), "");
  CHECK_EQ(co_await s.influxql_warnings("SELECT value FROM m WHERE time < " + std::to_string(delivered) + "ms"), "");
  co_await s.scene.crash_hub_node(0);
  co_await s.scene.cluster.wake(0, 1);
  co_await s.wait(15);
  co_await s.expect(" WHERE site = 'north'", "north");
  north.is_cut_off = false;
  co_await s.wait(100);
  co_await s.expect_recovery();
}

Task<void> origin_paused(OriginScene& s) {
  constexpr int64_t kDay = 86'400'000;
  FleetBox& north = *co_await s.add_site("north", 0, 900);
  Uplinks& uplinks = north.node.node().service<Uplinks>();
  co_await s.write(north, 30 * kDay);
  co_await s.wait(15);
  require_ok(co_await on_node(north.node.node(), uplinks.pause(fleet::kHubUplink, true)));
  co_await s.write(north, 10 * kDay);
  require_ok(co_await north.report());
  co_await s.wait(1);
  co_await s.expect(s.before(s.now() - (5 * kDay)), "the site north is lagging");
  co_await s.expect(s.before(s.now() - (15 * kDay)), "");
  co_await north.cql.must("CREATE TABLE k.other (k int PRIMARY KEY)");
  const Uplinks::Edit omit = [](UplinkSettings& settings) {
    settings.tables = {{"k", "other", {"k", "other", {}}}};
    settings.paused = false;
    return Status{};
  };
  require_ok(co_await on_node(north.node.node(), uplinks.change(fleet::kHubUplink, omit)));
  co_await s.wait(30);
  co_await s.expect(s.before(s.now() - (5 * kDay)), "the site north has lost rows");
  co_await s.expect(s.before(s.now() - (15 * kDay)), "");
  require_ok(co_await on_node(north.node.node(), uplinks.forget_losses(fleet::kHubUplink)));
  co_await s.wait(30);
  co_await s.expect("", "");
}

Task<void> origin_broker(OriginScene& s) {
  require_ok(co_await OriginScene::subscribe(s.scene.node()));
  co_await s.wait(8);
  s.publish(3);
  const int64_t published = s.now();
  co_await s.wait(35);
  co_await s.expect("", "");
  s.cut_broker();
  co_await s.wait(10);
  const int64_t queued = s.now();
  s.broker.window = 2;
  s.publish(400);
  co_await s.expect("", "the MQTT source plant is lagging");
  co_await s.expect(s.before(published), "");
  co_await s.wait(45);
  auto& watch = s.scene.node().service<OriginWatch>();
  CHECK_EQ(watch.current()->of(s.table()->id)->completeness().overdue, "the MQTT source plant");
  s.broker.unreachable_from.clear();
  co_await s.expect_recovery();
  const int64_t written = (co_await s.ask("SELECT writetime(value) FROM k.m WHERE id = '400'")).first / 1000;
  CHECK(watch.broker_backlogs(*s.table()).back().contains(written));
  CHECK(watch.broker_backlogs(*s.table()).back().contains(queued));

  s.broker.forget_sessions();
  co_await s.wait(10);
  co_await s.scene.cluster.crash(0);
  co_await s.scene.cluster.wake(0, 1);
  co_await s.wait(20);
  co_await s.expect("", "the MQTT source plant has lost rows");
  co_await s.expect(s.before(queued + 1000), "");
  require_ok(co_await remove_reminders(s.scene.node().catalog(), ingest::kSessionLost));
  co_await s.wait(5);
  co_await s.expect("", "");
}

// The cluster is the top hub, `region` is its site, and `leaf` and `idle` are sites of `region`. The broker is at `leaf`.
Task<void> origin_hubs(OriginScene& s) {
  FleetBox& region = s.scene.new_box("region");
  co_await region.start();
  Node& middle = region.node.node();
  require_ok(co_await on_node(middle, propose_with_retry(middle.catalog(), [](const Schema& schema) {
                                return CatalogCommand{schema.version,
                                                      {PutRole{{RoleId{1}, "admin", true, true, {}, {}, {}}}}};
                              })));
  require_ok(co_await region.join(co_await s.scene.invite("region")));
  std::vector<FleetBox*> boxes;
  for (const char* name : {"leaf", "idle"}) {
    FleetBox& box = *boxes.emplace_back(&s.scene.new_box(name));
    box.node.enable_services().dial_uplink = hub_dialer(
        {[&box, &region]() { return box.is_cut_off || !region.up ? nullptr : &region.node.node(); }, region.clients});
    s.broker.serve(box.node, box.world, 9);
    co_await box.start();
    co_await box.cql.make({OriginScene::kTable});
    const auto token =
        co_await on_node(middle, middle.service<fleet::Hub>().invite({{name, "", {{"region"}}, {"k"}, {}}, 1}));
    const fleet::JoinRequest request{token.value(), 0, boxes.size() == 1 ? 10U : 900U};
    require_ok(co_await on_node(box.node.node(), box.client().join_hub(request)));
    co_await s.write(box);
  }
  FleetBox& leaf = *boxes.front();
  require_ok(co_await on_node(leaf.node.node(), OriginScene::subscribe(leaf.node.node())));
  auto& watch = s.scene.node().service<OriginWatch>();
  const auto live_ms = [&] { return watch.current()->of(s.table()->id)->completeness().through_ms; };
  co_await s.wait(15);
  co_await s.write(leaf);
  co_await s.wait(12);
  leaf.is_cut_off = true;
  const int64_t held = s.now();
  co_await s.write(leaf);
  require_ok(co_await region.report());
  co_await s.wait(3);
  require_ok(co_await region.report());
  co_await s.wait(1);
  CHECK_LE(live_ms(), held);  // for a rule that is added now
  leaf.is_cut_off = false;
  watch.set_waits({{"k", 15'000, 1000}});
  co_await s.wait(60);
  s.publish(1);
  const int64_t opened = s.now();
  co_await s.wait(40);
  co_await s.expect("", "");
  CHECK_GE(live_ms(), opened + 15'000);  // a rule with --for 15s need not wait for the idle site's report

  s.cut_broker();
  co_await s.wait(1);
  const int64_t queued = s.now();
  s.publish(100);
  co_await s.wait(30);
  co_await s.expect("", "the MQTT source plant of the site region/leaf is");
  co_await s.expect(" WHERE \"site::tag\" = 'idle'", "");
  co_await s.expect(s.before(opened), "");
  CHECK_LT(live_ms(), queued);
  s.broker.unreachable_from.clear();
  co_await s.expect_recovery();

  co_await s.write(leaf);
  co_await s.wait(3);
  leaf.is_cut_off = true;
  const int64_t cut = s.now();
  co_await s.write(leaf);
  co_await s.wait(25);
  CHECK_LE(live_ms(), cut);
  co_await s.wait(30);
  co_await s.expect("", "the site region/leaf is overdue");
  leaf.is_cut_off = false;
  co_await s.expect_recovery();
  s.broker.forget_sessions();
  co_await s.wait(30);
  co_await s.expect("", "the MQTT source plant of the site region/leaf has lost rows");
  for (FleetBox* box : boxes) box->is_cut_off = true;
}

Task<void> origin_rollup(OriginScene& s) {
  FleetBox& north = *co_await s.add_site("north");
  co_await s.write(north);
  co_await s.wait(5);
  const RollupWish wish{"k", "m", 60, {"sum"}};
  require_ok(co_await s.scene.node().service<Rollups>().add(wish));
  co_await s.wait(130);
  const std::string samples = "SELECT sum(samples) FROM k." + wish.target();
  CHECK(co_await s.ask(samples) == std::pair<int64_t, std::string>(1, ""));
  north.is_cut_off = true;
  for (int i = 0; i < 4; ++i) co_await s.write(north);
  co_await s.wait(130);
  CHECK((co_await s.ask(samples)).second.contains("the site north is overdue"));
  north.is_cut_off = false;
  co_await s.expect_recovery(samples);
}

// The site reports every 15 minutes, and keeps sending.
Task<void> origin_older_hub(OriginScene& s) {
  FleetBox& north = *co_await s.add_site("north", 0, 900);
  co_await s.write(north);
  co_await s.wait(60);
  for (const bool is_copy : {false, true}) {
    std::vector<DiskState> copies;
    for (size_t i = 0; is_copy && i < s.scene.cluster.size(); ++i)
      copies.push_back(survivor_of(s.scene.cluster.world(i).disk.state(), 1, {}));
    co_await s.write(north);
    const int64_t end = s.now(), billed = s.rows;
    co_await s.wait(15);
    co_await s.crash_hub(copies);
    co_await s.wait(s.scene.cluster.size() > 1 ? 10 : 1);
    bool is_proven = false;
    for (int second = 0; second < 75; ++second) {
      if (second % 2 == 0) co_await s.write(north);
      co_await s.wait(1);
      if (!is_copy) co_await s.expect("", "");
      is_proven = (co_await s.missing_proof(end)).empty();
      if (is_proven) REQUIRE_EQ((co_await s.ask("SELECT count(*) FROM k.m" + s.before(end))).first, billed);
    }
    CHECK(is_proven);
    co_await s.expect("", "");
  }
}

Task<void> origin_overdue_at_start(OriginScene& s) {
  FleetBox &dead = *co_await s.add_site("dead", 0, 900), &idle = *co_await s.add_site("idle", 0, 900);
  co_await s.wait(60);
  for (const bool was_overdue : {true, false}) {
    dead.is_cut_off = false;
    for (int i = 0; i < 20; ++i, co_await s.wait(6))
      for (FleetBox* box : {&dead, &idle}) co_await s.write(*box);
    dead.is_cut_off = true;
    if (was_overdue) co_await s.wait(100);
    co_await s.crash_hub();
    if (!was_overdue) co_await s.wait(170);
    co_await s.expect(" WHERE site = 'dead'", "the site dead is overdue");
    co_await s.wait(200);
    co_await s.expect(" WHERE site = 'idle'", "");
  }
}

Task<void> origin_power_cut(OriginScene& s) {
  FleetBox& north = *co_await s.add_site("north", 0, 900);
  for (int i = 0; i < 40; ++i, co_await s.wait(3)) co_await s.write(north);
  co_await north.lose_power(0);
  for (int step = 0; step < 60; ++step, co_await s.scene.sleep(millis(250))) co_await s.expect("", "");
}

Task<void> origin_abandoned_queue(OriginScene& s) {
  require_ok(co_await OriginScene::subscribe(s.scene.node()));
  co_await s.wait(10);
  co_await s.change_source("healthy", false);
  co_await s.wait(10);
  co_await s.expect("", "");
  for (const std::string_view way : {"client ID", "removal", "removal and return"}) {
    const int64_t delivered = s.now();
    co_await s.wait(35);
    if (way == "client ID") {
      co_await s.change_source("healthy", true);
      co_await s.wait(2);
      co_await s.change_source("other", true);
    } else {
      s.cut_broker();
      co_await s.wait(3);
      co_await s.remove_source();
    }
    co_await s.wait(5);
    const int64_t queued = s.now();
    s.publish(1);
    s.broker.unreachable_from.clear();
    co_await s.expect("", "the MQTT source plant");
    co_await s.crash_hub();
    co_await s.wait(10);
    if (way != "removal") co_await s.change_source(way == "client ID" ? "other" : "", false);
    co_await s.wait(20);
    co_await s.expect(way == "removal" ? "" : " WHERE time = " + std::to_string(queued), "plant has lost rows");
    co_await s.expect(s.before(delivered), "");
    require_ok(co_await remove_reminders(s.scene.node().catalog(), ingest::kSessionLost));
    co_await s.wait(5);
    co_await s.expect("", "");
    if (way == "removal") co_await s.change_source("again", false);
  }
}

Task<void> origin_removed_rollup(OriginScene& s) {
  FleetBox& north = *co_await s.add_site("north");
  co_await s.write(north);
  co_await s.wait(5);
  const RollupWish wish{"k", "m", 10, {"sum"}};
  const std::string samples = "SELECT sum(samples) FROM k." + wish.target();
  require_ok(co_await s.scene.node().service<Rollups>().add(wish));
  const int64_t early = s.now();
  for (int i = 0; i < 45; ++i, co_await s.wait(1)) {
    co_await s.write(north);
    CHECK_EQ((co_await s.ask(samples, i % s.scene.cluster.size())).second, "");
  }
  require_ok(co_await s.scene.node().service<Rollups>().remove("k", wish.target()));
  co_await s.write(north);
  const int64_t late = s.now();
  co_await s.crash_hub();
  co_await s.wait(40);
  CHECK_EQ(co_await s.missing_proof(early, wish.target()), "");
  CHECK((co_await s.missing_proof(late, wish.target())).contains("the roll-up k.m_10s was removed"));
  CHECK((co_await s.ask(samples)).second.contains("was removed"));
  CHECK_EQ((co_await s.ask(samples + s.before(early))).second, "");
  require_ok(co_await s.scene.node().service<Rollups>().add(wish));
  co_await s.wait(30);
  co_await s.expect_recovery(samples);
}

Task<void> origin_former_site(OriginScene& s) {
  for (const std::string name : {"done", "revoked", "leaver"}) {
    FleetBox& box = *co_await s.add_site(name, 0, 900);
    Uplinks& uplinks = box.node.node().service<Uplinks>();
    co_await s.write(box);
    const int64_t delivered = s.now();
    co_await s.wait(60);
    require_ok(co_await on_node(box.node.node(), uplinks.pause(fleet::kHubUplink, true)));
    const int64_t held = s.now();
    co_await s.write(box);
    co_await s.wait(1);
    if (name == "leaver") {
      require_ok(co_await on_node(box.node.node(), box.client().leave()));
      CHECK_EQ(box.client().status().farewell.rows, 1);
      CHECK(box.client().status().farewell.has_told_hub);
      co_await s.wait(8);
      co_await s.expect("", "the former site leaver has lost rows");
    } else {
      require_ok(co_await box.report());
    }
    if (name == "done") {
      require_ok(co_await on_node(box.node.node(), uplinks.pause(fleet::kHubUplink, false)));
      co_await s.wait(30);
    }
    require_ok(co_await s.scene.hub().revoke(name));
    CHECK_EQ((co_await s.missing_proof(held)).empty(), name == "done");
    co_await s.crash_hub();
    co_await s.wait(8);
    co_await s.expect("", "the former site " + name + " has lost rows");
    co_await s.expect(s.before(delivered), "");
    require_ok(co_await s.scene.hub().note_losses(name));
    co_await s.wait(8);
    co_await s.expect("", "");
  }
}

}  // namespace

TEST_SUITE("origins") {
  TEST_CASE("sim: busy, idle and batching sites cause no warning, and confirm a period that has ended") {
    run_origins(1, healthy_origins);
  }
  TEST_CASE("sim: each node of a hub warns of a site that is cut off, for its series and times only") {
    for (const uint32_t machines : {1, 3}) run_origins(machines, origin_cut_off);
  }
  TEST_CASE("sim: a hub warns of the old readings that a paused site holds, and then loses") {
    run_origins(1, origin_paused);
  }
  TEST_CASE("sim: answers warn until a broker's queue is stored, and of a lost session") {
    for (const uint32_t machines : {1, 3}) run_origins(machines, origin_broker);
  }
  TEST_CASE("sim: a hub above a hub learns of delays and losses two levels down") { run_origins(1, origin_hubs); }
  TEST_CASE("sim: a hub's roll-up warns until it has computed a site's backlog") { run_origins(1, origin_rollup); }
  TEST_CASE("sim: a hub that starts from an older copy proves no period before the site has sent it again") {
    for (const uint32_t machines : {1, 3}) run_origins(machines, origin_older_hub);
  }
  TEST_CASE("sim: a site that has stopped in mid-traffic is overdue also after the hub's restart") {
    run_origins(1, origin_overdue_at_start);
  }
  TEST_CASE("sim: the writes that a site replays after a power cut cause no warning") {
    run_origins(1, origin_power_cut);
  }
  TEST_CASE("sim: a queue that a source gives up is a loss until it is dismissed") {
    for (const uint32_t machines : {1, 3}) run_origins(machines, origin_abandoned_queue);
  }
  TEST_CASE("sim: a new roll-up causes no warning, and its table is complete only until its removal") {
    for (const uint32_t machines : {1, 3}) run_origins(machines, origin_removed_rollup);
  }
  TEST_CASE("sim: the backlog of a site that is revoked or leaves is a loss until it is noted") {
    run_origins(1, origin_former_site);
  }
}

}  // namespace ringlet::sim
