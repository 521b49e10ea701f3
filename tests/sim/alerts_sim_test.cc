// Alerts on whole nodes, through power cuts, partitions, wrong clocks and a full disk.
#include <doctest/doctest.h>

#include "tests/sim/alert_plant.h"

namespace ringlet::sim::alert_plant {
namespace {

Task<void> rows_that_count(AlertPlant& p) {
  co_await p.write("old", 99, -9000);
  co_await p.write("old", 20, -8000);
  co_await p.write("warm", 99, -8000);
  co_await p.add(hot_rule());
  co_await p.expect("hot s=warm firing;");
  co_await p.write("import", 99, -7'200'000);
  co_await p.write("a", 20, 86'400'000);
  co_await p.write("warm", 85);
  co_await p.expect("");
  for (int day = 0; day < 4; ++day) co_await p.write("a", day == 2 ? 99 : 20, 100 * day - 500, day);
  co_await p.expect("hot s=a firing;hot s=a resolved;");
  CHECK_EQ(p.receiver.requests["ops"], 2);
  p.cluster.world(0).disk.plan({.kind = FaultKind::stall, .op = DiskOp::write, .path_contains = "metadata"});
  co_await p.write("a", 21);
  co_await p.expect("", 10);
  CHECK_EQ(p.cluster.world(0).disk.faults_fired(), 0);  // nothing was stored
  co_await p.cut_power(0);
  co_await p.expect("");
  CHECK_EQ(p.receiver.duplicates, 0);
  const size_t recorded = co_await p.history_size();
  CHECK_EQ(recorded, 3);
}

Task<void> tags_and_schema(AlertPlant& p) {
  Rule rule = hot_rule();
  rule.tags["room"] = "cellar";
  rule.to = {"dead", "ops"};
  co_await p.add_destination("dead");
  co_await p.add(rule);
  co_await p.cql("INSERT INTO k.t (s, day, room) VALUES ('b', 0, 'cellar')");
  co_await p.write("a", 99);
  co_await p.write("b", 99);
  co_await p.expect("hot s=b firing;");
  co_await p.cql("ALTER TABLE k.t DROP v");
  co_await p.expect("hot (evaluation) firing;");
  co_await p.cql("ALTER TABLE k.t ADD v float");
  co_await p.expect("hot (evaluation) resolved;");
  co_await p.cql("DROP TABLE k.t");
  co_await p.expect("hot (evaluation) firing;");
  co_await p.add(health_rule());
  co_await p.expect("health finding=alerts_failing,node=node 0,severity=warn firing;", 40);
}

Task<void> lasting_silence(AlertPlant& p) {
  co_await p.add(quiet_rule());
  co_await p.cql(AlertPlant::insert("a", 1, p.now()) + " USING TTL 4");
  co_await p.expect("", 6);
  co_await p.cut_power(0);
  co_await p.expect("", 3);
  co_await p.expect("quiet s=a firing;", 6);
  co_await p.cut_power(0);
  co_await p.expect("", 14);
  co_await p.write("a", 1, 0, 1);
  co_await p.expect("quiet s=a resolved;quiet s=a firing;", 16);
  co_await p.ask([](Alerts& service) -> Task<Status> {
    CO_TRY_STATUS(co_await service.dismiss("quiet", "s=a"));
    co_return Status{};
  });
  co_await p.cut_power(0);
  co_await p.expect("quiet s=a dismissed;", 16);
  co_await p.write("a", 1);
  co_await p.expect("quiet s=a firing;", 16);
}

Task<void> clock_jumps(AlertPlant& p) {
  co_await p.add(hot_rule());
  co_await p.add(quiet_rule());
  for (const int64_t jump : {0, 400 * 86400, -400 * 86400, -600, 600}) {
    p.cluster.world(0).clock.jump_wall(seconds(jump));
    co_await p.write("a", 99);
    co_await p.expect("hot s=a firing;");
    co_await p.write("a", 20);
    co_await p.expect("hot s=a resolved;", 6);
  }
}

Task<void> sensors_ahead(AlertPlant& p) {
  co_await p.add(hot_rule());
  co_await p.write("stray", 99, 20'000);
  co_await p.expect("hot s=stray firing;");
  co_await p.write("stray", 20);
  co_await p.expect("hot s=stray resolved;");
  co_await p.cut_power(0);
  co_await p.expect("", 25);  // the clock passes the stray row
  co_await p.add(quiet_rule());
  co_await p.expect("quiet s=stray firing;", 14);
  for (const int64_t ahead : {40, 7200, 365 * 86400}) {
    const std::string sensor = std::to_string(ahead);
    for (const int value : {99, 20, 99, 20}) {
      co_await p.write(sensor, value, ahead * 1000);
      co_await p.expect("hot s=" + sensor + (value == 99 ? " firing;" : " resolved;"), 4);
    }
    co_await p.expect("quiet s=" + sensor + " firing;", 12);
    co_await p.cut_power(0);
    co_await p.expect("", 30);
  }
  CHECK_EQ(p.receiver.duplicates, 0);
}

Task<void> stray_rows_and_restart(AlertPlant& p) {
  Rule lasting = hot_rule();
  lasting.for_ms = 15'000;
  co_await p.add(lasting);
  co_await p.write("cold", 99, 7'200'000);
  co_await p.write("warm", 20, 7'200'000);
  co_await p.expect("");
  co_await p.write("cold", 20);
  co_await p.write("warm", 99);
  co_await p.expect("");
  co_await p.cut_power(0);
  co_await p.expect("hot s=warm firing;", 90);
}

Task<void> disk_fills(AlertPlant& p) {
  SimDisk& disk = p.cluster.world(0).disk;
  co_await p.add_destination("beat", alerts::Format::heartbeat);
  co_await p.add(quiet_rule());
  co_await p.write("a", 1);
  co_await p.expect("");
  disk.plan({.kind = FaultKind::no_space, .for_good = true});
  co_await p.expect("quiet (evaluation) firing;", 25);
  CHECK(p.receiver.last_text.contains("silence is not detected, because the disk is full"));
  CHECK_GT(std::exchange(p.receiver.requests["beat"], 0), 0);
  co_await p.wait(6);
  CHECK_EQ(p.receiver.requests["beat"], 0);
  disk.clear_faults();
  co_await p.expect("quiet s=a firing;quiet (evaluation) resolved;", 40);
  CHECK_GT(p.receiver.requests["beat"], 0);
  co_await p.cut_power(0);
  co_await p.expect("", 15);
  const size_t recorded = co_await p.history_size();
  CHECK_EQ(recorded, 3);
  CHECK_EQ(p.receiver.duplicates, 0);
}

Task<void> long_outage(AlertPlant& p) {
  co_await p.add(hot_rule());
  p.receiver.link = Link::down;
  co_await p.write("first", 99);
  for (int pass = 0; pass < 120; ++pass) {  // enough for the journal to start over
    co_await p.wait(2);
    std::string batch = "BEGIN UNLOGGED BATCH ";
    for (int row = 0; row < 10; ++row)
      batch += AlertPlant::insert("a", row % 2 == 0 ? 99 : 20, p.now() - 10 + row) + ';';
    co_await p.cql(batch + "APPLY BATCH");
  }
  co_await p.cut_power(0);
  co_await p.wait(4);
  p.receiver.link = Link::works;
  co_await p.wait(10);
  CHECK_EQ(p.receiver.requests["ops"], 1);
  CHECK_EQ(p.receiver.changes.size(), 1000);
  CHECK_EQ(p.receiver.dropped, 201);
  CHECK(p.receiver.last_text.contains("[firing] hot s=first"));
}

Task<void> takeovers(AlertPlant& p) {
  co_await p.add(hot_rule());
  co_await p.add(health_rule());
  co_await p.write("a", 99);
  co_await p.expect("hot s=a firing;");
  p.receiver.link = Link::down;
  co_await p.cql(AlertPlant::insert("gone", 99, p.now()) + " USING TTL 4");
  co_await p.wait(3);
  const size_t first = p.evaluator();
  co_await p.cluster.crash(first);
  p.receiver.link = Link::works;
  p.via = (first + 1) % 3;
  const auto down = [](size_t m) {
    return "health finding=nodes_silent,severity=warn,subject=node " + std::to_string(m);
  };
  co_await p.expect("hot s=gone firing;" + down(first) + " firing;", 20);
  const size_t second = p.evaluator();
  co_await p.cluster.crash(second);
  p.via = 3 - first - second;
  co_await p.write("a", 20);
  std::string news = co_await p.news(25);
  CHECK_MESSAGE((news.contains("hot s=a resolved") && news.contains(down(second) + " firing")), news);
  co_await p.cluster.heal();
  news = co_await p.news(25);
  CHECK_MESSAGE((news.contains(down(first) + " resolved") && !news.contains("s=")), news);
  CHECK_EQ(p.receiver.duplicates, 0);
}

Task<void> quiet_ring(AlertPlant& p) {
  const auto messages_in_a_minute = [&p]() -> Task<uint64_t> {
    co_await p.wait(20);
    const SimNet::Totals& totals = p.cluster.world(0).net.totals();
    const uint64_t before = totals.messages;
    co_await p.wait(60);
    co_return totals.messages - before;
  };
  co_await p.wait(60);  // for the ring's first repair
  const uint64_t with_alerts = co_await messages_in_a_minute();
  co_await p.ask([](Alerts& service) { return service.remove_destination("ops"); });
  const uint64_t without = co_await messages_in_a_minute();
  CHECK_LE(with_alerts, without + 20);
}

Task<void> quick_restarts(AlertPlant& p) {
  co_await p.add(hot_rule());
  for (const int value : {99, 20, 99}) {
    co_await p.cut_power(p.evaluator());
    co_await p.wait(2);
    co_await p.write("a", value);
    co_await p.expect(value == 99 ? "hot s=a firing;" : "hot s=a resolved;", 15);
  }
  CHECK_EQ(p.receiver.duplicates, 0);
}

Task<void> one_route(AlertPlant& p) {
  co_await p.add(hot_rule());
  for (const size_t step : {1u, 2u}) {
    p.receiver.only_from = &p.cluster.world((p.evaluator() + step) % 3);
    co_await p.write("a", step == 1 ? 99 : 20);
    co_await p.expect(step == 1 ? "hot s=a firing;" : "hot s=a resolved;", 8);
  }
  CHECK_EQ(p.receiver.requests["ops"], 2);
}

Task<void> edited_rules(AlertPlant& p) {
  Rule rule = hot_rule();
  rule.to.clear();
  co_await p.add(rule);
  co_await p.write("a", 99);
  co_await p.expect("");
  for (const char* news : {"hot s=a firing;", ""}) {
    co_await p.add(hot_rule());
    co_await p.expect(news);
  }
  co_await p.ask([](Alerts& service) { return service.remove_rule("hot"); });
  co_await p.expect("hot s=a dismissed;");
  CHECK_EQ(p.receiver.requests["ops"], 2);
}

Task<void> muted_rule_moves(AlertPlant& p) {
  Rule unsent = hot_rule();
  unsent.to.clear();
  co_await p.add(unsent);
  co_await p.write("a", 99);
  co_await p.expect("");
  co_await p.ask([](Alerts& service) { return service.mute("hot", 3'600'000); });
  co_await p.add(hot_rule());
  co_await p.expect("hot s=a firing;");
  co_await p.add(unsent);
  co_await p.expect("hot s=a dismissed;");
}

Task<void> one_millisecond(AlertPlant& p) {
  co_await p.cql("CREATE TABLE k.fine (s text, time timestamp, nanos int, v float, PRIMARY KEY (s, time, nanos))");
  Rule rule = hot_rule();
  rule.table = "fine";
  co_await p.add(rule);
  for (const int64_t time : {p.now(), p.now() + 86'400'000})
    for (int nanos = 0; nanos < 4; ++nanos) {
      co_await p.cql("INSERT INTO k.fine (s, time, nanos, v) VALUES ('a', " + std::to_string(time) + ", " +
                     std::to_string(nanos) + (nanos % 2 == 0 ? ", 99)" : ", 20)"));
      co_await p.expect(nanos % 2 == 0 ? "hot s=a firing;" : "hot s=a resolved;");
    }
  co_await p.cut_power(0);
  co_await p.expect("", 6);
  CHECK_EQ(p.receiver.duplicates, 0);
}

Task<void> minority_side(AlertPlant& p) {
  co_await p.add(quiet_rule());
  const size_t alone = p.evaluator();
  p.via = (alone + 1) % 3;
  std::string news;
  for (int step = 0; step < 20; ++step) {
    if (step == 2) p.isolate(alone);
    if (step == 14) p.cluster.network.mend();
    co_await p.write("a", 1);
    news += co_await p.news();
  }
  CHECK_EQ(news, "quiet (evaluation) firing;quiet (evaluation) resolved;");
  co_await p.expect("quiet s=a firing;", 15);
  CHECK_EQ(p.receiver.duplicates, 0);
}

// One machine at a time is in trouble, so a quorum has every row.
Task<void> random_trouble(AlertPlant& p) {
  const auto draw = p.cluster.rng.stream("trouble");
  LimitModel model;
  co_await p.add(hot_rule());
  for (int round = 0; round < 8; ++round) {
    const size_t victim = draw->below(p.cluster.size());
    SimDisk& disk = p.cluster.world(victim).disk;
    p.via = (victim + 1) % p.cluster.size();
    p.receiver.link = static_cast<Link>(draw->below(3));
    const uint64_t trouble = draw->below(3);
    if (trouble == 0) p.isolate(victim);
    for (int row = 0; row < 4; ++row) {
      co_await p.wait(1);
      const std::string sensor = std::to_string(draw->below(4));
      const int value = 70 + 5 * static_cast<int>(draw->below(8));
      const std::string insert = AlertPlant::insert(sensor, value, p.now());
      model.add_row(sensor, p.now(), value);
      while (!co_await p.cluster.query(p.via, insert)) co_await p.wait(1);
    }
    if (trouble > 0)
      disk.plan({.kind = trouble == 1 ? FaultKind::crash : FaultKind::no_space,
                 .nth = 1 + draw->below(8),
                 .for_good = true,
                 .path_contains = "metadata"});
    co_await p.wait(2);
    if (trouble > 0) co_await p.cluster.crash(victim);
    disk.clear_faults();
    co_await p.wait(static_cast<int64_t>(draw->below(15)));
    co_await p.cluster.heal();
    co_await p.wait(4);
  }
  p.receiver.link = Link::works;
  for (int tries = 0; tries < 140 && !model.unaccounted(p.receiver).empty(); ++tries) co_await p.wait(5);
  CHECK_EQ(model.unaccounted(p.receiver), "");
  CHECK_EQ(model.without_cause(p.receiver, true), "");
}

Task<void> frequent_restarts(AlertPlant& p) {
  Rule rule = quiet_rule();
  rule.for_ms = rule.every_ms = 30'000;
  co_await p.write("dead", 1);
  co_await p.add(rule);
  for (int restart = 0; restart < 3; ++restart) {
    co_await p.write("alive", 1);
    co_await p.wait(22);
    co_await p.cut_power(0);
  }
  co_await p.expect("quiet s=dead firing;");
}

Task<void> out_of_order(AlertPlant& p) {
  co_await p.cql("CREATE KEYSPACE one WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
  co_await p.cql(
      "CREATE TABLE one.t (s int, at timeuuid, v int, PRIMARY KEY (s, at)) WITH CLUSTERING ORDER BY (at DESC)");
  co_await p.add(LimitModel::rule("one"));
  for (const std::string sensor : {"1", "2", "3", "4"}) {
    const auto write = [&p, &sensor, start = p.now()](int64_t age_ms, int value) {
      return p.cql("INSERT INTO one.t (s, at, v) VALUES (" + sensor + ", minTimeuuid(" +
                   std::to_string(start - age_ms) + "), " + std::to_string(value) + ")");
    };
    const std::string alert = "hot s=" + sensor;
    co_await write(0, 20);
    co_await p.expect("");
    co_await write(200, 99);
    co_await p.expect((alert + " past firing;").append(alert).append(" past resolved;"), 6);
    co_await write(300, 99);  // the same excursion
    co_await write(7'200'000, 99);
  }
  co_await p.expect("", 6);
  CHECK_EQ(p.cluster.node(p.evaluator()).node().service<Alerts>().local_overview().rules.at(0).skipped_rows, 4);
}

Task<void> with_witness(SimCluster& cluster) {
  cluster.node(2).options().info.is_witness = true;
  AlertPlant p{cluster};
  p.receiver.connect(cluster);
  co_await cluster.found({});
  for (size_t m = 1; m < 3; ++m) {
    co_await cluster.join(m);
    co_await p.wait(20);
  }
  co_await p.add_destination("ops");
  co_await p.add(health_rule());
  const Status added =
      co_await cluster.ask(2, [](Node& node) { return node.service<Alerts>().add_rule(health_rule(), true); });
  CHECK((!added && added.error().detail.contains("use a data node")));
  cluster.world(2).disk.set_capacity(cluster.world(2).disk.used_bytes());
  const std::string news = co_await p.news(20);
  CHECK_MESSAGE(news.contains("node=node 2"), news);
  CHECK_NE(p.evaluator(), 2);
  co_await cluster.stop();
}

Task<void> before_finalizing(SimCluster& cluster) {
  cluster.node(0).options().versions.supported = FormatVersion{2};
  co_await cluster.found({});
  const Status added =
      co_await cluster.ask(0, [](Node& node) { return node.service<Alerts>().add_rule(health_rule(), true); });
  CHECK((!added && added.error().detail.contains("needs format version 3")));
}

}  // namespace

TEST_SUITE("alerts_sim") {
  TEST_CASE("sim: a spike across day buckets counts, also after a future row, and old rows do not") {
    run_plant(1, 2, rows_that_count);
  }
  TEST_CASE("sim: a dropped column and a dead destination are alerts, and delay no other") {
    run_plant(1, 1, tags_and_schema);
  }
  TEST_CASE("sim: a series without rows stays silent through power cuts until it is dismissed") {
    run_plant(1, 2, lasting_silence);
  }
  TEST_CASE("sim: a jump of the clock neither hides a value nor raises silence") { run_plant(1, 1, clock_jumps); }
  TEST_CASE("sim: a row from the future counts once, when it arrives") { run_plant(1, 2, sensors_ahead); }
  TEST_CASE("sim: after a restart, an earlier row from the future neither hides a breach nor invents one") {
    run_plant(1, 1, stray_rows_and_restart);
    run_plant(3, 1, stray_rows_and_restart);
  }
  TEST_CASE("sim: a full disk stops the heartbeat but no message") { run_plant(1, 2, disk_fills); }
  TEST_CASE("sim: an outage ends in one summary that counts what was dropped") { run_plant(1, 1, long_outage); }
  TEST_CASE("sim: the last node of a ring delivers what the dead ones could not") { run_plant(3, 2, takeovers); }
  TEST_CASE("sim: alerts add no heartbeat of their own to an idle ring") { run_plant(3, 1, quiet_ring); }
  TEST_CASE("sim: evaluation goes on after a restart that the ring's status has missed") {
    run_plant(3, 1, quick_restarts);
  }
  TEST_CASE("sim: a destination that only one node reaches gets each change once") { run_plant(3, 1, one_route); }
  TEST_CASE("sim: a rule's new destination gets its firing alerts, and removing the rule ends them") {
    run_plant(3, 1, edited_rules);
  }
  TEST_CASE("sim: a muted rule's new destination gets its alerts, and a former one their ends") {
    run_plant(1, 1, muted_rule_moves);
  }
  TEST_CASE("sim: rows of one millisecond count once each, also in different passes") {
    run_plant(1, 1, one_millisecond);
  }
  TEST_CASE("sim: a node that is cut off raises no false silence") { run_plant(3, 2, minority_side); }
  TEST_CASE("sim: every change of an alert is delivered under one key, whatever fails") {
    run_plant(1, 6, random_trouble);
    run_plant(3, 3, random_trouble);
  }
  TEST_CASE("sim: silence adds up over restarts") { run_plant(1, 1, frequent_restarts); }
  TEST_CASE("sim: a row out of order is evaluated and one that is too old is counted, whichever node holds them") {
    run_plant(1, 1, out_of_order);
    run_plant(3, 1, out_of_order);
  }
  TEST_CASE("sim: a data node sends the findings of a witness") { run_cluster(1, {}, with_witness); }
  TEST_CASE("sim: alerts need a finalized ring") {
    run_cluster(1, {.machines = 1, .services = true}, before_finalizing);
  }
}

}  // namespace ringlet::sim::alert_plant
