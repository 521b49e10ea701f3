// An uplink whose table loses a column or all its rows, is restored, or is left out while the target is away.
#include "core/snapshot/ring_snapshots.h"
#include "tests/sim/uplink_scene.h"

namespace ringlet::sim::uplink {
namespace {

enum class Removal : uint8_t { truncate, drop, replace };

Task<void> remove_unsent_rows(Scene& scene, Removal removal) {
  scene.gateway.node.options().auto_snapshot_hours = 0;
  co_await scene.begin();
  Node& node = scene.gateway.node.node();
  CHECK((co_await node.ring_snapshots().take("empty", {})).has_value());
  scene.weather.is_down = true;
  co_await write_rows(scene, 0, 5);
  if (removal == Removal::replace) {
    const RestoreRequest request{.snapshot = "empty", .incomplete = true, .replace = true};
    CHECK((co_await node.ring_snapshots().restore(request)).has_value());
  } else {
    co_await scene.gateway.cql.must(removal == Removal::drop ? "DROP TABLE k.t" : "TRUNCATE k.t");
  }
  co_await scene.gateway.lose_power(0);
  co_await scene.dial();
  scene.weather.is_down = false;
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 5);
  co_await scene.end();
}

// Cuts the power at the n-th disk operation of the work. Returns false if the work has fewer.
Task<bool> cut_power_within(Scene& scene, uint64_t nth, std::function<Task<void>()> work) {
  SimDisk& disk = scene.gateway.world.disk;
  disk.plan({.nth = nth});
  co_await work();
  co_await scene.gateway.sleep(millis(100));
  const bool was_cut = disk.crashed();
  disk.clear_faults();
  co_await scene.gateway.lose_power(nth % 2);
  co_await scene.dial();
  co_return was_cut;
}

// Repeats the plot with a later power cut until the cut comes after the work.
void play_with_cuts(uint64_t stride, Task<bool> (*plot)(Scene& scene, uint64_t nth)) {
  bool was_cut = true;
  for (uint64_t nth = 1; was_cut; nth += stride * cut_stride()) {
    INFO("power cut at operation ", nth);
    Scene scene(1);
    const auto run = [&]() -> Task<void> {
      was_cut = co_await plot(scene, nth);
      co_await scene.end();
    };
    scene.gateway.world.run(run());
  }
}

// The snapshot's rows are older than the uplink, so only the restore can bring them to the target.
Task<void> prepare_restore(Scene& scene) {
  co_await scene.begin({}, 40);
  CHECK((co_await scene.gateway.node.node().ring_snapshots().take("before", {})).has_value());
  co_await scene.gateway.cql.must("TRUNCATE k.t");
  CHECK(co_await scene.gets_through());
  CHECK_EQ(co_await scene.cloud.rows("k.t"), 0);
}

Task<void> check_tables_are_equal(Scene& scene) {
  CHECK(co_await scene.gets_through());
  const Content here = co_await content_of(scene.gateway), there = co_await content_of(scene.target);
  CHECK_EQ(difference(here, there), "");
  CHECK_EQ((co_await scene.uplink()).report.losses.rows, 0);
}

Task<void> restore_is_forwarded(Scene& scene, bool drops, bool replaces) {
  co_await prepare_restore(scene);
  if (drops) co_await scene.gateway.cql.must("DROP TABLE k.t");
  const RestoreRequest request{.snapshot = "before", .replace = replaces};
  CHECK((co_await scene.gateway.node.node().ring_snapshots().restore(request)).has_value());
  co_await check_tables_are_equal(scene);
  CHECK_GT(co_await scene.cloud.rows("k.t"), 0);

  co_await scene.gateway.stop();
  co_await scene.gateway.start();
  co_await scene.dial();
  CHECK(co_await scene.gets_through());
  CHECK_EQ((co_await scene.uplink()).report.sent_rows, 0);
  co_await scene.end();
}

Task<bool> restore_is_cut(Scene& scene, uint64_t nth) {
  co_await prepare_restore(scene);
  const auto restore = [&scene]() -> Task<void> {
    const RestoreRequest request{.snapshot = "before"};
    std::ignore = co_await scene.gateway.node.node().ring_snapshots().restore(request);
  };
  const bool was_cut = co_await cut_power_within(scene, nth, restore);
  co_await check_tables_are_equal(scene);
  co_return was_cut;
}

Task<bool> table_is_omitted(Scene& scene, uint64_t nth) {
  co_await scene.begin();
  scene.weather.is_down = true;
  co_await write_rows(scene, 0, 7);
  co_await flush(scene.gateway);
  co_await write_rows(scene, 7, 12);
  const auto omit = [&scene]() -> Task<void> {
    const Uplinks::Edit edit = [](UplinkSettings& settings) {
      settings.tables.erase(settings.tables.begin());
      return Status{};
    };
    std::ignore = co_await scene.uplinks().change("cloud", edit);
  };
  const bool was_cut = co_await cut_power_within(scene, nth, omit);
  scene.weather = {};
  CHECK(co_await scene.gets_through());
  const Uplinks::Line line = co_await scene.uplink();
  const bool is_omitted = line.settings->tables.size() == 1;
  CHECK_EQ(co_await scene.cloud.rows("k.t"), is_omitted ? 0 : 12);
  CHECK_GE(line.report.losses.rows, is_omitted ? 12 : 0);
  if (!was_cut) CHECK_EQ(line.report.losses.rows, 12);
  co_return was_cut;
}

}  // namespace

TEST_SUITE("uplink_removal_sim") {
  TEST_CASE("sim: unsent rows survive TRUNCATE, DROP or a restore, and a power cut, without an automatic snapshot") {
    play(1, [](Scene& scene) { return remove_unsent_rows(scene, Removal::truncate); });
    play(2, [](Scene& scene) { return remove_unsent_rows(scene, Removal::drop); });
    play(3, [](Scene& scene) { return remove_unsent_rows(scene, Removal::replace); });
  }

  TEST_CASE("sim: an uplink sends restored rows once, after a merge, a replacement or a DROP") {
    play(1, [](Scene& scene) { return restore_is_forwarded(scene, false, false); });
    play(2, [](Scene& scene) { return restore_is_forwarded(scene, false, true); });
    play(3, [](Scene& scene) { return restore_is_forwarded(scene, true, false); });
  }

  TEST_CASE("sim: after a power cut in a restore, an uplink's target has the rows if the table has them") {
    play_with_cuts(7, restore_is_cut);
  }

  TEST_CASE("sim: the backlog of a table that an uplink leaves out is counted, even after a power cut") {
    play_with_cuts(3, table_is_omitted);
  }

  TEST_CASE("sim: rows from before a DROP TABLE do not wait for a column that was dropped since") {
    play(1, [](Scene& scene) -> Task<void> {
      co_await scene.begin();
      CHECK(co_await scene.gets_through());
      scene.weather.is_down = true;
      co_await scene.gateway.cql.must("ALTER TABLE k.t ADD brief int");
      co_await scene.gateway.cql.must("INSERT INTO k.t (p, c, d, a, brief) VALUES (1, 0, 0, 'good', 7)");
      for (const char* statement :
           {"DROP TABLE k.t", kTable, "ALTER TABLE k.t ADD brief int", "ALTER TABLE k.t DROP brief"})
        co_await scene.gateway.cql.must(statement);
      scene.weather.is_down = false;
      CHECK(co_await scene.gets_through());
      CHECK_EQ(co_await scene.cloud.rows("k.t"), 1);
      co_await scene.end();
    });
  }
}

}  // namespace ringlet::sim::uplink
