// RolledUpSite: a lone node with the table k.r and its roll-up k.r_60s, for the tests of roll-ups beside retention.
#pragma once

#include "core/catalog/catalog_retry.h"
#include "core/features/rollup/rollups.h"
#include "tests/sim/retention_scene.h"
#include "tests/sim/site.h"

namespace ringlet::sim::retention {

inline constexpr int64_t kMinuteMs = 60'000;

struct RolledUpSite : LoneSite {
  using LoneSite::LoneSite;

  // Returns at the beginning of a window.
  Task<void> begin(std::string limits, std::vector<std::string> columns = {"v"}) {
    co_await site.start();
    const std::vector<std::string> tables = {
        "CREATE TABLE k.r (p int, at timestamp, v int, pad blob, PRIMARY KEY (p, at)) WITH retention = {" + limits +
        "}"};
    co_await site.cql.make(tables);
    start_rollups();
    const RollupWish wish{"k", "r", 60, {"sum"}, std::move(columns)};
    require_ok(co_await rollups->add(wish));
    co_await site.sleep(millis(2 * kMinuteMs - now_ms() % kMinuteMs));
    first_ms = now_ms();
  }
  void start_rollups() {
    rollups = std::make_unique<Rollups>(site.node.node());
    rollups->start();
  }
  Task<void> lose_power(uint64_t survivor) {
    site.world.disk.crash();
    co_await rollups->stop();
    co_await site.lose_power(survivor);
    start_rollups();
  }
  // Leaves the definition that release 0.2.0 writes, and gives the source a column with a value.
  Task<void> outgrow_old_rollup() {
    CommandPlan plan = [](const Schema& schema) -> Result<CatalogCommand> {
      return CatalogCommand{schema.version, {PutTable{with_rollup_definition(*schema.table("k", "r_60s"), {60})}}};
    };
    require_ok(co_await propose_with_retry(site.node.node().catalog(), std::move(plan)));
    CHECK_EQ(status().gap, "");
    co_await site.cql.must("ALTER TABLE k.r ADD co2 int");
    co_await write_co2();
  }
  Task<void> write_co2() {
    co_await site.cql.must("INSERT INTO k.r (p, at, v, co2) VALUES (0, " + std::to_string(now_ms()) + ", 1, 400)");
  }
  Task<void> end() {
    co_await rollups->stop();
    co_await site.stop();
  }

  std::string insert(int64_t at_ms, size_t pad_bytes) {
    Bytes pad;
    while (pad.size() < pad_bytes) ByteWriter(pad).big(static_cast<uint64_t>(dice()));
    return "INSERT INTO k.r (p, at, v, pad) VALUES (0, " + std::to_string(at_ms) + ", 1, 0x" + to_hex(pad) + ")";
  }
  Task<void> write(int64_t at_ms, std::string usings = "", size_t pad_bytes = 0) {
    co_await site.cql.must(insert(at_ms, pad_bytes) + usings);
  }
  Task<void> write_every_five_seconds(int count) {
    for (int i = 0; i < count; ++i) {
      co_await write(now_ms());
      co_await site.sleep(millis(5000 - now_ms() % 5000));
    }
  }
  Task<Numbers> sums() { return site.numbers("SELECT v_sum FROM k.r_60s"); }
  Task<int64_t> source_rows() { co_return (co_await site.numbers("SELECT count(*) FROM k.r")).at(0); }
  RollupStatus status() const { return rollups->status().at(0); }
  int64_t now_ms() const { return site.world.clock.wall().raw / 1000; }

  std::unique_ptr<Rollups> rollups;
  int64_t first_ms = 0;
};

using RolledUpPlay = std::function<Task<void>(RolledUpSite&)>;

inline void on_rolled_up_site(const RolledUpPlay& play) {
  RolledUpSite scene(1);
  INFO(scene.note.text());
  scene.site.world.run(play(scene));
  scene.site.world.run(scene.end());
}

}  // namespace ringlet::sim::retention
