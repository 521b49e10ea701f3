// Rings and lone nodes of mixed releases. An older release is the production code with a lower supported format version: it rejects a
// data directory, a catalog or a ring of a newer one, as the real releases do. The tests upgrade from every earlier format version.
#include <doctest/doctest.h>

#include <map>

#include "core/catalog/data_format.h"
#include "core/membership/invitations.h"
#include "core/membership/version_gate.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/row_help.h"

namespace ringlet::sim {
namespace {

constexpr FormatVersion kSecond{2}, kNew = kNewestFormat;
constexpr FormatVersion kOldReleases[] = {kFirstFormat, kSecond, FormatVersion{3}, FormatVersion{4}};
static_assert(std::size(kOldReleases) == kNew.raw - 1);

// Runs `scene(cluster, old)` once for each earlier release.
template <typename Scene>
void from_each_release(const ClusterOptions& options, Scene scene) {
  for (const FormatVersion old : kOldReleases) {
    CAPTURE(old.raw);
    run_cluster(1, options, [&](SimCluster& cluster) { return scene(cluster, old); });
  }
}

struct FakeSlots final : FirmwareSlots {
  State now = State::on_trial;
  bool obeys = true;
  Result<State> state(Disk&) override { return now; }
  Status request_disabling(Disk&) override {
    if (obeys) now = State::no_way_back;
    return {};
  }
};

Task<void> pass(SimCluster& cluster, Duration time) {
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + time);
}

void install(SimCluster& cluster, size_t machine, FormatVersion release) {
  cluster.node(machine).options().versions.supported = release;
}

Task<void> switch_release(SimCluster& cluster, size_t machine, FormatVersion release) {
  co_await cluster.shut_down(machine);
  install(cluster, machine, release);
  co_await cluster.wake(machine, 0);
}

// The first `nodes` machines, on the old release.
Task<void> old_ring(SimCluster& cluster, FormatVersion old, size_t nodes) {
  for (size_t machine = 0; machine < cluster.size(); ++machine) install(cluster, machine, old);
  co_await cluster.found({table_of(3, "t", native_type(TypeKind::int_))});
  for (size_t machine = 1; machine < nodes; ++machine) co_await cluster.join(machine);
  if (nodes > 1) co_await settle(cluster, nodes);
}

Task<void> upgraded_ring(SimCluster& cluster, FormatVersion old, size_t nodes) {
  co_await old_ring(cluster, old, nodes);
  for (size_t machine = 0; machine < nodes; ++machine) co_await switch_release(cluster, machine, kNew);
  co_await pass(cluster, seconds(5));
}

Task<Status> finalize_on(Node& node) {
  CO_TRY_STATUS(co_await node.version_gate().finalize());
  co_return Status{};
}

// Why it failed; "" if it succeeded.
Task<std::string> finalize(SimCluster& cluster, size_t machine) {
  const Status done = co_await cluster.ask(machine, finalize_on);
  co_return done ? "" : done.error().detail;
}

FormatVersion active(SimCluster& cluster, size_t machine) { return cluster.node(machine).node().catalog().format(); }

bool old_release_opens(SimCluster& cluster, FormatVersion old, size_t machine) {
  return check_data_format(cluster.world(machine).disk, old).has_value();
}

// Settles what the power cut has left on the disk, and looks at it before any node runs there.
bool old_release_opens_after_crash(SimCluster& cluster, FormatVersion old, size_t machine, uint64_t survivor) {
  cluster.world(machine).disk.restart(survivor);
  const bool opens = old_release_opens(cluster, old, machine);
  cluster.world(machine).disk.crash();
  return opens;
}

// Cuts power, and installs either release where that one accepts the data directory.
Task<void> switch_releases_at_random(RingScene& scene, FormatVersion old, int* downgrades) {
  while (!scene.ending) {
    co_await scene.sleep_up_to(3000);
    SimCluster& cluster = scene.cluster;
    const size_t machine = scene.dice.below(cluster.size());
    const bool was_new = cluster.node(machine).options().versions.supported == kNew;
    co_await cluster.crash(machine);
    const bool goes_back =
        old_release_opens_after_crash(cluster, old, machine, scene.dice.below(100)) && scene.dice.below(4) == 0;
    if (was_new && goes_back) ++*downgrades;
    install(cluster, machine, goes_back ? old : kNew);
    co_await scene.sleep_up_to(1500);
    co_await cluster.wake(machine, 0);
  }
}

Task<void> finalize_and_change_schema_at_random(RingScene& scene) {
  for (int round = 0; !scene.ending; ++round) {
    co_await scene.sleep_up_to(4000);
    const size_t machine = scene.dice.below(scene.cluster.size());
    (void)co_await scene.cluster.query(machine, "CREATE TABLE k.t" + std::to_string(round) + " (k int PRIMARY KEY)");
    if (round >= 6) (void)co_await finalize(scene.cluster, machine);
  }
}

Task<void> mixed_ring_under_faults(SimCluster& cluster, FormatVersion old, uint64_t seed, int* downgrades) {
  RingScene scene{cluster, SeededRng(seed)};
  co_await old_ring(cluster, old, 3);
  TaskGroup load;
  load.spawn(be_client(scene));
  load.spawn(switch_releases_at_random(scene, old, downgrades));
  load.spawn(finalize_and_change_schema_at_random(scene));
  co_await pass(cluster, seconds(45));
  scene.ending = true;
  co_await load.join();
  for (size_t machine = 0; machine < 3; ++machine) {
    if (active(cluster, machine) == kNew)
      for (size_t other = 0; other < 3; ++other) CHECK_FALSE(old_release_opens(cluster, old, other));
    co_await switch_release(cluster, machine, kNew);
  }
  co_await cluster.heal();
  CHECK_EQ(co_await finalize(cluster, 0), "");
  for (size_t machine = 0; machine < 3; ++machine) CHECK(active(cluster, machine) == kNew);
  CHECK_GT(scene.acknowledged.size(), 100);
  co_await check_rows(scene, 3);
}

Task<void> finalize_ignoring_result(SimCluster& cluster) { (void)co_await finalize(cluster, 0); }

// Cuts the power of `victim` so long after a finalize has begun on machine 0.
Task<void> cut_during_finalize(SimCluster& cluster, FormatVersion old, size_t victim, Duration after) {
  co_await upgraded_ring(cluster, old, 3);
  TaskGroup finalizing;
  finalizing.spawn(finalize_ignoring_result(cluster));
  co_await pass(cluster, after);
  co_await cluster.crash(victim);
  co_await finalizing.join();
  co_await pass(cluster, seconds(5));
  const bool can_go_back = old_release_opens_after_crash(cluster, old, victim, static_cast<uint64_t>(after.nanos));
  if (can_go_back) CHECK(active(cluster, 1) == old);
  install(cluster, victim, can_go_back ? old : kNew);
  co_await cluster.heal();
  CHECK(co_await cluster.query(victim, "CREATE TABLE k.later (k int PRIMARY KEY)"));
  co_await switch_release(cluster, victim, kNew);
  co_await cluster.heal();
  CHECK_EQ(co_await finalize(cluster, victim), "");
  for (size_t machine = 0; machine < 3; ++machine) CHECK(active(cluster, machine) == kNew);
}

Task<void> time_finalize(SimCluster& cluster, FormatVersion old, Duration* took) {
  co_await upgraded_ring(cluster, old, 3);
  const Instant began = cluster.scheduler.now();
  CHECK_EQ(co_await finalize(cluster, 0), "");
  *took = cluster.scheduler.now() - began;
}

Task<std::string> ask_to_join(Node& host, Bytes secret, FormatVersion release) {
  RingNode guest = host.membership().own_node();
  guest.id = random_uuid(7, 7);
  guest.address = "guest";
  PeerRequest request{.bytes = encode_question(AskEntry{std::move(secret), guest, host.env().clock.wall(), release})};
  const AdmissionAnswer answer = decode_answer(co_await host.invitations().answer(std::move(request))).value();
  co_return std::holds_alternative<Error>(answer) ? std::get<Error>(answer).detail : "";
}

}  // namespace

TEST_SUITE("upgrade_sim") {
  TEST_CASE(
      "sim: a ring of mixed releases loses nothing while nodes are upgraded, taken back and finalized under power "
      "cuts") {
    std::map<FormatVersion, int> downgrades;
    for (const uint64_t seed : seeds(24)) {
      const FormatVersion old = kOldReleases[seed / 2 % std::size(kOldReleases)];
      run_cluster(seed, {.shards = 1 + seed % 2},
                  [&](SimCluster& cluster) { return mixed_ring_under_faults(cluster, old, seed, &downgrades[old]); });
    }
    if (every_seed())
      for (const FormatVersion old : kOldReleases) CHECK_GT(downgrades[old], 0);
  }

  TEST_CASE("sim: wherever a power cut interrupts a finalize, no node can go back once the version is active") {
    constexpr int64_t kCuts = 10;
    for (const FormatVersion old : kOldReleases) {
      Duration took{};
      run_cluster(1, {}, [&](SimCluster& cluster) { return time_finalize(cluster, old, &took); });
      for (const size_t victim : {0, 2})
        for (int64_t cut = 1; cut < kCuts; cut += static_cast<int64_t>(cut_stride()))
          run_cluster(1, {}, [&](SimCluster& cluster) {
            return cut_during_finalize(cluster, old, victim, Duration{took.nanos * cut * cut / (kCuts * kCuts)});
          });
    }
  }

  TEST_CASE("sim: finalize names the nodes that are old, down or on trial, and changes nothing until none is") {
    from_each_release({}, [](SimCluster& cluster, FormatVersion old) -> Task<void> {
      const auto slots = std::make_shared<FakeSlots>();
      cluster.node(2).options().versions.slots = slots;
      const std::string third = "node " + cluster.world(2).net.address();
      co_await old_ring(cluster, old, 3);
      for (const size_t machine : {0, 1}) co_await switch_release(cluster, machine, kNew);
      co_await cluster.heal();
      CHECK((co_await finalize(cluster, 0))
                .contains(third + " runs a release that does not support format version " + to_string(kNew)));
      co_await cluster.shut_down(2);
      CHECK((co_await finalize(cluster, 0)).contains(third + " does not respond"));
      install(cluster, 2, kNew);
      co_await cluster.heal();
      CHECK((co_await finalize(cluster, 0)).contains(third + " has not kept its new firmware slot"));
      for (size_t machine = 0; machine < 3; ++machine) CHECK(old_release_opens(cluster, old, machine));

      slots->now = FirmwareSlots::State::can_roll_back;
      slots->obeys = false;
      CHECK((co_await finalize(cluster, 0)).contains("did not disable its previous firmware slot"));
      CHECK(old_release_opens(cluster, old, 2));
      slots->obeys = true;
      CHECK_EQ(co_await finalize(cluster, 1), "");
      CHECK(slots->now == FirmwareSlots::State::no_way_back);
      for (size_t machine = 0; machine < 3; ++machine) CHECK_FALSE(old_release_opens(cluster, old, machine));
      CHECK_EQ(co_await finalize(cluster, 2), "");
    });
  }

  TEST_CASE("sim: a new node that joins a ring which is not finalized can go back, and one that joins later cannot") {
    from_each_release({}, [](SimCluster& cluster, FormatVersion old) -> Task<void> {
      co_await old_ring(cluster, old, 1);
      install(cluster, 1, kNew);
      co_await cluster.join(1);
      co_await settle(cluster, 2);
      CHECK(old_release_opens(cluster, old, 1));
      co_await switch_release(cluster, 0, kNew);
      co_await pass(cluster, seconds(5));
      CHECK_EQ(co_await finalize(cluster, 1), "");
      install(cluster, 2, kNew);
      co_await cluster.join(2);
      co_await settle(cluster, 3);
      CHECK(active(cluster, 2) == kNew);
      CHECK_FALSE(old_release_opens(cluster, old, 2));
    });
  }

  TEST_CASE("sim: a ring of three releases is finalized as far as its oldest node allows, one version at a time") {
    run_cluster(1, {}, [](SimCluster& cluster) -> Task<void> {
      co_await old_ring(cluster, kFirstFormat, 3);
      co_await switch_release(cluster, 0, kNew);
      co_await switch_release(cluster, 1, kSecond);
      co_await cluster.heal();
      CHECK((co_await finalize(cluster, 0)).contains("does not support format version 2"));
      co_await switch_release(cluster, 2, kNew);
      co_await cluster.heal();
      CHECK_EQ(co_await finalize(cluster, 0), "");
      for (size_t machine = 0; machine < 3; ++machine) {
        CHECK(active(cluster, machine) == kSecond);
        CHECK_FALSE(old_release_opens(cluster, kFirstFormat, machine));
        CHECK(old_release_opens(cluster, kSecond, machine));
      }
      co_await switch_release(cluster, 1, kNew);
      co_await cluster.heal();
      CHECK_EQ(co_await finalize(cluster, 1), "");
      for (size_t machine = 0; machine < 3; ++machine) CHECK(active(cluster, machine) == kNew);
    });
  }

  TEST_CASE("sim: a node that has never stored a change of its catalog is finalized") {
    for (const FormatVersion old : kOldReleases)
      run_sim(1, [old](SimWorld& world) -> Task<void> {
        NodeDriver driver(world);
        driver.options().versions.supported = old;
        require_ok(co_await driver.start(1));
        require_ok(co_await driver.stop());
        driver.options().versions.supported = kNew;
        require_ok(co_await driver.start(1));
        CHECK(driver.node().catalog().format() == old);
        CHECK(co_await finalize_on(driver.node()));
        CHECK(driver.node().catalog().format() == kNew);
        require_ok(co_await driver.stop());
      });
  }

  TEST_CASE("sim: a new ring starts at the newest version and rejects an old release, which keeps its token") {
    from_each_release({.machines = 1, .factor = 1}, [](SimCluster& cluster, FormatVersion old) -> Task<void> {
      co_await cluster.found({table_of(3, "t", native_type(TypeKind::int_))});
      co_await switch_release(cluster, 0, kNew);
      CHECK(active(cluster, 0) == kNew);
      CHECK_EQ(previous_format_copy(cluster.world(0).disk).value(), "");
      Node& host = cluster.node(0).node();
      host.invitations().speak_for({"certificate", "key", std::string(64, 'a')});
      const Bytes secret = parse_join_token((co_await host.invitations().invite(1, 1)).value())->secret;
      CHECK((co_await ask_to_join(host, secret, old)).contains("the ring has format version " + to_string(kNew)));
      CHECK_EQ(co_await ask_to_join(host, secret, kNew), "");
    });
  }

  TEST_CASE(
      "sim: a lone node finalizes after its running time, whatever the wall clock does and however often it restarts") {
    from_each_release({.machines = 1, .factor = 1}, [](SimCluster& cluster, FormatVersion old) -> Task<void> {
      cluster.node(0).options().versions.finalize_after_hours = 1;
      co_await upgraded_ring(cluster, old, 1);
      cluster.world(0).clock.jump_wall(seconds(int64_t{365} * 86400));
      co_await pass(cluster, seconds(1500));
      co_await switch_release(cluster, 0, kNew);
      co_await pass(cluster, seconds(1300));
      co_await cluster.crash(0);  // loses 100 seconds of the count
      co_await pass(cluster, seconds(86400));
      co_await cluster.wake(0, 1);
      co_await pass(cluster, seconds(800));
      CHECK(old_release_opens(cluster, old, 0));
      co_await pass(cluster, seconds(200));
      CHECK(active(cluster, 0) == kNew);
      CHECK_FALSE(old_release_opens(cluster, old, 0));
    });
  }

  TEST_CASE("sim: with any bit of FORMAT flipped, a node either rewrites the file or stops and names it") {
    for (unsigned bit = 0; bit < 16; ++bit)
      run_sim(1, [bit](SimWorld& world) -> Task<void> {
        NodeDriver driver(world);
        require_ok(co_await driver.start(1));
        require_ok(co_await driver.make({table_of(1, "t", native_type(TypeKind::int_))}));
        require_ok(co_await driver.stop());
        world.disk.flip_bit("FORMAT", bit / 8, bit % 8);
        const Status started = co_await driver.start(1);
        if (!started) {
          CHECK(started.error().detail.contains("the file FORMAT is corrupt"));
          co_return;
        }
        CHECK(read_data_format(world.disk).value() == kNew);
        require_ok(co_await driver.stop());
      });
  }

  TEST_CASE("sim: a ring of several never finalizes by itself") {
    from_each_release({.machines = 2, .factor = 2}, [](SimCluster& cluster, FormatVersion old) -> Task<void> {
      for (const size_t machine : {0, 1}) cluster.node(machine).options().versions.finalize_after_hours = 1;
      co_await upgraded_ring(cluster, old, 2);
      co_await pass(cluster, seconds(3700));
      for (const size_t machine : {0, 1}) CHECK(old_release_opens(cluster, old, machine));
    });
  }

  TEST_CASE("sim: the copy from before an upgrade is deleted when the disk is nearly full") {
    from_each_release({.machines = 1, .factor = 1}, [](SimCluster& cluster, FormatVersion old) -> Task<void> {
      co_await upgraded_ring(cluster, old, 1);
      SimDisk& disk = cluster.world(0).disk;
      CHECK_EQ(previous_format_copy(disk).value(), "before-format-" + to_string(kNew));
      const uint64_t used = disk.space()->total_bytes - disk.space()->free_bytes;
      disk.set_capacity(used + used / 20);
      co_await pass(cluster, seconds(5));
      CHECK_EQ(previous_format_copy(disk).value(), "");
      disk.set_capacity(used * 10);
      co_await switch_release(cluster, 0, kNew);
      CHECK_EQ(previous_format_copy(disk).value(), "");
    });
  }
}

}  // namespace ringlet::sim
