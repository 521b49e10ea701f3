// A site takes its hub's setups through lost messages, power cuts and a hub that lies. A fake applier records what reaches it.
#include <algorithm>
#include <string>
#include <vector>

#include "core/features/fleet/updates/rollouts.h"
#include "core/features/setup/applier.h"
#include "tests/sim/fleet_scene.h"

namespace ringlet::sim {
namespace {

struct RecordingApplier final : setup::Applier {
  Task<Result<setup::Outcome>> apply_from_hub(setup::HubSetup setup) override {
    revisions.push_back(setup.revision);
    co_return setup::Outcome{.hub_addresses = {{setup.text, 9042}}};
  }
  Task<Result<std::vector<std::string>>> go_back(std::vector<SetEntry> /*entries*/) override {
    co_return invalid("it begins no trial");
  }
  std::set<std::string> awaited_rules() override { return {}; }
  Task<Status> retire_for(std::set<std::string> /*working*/) override { co_return invalid("it replaces no rule"); }
  Task<Status> end_trial() override { co_return invalid("it begins no trial"); }
  Task<Status> reach_destination(std::string /*name*/) override { co_return invalid("it begins no trial"); }
  std::vector<std::string> differences() override { return {}; }
  std::string exported() const override { return ""; }
  std::string problem() const override { return ""; }

  std::vector<uint64_t> revisions;
};

// The text of each setup is the hub's new host name.
struct SetupScene {
  FleetScene& scene;
  FleetBox& box = scene.new_box("north");
  SeededRngSource rng{1};
  std::string key = make_signing_key(rng).value();
  RecordingApplier applier{};

  Task<void> start_box() {
    box.node.enable_services().hub_setup_key = public_key_pem(public_key_line(key).value()).value();
    co_await box.start();
    box.node.node().services().add_steps(static_cast<setup::Applier&>(applier), {});
  }
  Bytes file(uint64_t revision, const char* site = "north") {
    return sign_setup("hub" + std::to_string(revision), revision, {site}, key).value();
  }
  Task<void> offer(Bytes signed_file) {
    auto& rollouts = scene.node().service<Rollouts>();
    const std::string id = (co_await rollouts.store("", 0, signed_file)).value();
    require_ok(co_await rollouts.offer(id, [](Rollout& rollout) { rollout.share = 100; }));
  }
  Task<UpdateStatus> status_later() {
    co_await scene.sleep(seconds(60));
    co_return (co_await scene.hub().list()).value().front().total.setup.value();
  }
};

Task<void> setups_through_power_cuts(FleetScene& scene) {
  SetupScene setups{scene};
  co_await setups.start_box();
  require_ok(co_await setups.box.join(co_await scene.invite("north")));
  constexpr uint64_t kRevisions = 12;
  for (uint64_t revision = 1; revision <= kRevisions; ++revision) {
    co_await setups.offer(setups.file(revision));
    uint64_t left = revision;
    setups.box.on_traffic = [&] {
      if (--left == 0) setups.box.world.disk.crash();
    };
    co_await scene.sleep(seconds(15));
    setups.box.world.disk.crash();
    co_await setups.box.stop(setups.box.world.clock.now());
    setups.box.world.restart(revision);
    setups.box.on_traffic = [] {};
    co_await setups.start_box();
    CHECK_EQ((co_await setups.status_later()).boards.at(kSetupBoard), revision);
    CHECK_EQ(setups.box.client().status().hosts.front().host, "hub" + std::to_string(revision));
    const ListedRollout rollout = list_rollouts(scene.node().catalog()).front();
    CHECK_EQ((co_await scene.node().service<Rollouts>().sites(rollout)).value().front().state, UpdateState::done);
  }
  CHECK(std::ranges::is_sorted(setups.applier.revisions));

  setups.applier.revisions.clear();
  Bytes altered = setups.file(20), without_signature = altered, served;
  ++altered.back();
  without_signature.replace(kUpdateTextBytes, 100, 100, '\0');
  scene.hub().offer_update = [&served](auto, auto) -> Task<UpdateOffer> {
    co_return offer_of(served.substr(0, kUpdateHeadBytes));
  };
  scene.node().calls().handle(CallKind::update_chunk, [&served](const Call& call) -> Task<Result<Bytes>> {
    co_return decode_record<UpdateCall>(call.payload, update_call_fields, "").value().chunk ? served : "\1";
  });
  for (const Bytes& lie : {setups.file(1), setups.file(20, "south"), altered, without_signature}) {
    served = lie;
    const UpdateStatus status = co_await setups.status_later();
    CHECK_EQ(status.id, id_of(offer_of(lie.substr(0, kUpdateHeadBytes))));
    CHECK_EQ(status.state, UpdateState::rejected);
  }
  CHECK(setups.applier.revisions.empty());
  co_await scene.stop();
  scene.boxes.clear();
}

}  // namespace

TEST_CASE("sim: site setups: each one arrives through a power cut, and a hub cannot forge or replay one") {
  run_fleet(1, 1, setups_through_power_cuts);
}

}  // namespace ringlet::sim
