// When health calls an uplink stalled, and when it stops.
#include <doctest/doctest.h>

#include "core/features/health/health_monitor.h"
#include "tests/sim/uplink_scene.h"

namespace ringlet::sim::uplink {
namespace {

Task<std::string> stall_warning(Site& site) {
  const auto verdict = co_await site.node.node().service<HealthMonitor>().look();
  REQUIRE(verdict);
  for (const Finding& finding : verdict->findings)
    if (finding.code == std::string_view("uplinks_stuck") && finding.level == HealthLevel::warn)
      co_return finding.means;
  co_return "";
}

// Nothing is sent, and nobody gets an error.
Task<void> stalls_silently(Scene& scene) {
  scene.gateway.node.enable_services();
  co_await scene.begin();
  CHECK(co_await scene.gets_through());
  co_await scene.uplinks().begin({});
  co_await write_rows(scene, 0, 3);
  CHECK_EQ(co_await stall_warning(scene.gateway), "");
  co_await scene.gateway.sleep(seconds(1000));
  CHECK((co_await stall_warning(scene.gateway)).contains("3 rows waiting and no error"));
  co_await scene.dial();
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await stall_warning(scene.gateway), "");
  co_await scene.end();
}

Task<void> restart(Scene& scene) {
  co_await scene.gateway.lose_power(1);
  co_await scene.dial();
}

// The box never runs for 15 minutes. With the last weather, the target takes all rows but one.
Task<void> restarts_often(Scene& scene) {
  scene.gateway.node.enable_services();
  co_await scene.begin();
  int written = 0;
  for (const Weather& weather : {Weather{.is_down = true}, Weather{.rejection = SimTarget::full_disk()},
                                 Weather{.refused = "bad", .refusal = {Errc::io, "WriteFailure"}}}) {
    scene.weather = weather;
    co_await scene.gateway.cql.must(numbered(-1 - written, "bad"));
    for (int life = 0; life < 6; ++life) {
      for (int minute = 0; minute < 5; ++minute, ++written) {
        co_await write_rows(scene, written, written + 1);
        co_await scene.gateway.sleep(seconds(60));
        if (life < 2) CHECK_EQ(co_await stall_warning(scene.gateway), "");
        if (life > 3) CHECK_NE(co_await stall_warning(scene.gateway), "");
      }
      co_await restart(scene);
      if (life > 3) CHECK_NE(co_await stall_warning(scene.gateway), "");
    }
    scene.weather = {};
    CHECK(co_await scene.gets_through());
    CHECK_EQ(co_await stall_warning(scene.gateway), "");
    co_await scene.gateway.sleep(seconds(60));
    co_await restart(scene);
    CHECK_EQ(co_await stall_warning(scene.gateway), "");
  }
  co_await scene.end();
}

Task<void> is_in_a_boot_loop(Scene& scene) {
  scene.gateway.node.enable_services();
  co_await scene.begin();
  scene.weather.rejection = SimTarget::full_disk();
  for (int life = 0; life < 28; ++life) {  // under 19 minutes
    co_await write_rows(scene, life, life + 1);
    co_await scene.gateway.sleep(seconds(40));
    co_await restart(scene);
  }
  CHECK_NE(co_await stall_warning(scene.gateway), "");
  co_await scene.end();
}

Task<void> recovers_during_a_restart(Scene& scene) {
  scene.gateway.node.enable_services();
  co_await scene.begin();
  scene.weather.is_down = true;
  co_await write_rows(scene, 0, 50);
  co_await scene.gateway.sleep(seconds(2000));
  co_await restart(scene);
  for (const bool paused : {true, false}) {
    require_ok(co_await scene.uplinks().pause("cloud", paused));
    co_await scene.gateway.sleep(seconds(90));
    CHECK_EQ((co_await stall_warning(scene.gateway)).empty(), paused);
  }
  scene.weather = {.latency = seconds(2)};
  co_await restart(scene);
  CHECK((co_await stall_warning(scene.gateway)).contains("stalled before the node restarted"));
  for (int i = 0; i < 200; ++i) {  // some row always waits
    co_await write_rows(scene, 100 + i, 101 + i);
    co_await scene.gateway.sleep(seconds(1));
    if (i > 30) CHECK_EQ(co_await stall_warning(scene.gateway), "");
  }
  scene.weather = {.is_down = true};
  co_await write_rows(scene, 0, 50);
  co_await scene.gateway.sleep(seconds(600));
  CHECK_EQ(co_await stall_warning(scene.gateway), "");
  co_await scene.end();
}

Task<void> is_paused(Scene& scene) {
  scene.gateway.node.enable_services();
  co_await scene.begin({.paused = true});
  co_await write_rows(scene, 0, 5);
  co_await scene.gateway.sleep(seconds(2000));
  co_await restart(scene);
  CHECK_LT((co_await scene.uplink()).report.stalled_seconds, 60);
  co_await scene.end();
}

}  // namespace

TEST_CASE("sim: an uplink that delivers nothing is stalled, also without an error") { play(1, stalls_silently); }

TEST_CASE("sim: a box that restarts every five minutes reports its stalled uplink") {
  for (const uint64_t seed : seeds(3)) play(seed, restarts_often);
}

TEST_CASE("sim: a box that loses power every 40 seconds reports its stalled uplink") {
  for (const uint64_t seed : seeds(2)) play(seed, is_in_a_boot_loop);
}

TEST_CASE("sim: a stall ends with the first rows that arrive after a restart, and the next one counts from zero") {
  for (const uint64_t seed : seeds(2)) play(seed, recovers_during_a_restart);
}

TEST_CASE("sim: the time for which an uplink was paused is no stall after a restart") { play(1, is_paused); }

}  // namespace ringlet::sim::uplink
