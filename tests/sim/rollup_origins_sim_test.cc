// A roll-up's table claims no more than its last pass has read, and its answers warn of the windows that lack readings.
#include "core/features/origins/origin_watch.h"
#include "core/features/rollup/rollups.h"
#include "core/features/spec/reminders.h"
#include "tests/sim/hub_alerts_scene.h"

namespace ringlet::sim {
namespace {

Task<void> add_minute_sums(HubAlerts& h) {
  const RollupWish wish{.keyspace = "k", .table = "f", .every_seconds = 60, .keep = {"sum"}};
  require_ok(co_await h.scene.node().service<Rollups>().add(wish));
}

Task<void> sleep_to_second(HubAlerts& h, int64_t second) {
  return h.scene.sleep(millis(60'000 + (second * 1000) - (h.now() % 60'000)));
}

// Why a bill for these times would be refused on that machine; empty: it would be made.
Task<std::string> refusal_of_bill(HubAlerts& h, TimeSpan times, size_t machine = 0) {
  Node& node = h.scene.cluster.node(machine).node();
  const OriginsRef origins = co_await on_node(node, node.service<OriginWatch>().refresh());
  co_return origins->of(node.catalog().schema()->table("k", "f_60s")->id)->missing_proof(times, {});
}

// Until the bill is made, which must then be right.
Task<void> await_bill(HubAlerts& h, int64_t until_ms, int64_t samples) {
  for (int step = 0; !(co_await refusal_of_bill(h, {0, until_ms})).empty(); ++step) {
    REQUIRE_LT(step, 1500);
    co_await h.scene.sleep(millis(200));
  }
  const auto cells = co_await run_as_node_on_any(h.scene.node(), "SELECT sum(samples) FROM k.f_60s", {});
  CHECK_EQ(number_in(cells.value().at(0)), samples);
}

Task<void> watch_minute_sums(HubAlerts& h) {
  co_await h.join();
  co_await add_minute_sums(h);
  alerts::Rule low = ExcursionModel(0).rule("k", 20'000);
  low.kind = alerts::RuleKind::below;
  low.table = "f_60s";
  low.column = "v_sum";
  low.limit = 8;
  require_ok(co_await h.service().add_rule(low, true));
}

Task<void> partial_window_at_start(HubAlerts& h) {
  co_await watch_minute_sums(h);
  co_await sleep_to_second(h, 50);
  co_await h.write("a", 2, 3);
  h.box.is_cut_off = true;
  co_await h.write("a", 8, 12);
  co_await h.restart_hub_node(0);
  h.box.is_cut_off = false;
  co_await h.expect("", 150);
}

// The copy is taken in the middle of a window. The site sends new rows before it learns that the hub lacks older ones.
Task<void> partial_window_of_older_copy(HubAlerts& h) {
  h.box.report_seconds = 900;
  co_await watch_minute_sums(h);
  co_await sleep_to_second(h, 10);
  co_await h.write("a", 2, 10);
  SimDisk& disk = h.scene.cluster.world(0).disk;
  const DiskState copy = survivor_of(disk.state(), 1, {});
  co_await h.write("a", 8, 100);
  co_await h.scene.crash_hub_node(0);
  disk.restart(copy);
  co_await h.scene.cluster.wake(0, 0);
  for (int second = 0; second < 150; ++second) co_await h.write("b", 9);
  co_await h.expect("", 0);
}

Task<void> late_reading_on_one_node(HubAlerts& h) {
  co_await add_minute_sums(h);
  co_await sleep_to_second(h, 5);
  Node& node = h.scene.node();
  const int64_t end = h.now() - 120'000;
  MUST(co_await run_as_node(node,
                            "INSERT INTO k.f (site, s, at, v) VALUES ('', 'a', " + std::to_string(end - 1) + ", 1)"));
  require_ok(co_await node.service<Rollups>().catch_up(node.catalog().schema()->table("k", "f_60s")));
  co_await await_bill(h, end, 1);
}

Task<void> resend_to_older_hub(HubAlerts& h) {
  co_await h.join();
  co_await add_minute_sums(h);
  co_await h.write("a", 1, 70);
  SimDisk& disk = h.scene.cluster.world(0).disk;
  const DiskState copy = survivor_of(disk.state(), 1, {});
  const int64_t end = h.now() + 1000;
  co_await h.write("a", 1, 70);
  co_await sleep_to_second(h, 5);
  co_await h.scene.crash_hub_node(0);
  disk.restart(copy);
  co_await h.scene.cluster.wake(0, 0);
  co_await await_bill(h, end, 2);
}

Task<void> late_old_reading(HubAlerts& h) {
  co_await h.join();
  co_await add_minute_sums(h);
  const int64_t end = h.now();
  co_await h.write("a", 1, 130);
  co_await await_bill(h, end, 1);
  co_await sleep_to_second(h, 5);
  auto& uplinks = h.box.node.node().service<Uplinks>();
  require_ok(co_await on_node(h.box.node.node(), uplinks.pause(fleet::kHubUplink, true)));
  co_await h.write("a", 1, 1, h.now() - end + 1000);
  require_ok(co_await h.box.report());
  CHECK((co_await refusal_of_bill(h, {0, end})).contains("north"));
  require_ok(co_await on_node(h.box.node.node(), uplinks.pause(fleet::kHubUplink, false)));
  co_await await_bill(h, end, 2);
}

Task<void> expired_before_window(HubAlerts& h) {
  co_await add_minute_sums(h);
  co_await sleep_to_second(h, 55);
  const int64_t written = h.now();
  const std::string insert = "INSERT INTO k.f (site, s, at, v) VALUES ('', 'a', ";
  MUST(co_await run_as_node(h.scene.node(), insert + std::to_string(written) + ", 1) USING TTL 2"));
  co_await h.scene.sleep(seconds(200));
  for (size_t machine = 0; machine < h.scene.cluster.size(); ++machine) {
    co_await h.restart_hub_node(machine);
    co_await h.scene.sleep(seconds(70));
    const std::string refusal = co_await refusal_of_bill(h, {0, written}, machine);
    CHECK_MESSAGE(refusal.contains("the roll-up k.f_60s lacks readings"), refusal);
    CHECK_EQ(co_await refusal_of_bill(h, {written + 70'000, written + 80'000}, machine), "");
  }
  require_ok(co_await remove_reminders(h.scene.node().catalog(), kRollupIncomplete));
  co_await h.scene.sleep(seconds(130));
  for (size_t machine = 0; machine < h.scene.cluster.size(); ++machine)
    CHECK_EQ(co_await refusal_of_bill(h, {0, written}, machine), "");
}

}  // namespace

TEST_SUITE("rollup_origins") {
  TEST_CASE("sim: after a power cut, a hub's rules wait until its roll-up has read what the sites have delivered") {
    run_hub_alerts(1, 2, partial_window_at_start);
  }
  TEST_CASE("sim: the roll-up of a hub that starts from an older copy proves nothing before it has the resent rows") {
    run_hub_alerts(1, 2, resend_to_older_hub);
  }
  TEST_CASE("sim: a hub that starts from an older copy raises no alarm for the window in which that was taken") {
    run_hub_alerts(1, 3, partial_window_of_older_copy);
  }
  TEST_CASE("sim: a roll-up that is asked to catch up has the late reading that was just written") {
    run_hub_alerts(1, 1, late_reading_on_one_node);
  }
  TEST_CASE("sim: an old reading that a site has held back counts for a roll-up only once that has read it") {
    run_hub_alerts(1, 1, late_old_reading);
  }
  TEST_CASE("sim: every node warns of a window whose reading expired uncounted, until the finding is dismissed") {
    for (const uint32_t machines : {1, 3}) run_hub_alerts(machines, 1, expired_before_window);
  }
}

}  // namespace ringlet::sim
