// Firmware updates from a hub. Sites run against a scripted hub, with a model of their slots; a hub of three nodes runs against scripted
// sites. tests/compat/gateway/hub_updates_test.py joins the two.
#include <doctest/doctest.h>

#include "core/catalog/catalog_retry.h"
#include "core/catalog/sites/site_role.h"
#include "core/env/read_file.h"
#include "core/features/fleet/updates/firmware_files.h"
#include "core/features/fleet/updates/rollouts.h"
#include "core/features/fleet/updates/site_updates.h"
#include "core/features/uplink/receipts.h"
#include "tests/sim/job_scene.h"
#include "tests/sim/update_signer.h"

namespace ringlet::sim::hub_updates {
namespace {

using enum UpdateState;

UpdateOffer offer_in(BytesView file) { return offer_of(file.substr(0, kUpdateHeadBytes)); }

Task<void> form_ring(SimCluster& cluster) {
  for (size_t machine = 0; machine < cluster.size(); ++machine) cluster.node(machine).set_log_segment_bytes(512 << 10);
  co_await cluster.found({});
  for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
  if (cluster.size() > 1) co_await settle(cluster, cluster.size());
}

class NoHost final : public HostProbe {
  HostReading read_now() override { return {}; }
  std::optional<uint64_t> process_rss_bytes_now() override { return {}; }
  std::string host_name() override { return "box"; }
};

// The version "dead" falls back, and the power fails whenever the version "cut" is installed.
struct Gateways {
  struct Slots {
    uint64_t built_s = 100, installs = 0;
    std::string spare = "none";
    int writes_for = 0, off_for = 0;  // ticks
  };
  SimCluster& cluster;
  std::vector<Slots> slots = std::vector<Slots>(cluster.size());
  Signer signer{1};
  NoHost host{};
  Bytes file{};  // what the hub offers
  uint64_t sent_bytes = 0, calls = 0, ticks = 0, lose_every = UINT64_MAX;
  bool is_turn = true;
  UpdateStatus status{};

  SimDisk& disk(size_t machine = 0) const { return cluster.world(machine).disk; }
  bool has_download() const { return disk().exists(kUpdateDownloadFile).value(); }

  Task<Result<Bytes>> serve(Bytes payload) {
    const auto call = decode_record<UpdateCall>(payload, update_call_fields, "").value();
    co_await wait_in(cluster, millis(700));
    if (!call.chunk) co_return Bytes(1, is_turn ? '\1' : '\0');
    if (++calls % lose_every == 0) co_return fail(Errc::timeout, "the link is cut");
    const Bytes chunk = file.substr(*call.chunk * kUpdateChunkBytes, kUpdateChunkBytes);
    sent_bytes += chunk.size();
    co_return chunk;
  }

  void write_status(size_t machine, const std::string& doing) {
    require_ok(disk(machine).make_directory("firmware"));
    for (const char* name : {kFirmwareStatus, kFirmwareOrder, kFirmwareUpdate})
      std::ignore = disk(machine).remove(name);
    require_ok(disk(machine)
                   .open(kFirmwareStatus, OpenMode::create)
                   .value()
                   ->write_now(0, R"({"board": "box", "kept": true, "built_s": )" +
                                      std::to_string(slots[machine].built_s) + R"(, "spare": ")" +
                                      slots[machine].spare + R"(", "doing": ")" + doing + "\"}"));
  }

  Task<void> boot(size_t machine) {
    write_status(machine, "");
    const JobCommand add = [&](Node& node) {
      node.add_service(std::make_unique<RingJobs>(node));
      node.add_service(std::make_unique<HealthMonitor>(node, host, nullptr));
      node.add_service(std::make_unique<UpdateInstaller>(node, signer.public_key()));
      node.add_service(std::make_unique<SiteUpdates>(
          node, SiteUpdates::Link{[this, machine] { return machine == reporter(); },
                                  [this](Bytes payload) { return serve(std::move(payload)); }, [] {}}));
      return node.services().start();
    };
    require_ok(co_await cluster.ask(machine, add));
  }
  size_t reporter() const { return cluster.is_up(0) ? 0 : cluster.size() - 1; }

  Task<Status> allow(bool is_allowed) const {
    return cluster.ask(0, [is_allowed](Node& node) { return allow_hub_updates(node.catalog(), is_allowed); });
  }

  Task<void> start(bool is_allowed = true) {
    co_await form_ring(cluster);
    for (size_t machine = 0; machine < slots.size(); ++machine) co_await boot(machine);
    if (is_allowed) require_ok(co_await allow(true));
  }

  Task<void> cut_power(size_t machine, int off_ticks = 2) {
    slots[machine].off_for = off_ticks;
    return cluster.crash(machine);
  }

  void begin_install(size_t machine) {
    for (const Slots& other : slots) CHECK_EQ(other.writes_for + other.off_for, 0);
    CHECK((read_file_now(disk(machine), kFirmwareUpdate).value() == file));
    const UpdateManifest update = read_unverified_update_head(file.substr(0, kUpdateHeadBytes)).value();
    write_status(machine, "installing");
    Slots& own = slots[machine];
    ++own.installs;
    own.writes_for = 1;
    own.spare = update.version == "dead" ? "failed" : update.version == "cut" ? "none" : "whole";
    if (own.spare == "whole") own.built_s = update.built_s;
  }

  // A tick takes five seconds, and has one report. The hub repeats its offer whatever the site says.
  Task<void> run(int count) {
    const JobCommand report = [this](Node& node) -> Task<Status> {
      status = node.service<SiteUpdates>().status();
      node.service<SiteUpdates>().take_offer(offer_in(file));
      co_return Status{};
    };
    const auto runs_out = [](auto& left) { return std::exchange(left, left > 0 ? left - 1 : left) == 1; };
    for (; count > 0; --count) {
      std::ignore = co_await cluster.ask(reporter(), report);
      co_await wait_in(cluster, seconds(5));
      for (size_t machine = 0; machine < slots.size(); ++machine) {
        Slots& own = slots[machine];
        if (runs_out(own.writes_for)) {
          co_await cut_power(machine);
        } else if (runs_out(own.off_for)) {
          co_await cluster.wake(machine, ++ticks);
          co_await boot(machine);
        } else if (cluster.is_up(machine) && disk(machine).exists(kFirmwareOrder).value()) {
          begin_install(machine);
        }
      }
    }
  }
  Task<void> offer(Bytes update, int count) {
    file = std::move(update);
    return run(count);
  }
};

struct HubScene {
  SimCluster& cluster;
  Bytes file = Signer(1).update(200);
  std::string id = id_of(offer_in(file));

  Task<Status> upload(Bytes bytes, Rollouts::Edit edit) const {
    const JobCommand command = [&](Node& node) -> Task<Status> {
      CO_TRY(const std::string stored, co_await node.service<Rollouts>().store("", 0, bytes));
      co_return co_await node.service<Rollouts>().offer(stored, edit);
    };
    co_return co_await cluster.ask(0, command);
  }

  Task<void> start() const {
    cluster.node(0).options().admin_password = "correct horse battery";
    co_await form_ring(cluster);
    const JobCommand enrol = [](Node& node) {
      return propose_with_retry(node.catalog(), [](const Schema& schema) {
        CatalogCommand command{schema.version, {}};
        for (int site = 0; site < 20; ++site)
          command.changes.emplace_back(PutSite{
              std::make_shared<SiteRole>(SiteRole{"s" + std::to_string(site), {}, Bytes(kSiteHashBytes, 'x')})});
        return command;
      });
    };
    require_ok(co_await cluster.ask(0, enrol));
  }

  // Whether the answer has an offer. Sites use the hub's nodes by turns.
  Task<bool> report(size_t site, UpdateState state = offered, std::string board = "box") const {
    const UpdateStatus status{{{board, state == done ? 200 : 100}}, id, state, 0, ""};
    UpdateOffer offer;
    const JobCommand command = [&](Node& node) -> Task<Status> {
      offer = co_await node.service<Rollouts>().take_status("s" + std::to_string(site), status);
      co_return Status{};
    };
    require_ok(co_await cluster.ask(site % cluster.size(), command));
    co_return offer == offer_in(file);
  }

  Task<bool> gets(size_t site, std::optional<uint32_t> chunk, Bytes expected) const {
    const UpdateCall call{id, chunk};
    Result<Bytes> answer;
    const JobCommand command = [&](Node& node) -> Task<Status> {
      answer = co_await node.service<Rollouts>().serve("s" + std::to_string(site), call);
      co_return Status{};
    };
    require_ok(co_await cluster.ask(site % cluster.size(), command));
    co_return answer.value_or("") == expected;
  }
  Task<bool> begins(size_t site) const { return gets(site, std::nullopt, "\1"); }
  std::string stopped() const { return list_rollouts(cluster.node(0).node().catalog()).at(0).stopped; }
};

// CHECK cannot hold a co_await.
void expect(bool holds, int line = __builtin_LINE()) { CHECK_MESSAGE(holds, "line ", line); }

constexpr ClusterOptions kLone{.machines = 1, .factor = 1};

TEST_SUITE("hub_updates") {
  TEST_CASE("sim: a site downloads nothing without permission, for another board or key, or for an older system") {
    run_cluster(1, kLone, [](SimCluster& cluster) -> Task<void> {
      Gateways site{cluster};
      co_await site.start(false);
      co_await site.offer(site.signer.update(200), 2);
      CHECK((site.status == UpdateStatus{}));
      co_await site.offer(site.signer.update(99), 1);
      require_ok(co_await site.allow(true));
      const std::pair<Bytes, const char*> cases[] = {{site.signer.update(99), "older"},
                                                     {site.signer.update(200, "good", "pi"), "is for pi"},
                                                     {Signer(2).update(200), "not signed"}};
      for (const auto& [file, reason] : cases) {
        co_await site.offer(file, 2);
        CHECK_MESSAGE((site.status.state == rejected && site.status.detail.contains(reason)), site.status.detail);
      }
      co_await site.offer(site.signer.update(100), 2);
      CHECK_EQ(site.calls + site.slots[0].installs, 0);
    });
  }

  TEST_CASE("sim: a download resumes after cut links and power cuts, and is installed in the site's turn") {
    for (const uint64_t seed : seeds(2))
      run_cluster(seed, kLone, [](SimCluster& cluster) -> Task<void> {
        Gateways site{.cluster = cluster, .lose_every = 11, .is_turn = false};
        co_await site.start();
        co_await site.offer(site.signer.update(200, "good", "box", 2 << 20), 2);
        for (int cut = 0; cut < 3; ++cut) {
          co_await site.cut_power(0);
          co_await site.run(3);
        }
        co_await site.run(5);
        CHECK_EQ(site.status.percent, 100);
        CHECK_EQ(site.slots[0].installs, 0);
        site.is_turn = true;
        co_await site.run(7);
        CHECK((site.status.state == done && site.slots[0].built_s == 200 && !site.has_download()));
        CHECK_LE(site.sent_bytes, site.file.size() + 12 * kUpdateChunkBytes);
      });
  }

  TEST_CASE("sim: a hub cannot cause a reboot loop, undo a rollback or make a site download for ever") {
    run_cluster(1, kLone, [](SimCluster& cluster) -> Task<void> {
      Gateways site{cluster};
      co_await site.start();
      for (const uint64_t built_s : {200u, 300u, 200u, 300u})
        co_await site.offer(site.signer.update(built_s, "dead"), 6);
      CHECK((site.status.state == failed));
      CHECK_EQ(std::exchange(site.slots[0].installs, 0), 2);
      co_await site.offer(site.signer.update(400, "cut"), 20);
      CHECK_EQ(std::exchange(site.slots[0].installs, 0), kInstallAttemptsMax);
      co_await site.offer(site.signer.update(500), 6);
      CHECK_EQ(std::exchange(site.slots[0].built_s, 100), 500);
      co_await site.cut_power(0);
      co_await site.run(5);

      site.file = site.signer.update(600, "good", "box", 500'000);
      site.file.back() ^= 1;
      site.sent_bytes = 0;
      co_await site.run(16);
      co_await site.cut_power(0);
      co_await site.run(6);
      CHECK((site.status.state == rejected));
      CHECK_LE(site.sent_bytes, 3 * site.file.size() + (4 << 20));
      CHECK_EQ(site.slots[0].installs, 1);
    });
  }

  TEST_CASE("sim: a download gives way before an uplink would give up readings, and waits for space") {
    run_cluster(1, kLone, [](SimCluster& cluster) -> Task<void> {
      Gateways site{.cluster = cluster, .is_turn = false};
      site.disk().set_capacity(64 << 20);
      co_await site.start();
      co_await site.offer(site.signer.update(200), 2);
      CHECK(site.has_download());
      site.disk().set_capacity(site.disk().used_bytes() * 100 / 77);
      CHECK_FALSE(lacks_space_for_backlog(site.disk().space().value()));
      co_await site.run(3);
      CHECK_EQ(read_file_now(site.disk(), kUpdateDownloadFile).value_or("").size(), 0);
      CHECK_MESSAGE(site.status.detail.contains("free space"), site.status.detail);
      CHECK_EQ(site.sent_bytes, site.file.size());
      site.disk().set_capacity(64 << 20);
      site.is_turn = true;
      co_await site.run(6);
      CHECK_EQ(site.slots[0].built_s, 200);
    });
  }

  TEST_CASE("sim: a ring downloads once, updates one gateway at a time while all are up, and stops at a fallback") {
    for (const uint64_t seed : seeds(1))
      run_cluster(seed, {}, [](SimCluster& cluster) -> Task<void> {
        Gateways site{cluster};
        co_await site.start();
        co_await site.cut_power(2, 5);
        co_await site.offer(site.signer.update(200, "dead"), 16);
        CHECK_MESSAGE((site.status.state == failed), site.status.detail);
        CHECK_EQ(site.slots[0].installs + site.slots[1].installs + site.slots[2].installs, 1);
        site.sent_bytes = 0;
        co_await site.offer(site.signer.update(300), 22);
        CHECK_MESSAGE((site.status.state == done), site.status.detail);
        for (const auto& slots : site.slots) CHECK_EQ(slots.built_s, 300);
        CHECK_EQ(site.sent_bytes, site.file.size());
      });
  }

  TEST_CASE("sim: a hub offers an update to its share in waves, stops for a silent site, and stays stopped") {
    run_cluster(1, {.services = true}, [](SimCluster& cluster) -> Task<void> {
      const HubScene hub{cluster};
      co_await hub.start();
      const Rollouts::Edit quarter = [](Rollout& rollout) {
        rollout.share = 25;
        rollout.listed = {"s19"};
        rollout.silent_s = 60;
      };
      expect(!co_await hub.upload(hub.file.substr(0, 90'000), quarter));
      require_ok(co_await hub.upload(hub.file, quarter));
      expect(!co_await hub.report(9, offered, "pi"));
      for (size_t site = 0; site < 20; ++site) expect(co_await hub.report(site) == (site < 5 || site == 19));
      const Bytes last = hub.file.substr(kUpdateChunkBytes);
      expect(!co_await hub.gets(7, 1, last));
      co_await hub.report(19, failed);  // it never began
      for (size_t site = 0; site < 2; ++site) {
        expect(co_await hub.begins(site));
        expect(!co_await hub.begins(site + 1));
        expect(!co_await hub.report(site, done));
      }
      for (size_t site = 2; site < 5; ++site) expect(co_await hub.begins(site) == (site < 4));
      co_await hub.report(2, done);

      co_await cluster.crash(0);
      expect(co_await hub.gets(4, 1, last));
      co_await cluster.crash(1);
      co_await cluster.crash(2);
      co_await wait_in(cluster, seconds(7200));
      co_await cluster.heal();
      co_await wait_in(cluster, seconds(40));
      CHECK_EQ(hub.stopped(), "");
      co_await wait_in(cluster, seconds(90));
      CHECK(hub.stopped().starts_with("1 of 4 sites"));
      co_await hub.report(3, done);
      require_ok(co_await hub.upload(hub.file, quarter));
      expect(!co_await hub.report(4));
      expect(!co_await hub.begins(4));
    });
  }

  TEST_CASE("sim: a ring that is not finalized stores neither an update nor the permission") {
    run_cluster(1, {.machines = 1, .factor = 1, .services = true}, [](SimCluster& cluster) -> Task<void> {
      cluster.node(0).options().versions.supported = FormatVersion{2};
      co_await cluster.start({});
      const HubScene hub{cluster};
      const Gateways site{cluster};
      const Status uploaded = co_await hub.upload(hub.file, {}), allowed = co_await site.allow(true);
      CHECK((!uploaded && uploaded.error().detail.contains("finalize")));
      CHECK((!allowed && allowed.error().detail.contains("finalize")));
    });
  }
}

}  // namespace
}  // namespace ringlet::sim::hub_updates
