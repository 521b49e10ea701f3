// Sites try their hub's setups, and go back through outages and power cuts. tests/compat/hub_setups has real brokers.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/features/fleet/updates/rollouts.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "net/admin/setup/setup_service.h"
#include "tests/sim/fleet_scene.h"

namespace ringlet::sim::setup_trials {
namespace {

// Three sites, each of whose freezers publishes a reading every five seconds.
struct TrialScene {
  FleetScene& scene;
  SeededRngSource rng{1};
  std::string key = make_signing_key(rng).value();
  uint64_t unstored = 0;

  Task<void> start() {
    for (const char* name : {"a", "b", "c"}) {
      FleetBox& box = scene.new_box(name);
      box.node.enable_services().hub_setup_key = public_key_pem(public_key_line(key).value()).value();
      co_await box.start();
      http::add_setup(box.node.node(), {});
      require_ok(co_await box.join(co_await scene.invite(name)));
    }
  }
  Rollouts& rollouts() const { return scene.node().service<Rollouts>(); }
  ListedRollout rollout() const { return list_rollouts(scene.node().catalog()).front(); }

  Task<void> offer(uint64_t revision, std::string topic, uint64_t trial_s, std::string more = "") {
    const std::string text =
        "prune = true\n[[mqtt_rule]]\nkeyspace = 'k'\ntable = 'cold'\nfilter = '" + topic + "/{unit}'\n" + more;
    const Bytes file = sign_setup(text, revision, {"*"}, key).value();
    const std::string id = (co_await rollouts().store("", 0, file)).value();
    require_ok(co_await rollouts().offer(id, [trial_s](Rollout& rollout) {
      rollout.share = 100;
      rollout.trial_s = trial_s;
    }));
  }

  Task<void> publish(FleetBox& box) {
    std::vector<ingest::Message> messages(1);
    messages.front().topic = "cold/one";
    messages.front().payload = "-20";
    const ingest::Publisher publisher{{{kNodeItself, "ringlet"}, "freezer", ingest::Protocol::mqtt}};
    size_t done = 0;
    Node& node = box.node.node();
    const Status stored = co_await on_node(node, node.service<ingest::MqttIngest>().store(messages, publisher, done));
    unstored += stored && !messages.front().rejection && !messages.front().is_skipped ? 0 : 1;
  }
  Task<void> run_for(int count_s) {
    for (; count_s > 0; count_s -= 5) {
      for (const auto& box : scene.boxes) co_await publish(*box);
      co_await scene.sleep(seconds(5));
    }
  }

  static bool has(FleetBox& box, const char* topic) {
    return box.node.node().service<setup::Applier>().exported().contains(topic);
  }
  FleetBox* first_with(const char* topic) const {
    for (const auto& box : scene.boxes)
      if (has(*box, topic)) return box.get();
    return nullptr;
  }
  Task<size_t> count(UpdateState state) const {
    size_t found = 0;
    const std::vector<RolloutSite> sites = (co_await rollouts().sites(rollout())).value();
    for (const RolloutSite& site : sites) found += site.state == state ? 1 : 0;
    co_return found;
  }
  Task<void> expect(UpdateState state, size_t wanted, int line = __builtin_LINE()) const {
    const size_t found = co_await count(state);
    CHECK_MESSAGE(found == wanted, "line ", line, ": ", found, " sites, stopped: ", rollout().stopped);
  }

  Task<void> start_with_readings() {
    co_await start();
    co_await offer(1, "cold", 0);
    co_await run_for(60);
    co_await expect(UpdateState::done, 3);
    unstored = 0;
  }
};

Task<void> wrong_filter(FleetScene& scene) {
  TrialScene fleet{scene};
  co_await fleet.start_with_readings();
  co_await fleet.offer(2, "clod", 120);
  co_await fleet.run_for(20);
  FleetBox* const first = fleet.first_with("clod");
  REQUIRE(first != nullptr);
  co_await first->lose_power(1);
  http::add_setup(first->node.node(), {});
  co_await fleet.run_for(90);
  CHECK_MESSAGE(fleet.rollout().stopped.contains("went back from revision 2, because the MQTT rule clod"),
                fleet.rollout().stopped);
  co_await fleet.expect(UpdateState::failed, 1);
  CHECK(fleet.first_with("clod") == nullptr);
  CHECK_EQ(fleet.unstored, 0);

  require_ok(co_await fleet.rollouts().change(fleet.rollout().id, [](Rollout& rollout) {
    rollout.stopped.clear();
    ++rollout.round;
    rollout.trial_s = 0;
  }));
  co_await fleet.run_for(60);
  co_await fleet.expect(UpdateState::done, 3);
  CHECK_EQ(fleet.unstored, 0);
}

Task<void> second_wrong_filter(FleetScene& scene) {
  TrialScene fleet{scene};
  co_await fleet.start_with_readings();
  co_await fleet.offer(2, "clod", 120);
  while (fleet.first_with("clod") == nullptr) co_await fleet.run_for(5);
  co_await fleet.offer(3, "clod", 120, "[[alert]]\nname = 'a'\nkind = 'health'");
  co_await fleet.run_for(120);
  CHECK_MESSAGE(fleet.rollout().stopped.contains("went back from revision 3"), fleet.rollout().stopped);
  CHECK_EQ(fleet.unstored, 0);
}

Task<void> quiet_sensor(FleetScene& scene) {
  TrialScene fleet{scene};
  co_await fleet.start();
  co_await fleet.offer(1, "cold", 0);
  co_await scene.sleep(seconds(60));
  co_await fleet.offer(2, "clod", 5);
  co_await scene.sleep(seconds(120));
  co_await fleet.expect(UpdateState::done, 3);
  co_await fleet.run_for(20);
  CHECK_EQ(fleet.unstored, 0);
}

Task<void> rejecting_rule(FleetScene& scene) {
  TrialScene fleet{scene};
  co_await fleet.start_with_readings();
  co_await fleet.offer(2, "cold", 120, "format = 'line'");
  for (int round = 0; round < 2; ++round) {
    co_await fleet.run_for(60);
    CHECK_MESSAGE(fleet.rollout().stopped.contains("that the previous rule stored"), fleet.rollout().stopped);
    require_ok(co_await fleet.rollouts().change(fleet.rollout().id, [](Rollout& rollout) {
      rollout.stopped.clear();
      ++rollout.round;
    }));
  }
  CHECK_EQ(fleet.unstored, 0);
}

Task<void> clock_set_back(FleetScene& scene) {
  SimClock& clock = scene.cluster.world(0).clock;
  const Duration step = seconds(int64_t{60} * 86'400);
  TrialScene fleet{scene};
  clock.jump_wall(step);
  co_await fleet.start_with_readings();
  co_await fleet.offer(2, "+", 60);
  co_await fleet.run_for(30);
  clock.jump_wall({-step.nanos});
  co_await fleet.run_for(300);
  co_await fleet.expect(UpdateState::done, 3);
  for (const fleet::SiteLine& line : (co_await scene.hub().list()).value()) CHECK(line.last_contact <= clock.wall());
}

Task<void> two_uploads(FleetScene& scene) {
  TrialScene fleet{scene};
  std::vector<std::string> ids;
  for (const char* site : {"a", "b", "a"}) {
    const Bytes file = sign_setup("", 1, {site}, fleet.key).value();
    ids.push_back((co_await fleet.rollouts().store("", 0, file)).value());
  }
  for (const std::string& id : ids)
    require_ok(co_await fleet.rollouts().offer(id, [](Rollout& rollout) { rollout.share = 100; }));
}

Task<void> silent_site(FleetScene& scene) {
  TrialScene fleet{scene};
  co_await fleet.start_with_readings();
  co_await fleet.offer(2, "+", 3600);
  co_await fleet.run_for(40);
  co_await fleet.expect(UpdateState::installing, 1);
  FleetBox* const first = fleet.first_with("+/");
  REQUIRE(first != nullptr);
  SUBCASE("without a link") {
    first->is_cut_off = true;
    co_await fleet.run_for(100);
  }
  SUBCASE("without power") {
    co_await first->stop();
    co_await scene.sleep(seconds(100));
    co_await first->start();
    http::add_setup(first->node.node(), {});
    co_await fleet.run_for(30);
  }
  CHECK_MESSAGE(fleet.rollout().stopped.contains("fell silent"), fleet.rollout().stopped);
  CHECK((fleet.first_with("+/") == nullptr && TrialScene::has(*first, "cold/")));

  first->is_cut_off = false;
  co_await fleet.offer(3, "+", 3600);
  co_await fleet.run_for(60);
  co_await fleet.expect(UpdateState::done, 0);
  require_ok(co_await fleet.rollouts().change(fleet.rollout().id, [](Rollout& rollout) { rollout.trial_s = 20; }));
  co_await fleet.run_for(150);
  co_await fleet.expect(UpdateState::done, 3);
}

}  // namespace

TEST_CASE(
    "sim: setup trials: a wrong filter stops at one site, which goes back through a power cut and loses nothing") {
  run_fleet(1, 1, wrong_filter);
}

TEST_CASE("sim: setup trials: a second setup with the same wrong filter is compared with the proven one") {
  run_fleet(1, 1, second_wrong_filter);
}

TEST_CASE("sim: setup trials: a wrong filter that passes while the sensor is quiet loses nothing") {
  run_fleet(1, 1, quiet_sensor);
}

TEST_CASE("sim: setup trials: the proven rule stores what the one on trial rejects, also after a resume") {
  run_fleet(1, 1, rejecting_rule);
}

TEST_CASE("sim: setup trials: a hub whose clock is set back keeps following its sites") {
  run_fleet(1, 1, clock_set_back);
}

TEST_CASE("sim: setup trials: two files can be uploaded at once") { run_fleet(1, 1, two_uploads); }

TEST_CASE("sim: setup trials: a silent site stops the rollout and goes back, and a shortened trial lets it widen") {
  run_fleet(1, 1, silent_site);
}

}  // namespace ringlet::sim::setup_trials
