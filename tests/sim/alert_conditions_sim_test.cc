// The conditions of alert rules that need format version 5, on whole nodes.
#include <doctest/doctest.h>

#include "tests/sim/alert_plant.h"

namespace ringlet::sim::alert_plant {
namespace {

// The breach begins before the hours, and its row is too old to be read again after the power cut.
Task<void> active_hours(AlertPlant& p) {
  Rule rule = hot_rule();
  rule.late_ms = 10'000;
  rule.hours = hours_from(p.now() + 180'000, rule.time_zone = "Asia/Kolkata");
  co_await p.add(rule);
  co_await p.write("open", 99);
  co_await p.write("shut", 99);
  co_await p.expect("");
  co_await p.write("shut", 20);
  co_await p.expect("", 20);
  co_await p.cut_power(p.evaluator());
  co_await p.expect("", 30);
  const alerts::RuleStatus status = p.cluster.node(0).node().service<Alerts>().local_overview().rules.front();
  CHECK_EQ(status.firing, 0);
  co_await p.expect("hot s=open firing;", 150);
  co_await p.write("open", 20);
  co_await p.expect("hot s=open resolved;");
  const size_t recorded = co_await p.history_size();
  CHECK_EQ(recorded, 2);
}

Task<void> hours_without_a_trusted_clock(AlertPlant& p) {
  p.cluster.world(0).clock.set_synchronized(false);
  Rule rule = quiet_rule();
  rule.hours = hours_from(p.now() + 7'200'000, "");
  co_await p.add(rule);
  co_await p.write("a", 1);
  co_await p.expect("quiet s=a firing;", 310);
  CHECK(p.receiver.last_text.contains("clock is not trusted"));
}

Task<void> error_codes(AlertPlant& p) {
  co_await p.cql("ALTER TABLE k.t ADD error text");
  co_await p.cql("ALTER TABLE k.t ADD \"error::bigint\" bigint");
  Rule rule = hot_rule();
  rule.kind = RuleKind::not_equals;
  rule.column = "error";
  rule.text = "none";
  rule.clear.reset();
  co_await p.add(rule);
  const auto report = [&p](const std::string& column, const std::string& value) {
    return p.cql("INSERT INTO k.t (s, day, at, " + column + ") VALUES ('a', 0, " + std::to_string(p.now()) + ", " +
                 value + ")");
  };
  co_await report("error", "'none'");
  co_await p.expect("");
  co_await p.write("a", 1);  // without a value of that column
  co_await p.expect("");
  co_await report("error", "'E21'");
  co_await p.expect("hot s=a firing;");
  CHECK(p.receiver.last_text.contains(R"(error is "E21", not "none")"));
  co_await report("error", "'none'");
  co_await p.expect("hot s=a resolved;");
  co_await report("\"error::bigint\"", "0");
  co_await p.expect("hot s=a firing;");
  rule.column = "v";
  rule.text = "1";
  co_await p.add(rule);
  co_await p.expect("hot s=a dismissed;");
  co_await p.write("a", 7);
  co_await p.expect("hot s=a firing;");
  CHECK(p.receiver.last_text.contains(R"(v is "7", not "1")"));
}

Task<void> before_format_5(SimCluster& cluster) {
  cluster.node(0).options().versions.supported = FormatVersion{4};
  co_await cluster.found({});
  Rule by_day = health_rule(), differs = hot_rule();
  by_day.hours = "08:00-18:00";
  differs.kind = RuleKind::not_equals;
  for (const Rule& rule : {by_day, differs}) {
    const Status added =
        co_await cluster.ask(0, [&](Node& node) { return node.service<Alerts>().add_rule(rule, true); });
    CHECK((!added && added.error().detail.contains("needs format version 5")));
  }
}

}  // namespace

TEST_SUITE("alerts_sim") {
  TEST_CASE("sim: a breach from before the active hours fires when they begin, also after a power cut") {
    run_plant(1, 1, active_hours);
    run_plant(3, 1, active_hours);
  }
  TEST_CASE("sim: any other text or number than the expected one fires") { run_plant(1, 1, error_codes); }
  TEST_CASE("sim: active hours and a text that differs need format version 5") {
    run_cluster(1, {.machines = 1, .services = true}, before_format_5);
  }
  TEST_CASE("sim: active hours hide nothing while the clock is not trusted") {
    run_plant(1, 1, hours_without_a_trusted_clock);
  }
}

}  // namespace ringlet::sim::alert_plant
