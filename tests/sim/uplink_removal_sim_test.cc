// An uplink whose table loses a column or all its rows while the target is away.
#include "core/backup/ring_snapshots.h"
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

}  // namespace

TEST_SUITE("uplink_removal_sim") {
  TEST_CASE("sim: unsent rows survive TRUNCATE, DROP or a restore, and a power cut, without an automatic snapshot") {
    play(1, [](Scene& scene) { return remove_unsent_rows(scene, Removal::truncate); });
    play(2, [](Scene& scene) { return remove_unsent_rows(scene, Removal::drop); });
    play(3, [](Scene& scene) { return remove_unsent_rows(scene, Removal::replace); });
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
