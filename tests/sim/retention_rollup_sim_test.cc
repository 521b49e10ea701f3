// Roll-ups of a table with retention: max_age waits for them, and what retention removes never changes a stored window.
#include "core/rollup/rollups.h"
#include "tests/sim/retention_scene.h"
#include "tests/sim/site.h"

namespace ringlet::sim::retention {
namespace {

constexpr int64_t kMinuteMs = 60'000;

struct RolledUpSite : LoneSite {
  using LoneSite::LoneSite;

  // Returns at the beginning of a window.
  Task<void> begin(std::string limits) {
    co_await site.start();
    const std::vector<std::string> tables = {
        "CREATE TABLE k.r (p int, at timestamp, v int, pad blob, PRIMARY KEY (p, at)) WITH retention = {" + limits +
        "}"};
    co_await site.cql.make(tables);
    start_rollups();
    const RollupWish wish{"k", "r", 60, {"sum"}, {"v"}};
    require_ok(co_await rollups->add(wish));
    co_await site.sleep(millis(2 * kMinuteMs - now_ms() % kMinuteMs));
    first_ms = now_ms();
  }
  void start_rollups() {
    rollups = std::make_unique<Rollups>(site.node.node());
    rollups->start();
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

void on_rolled_up_site(const RolledUpPlay& play) {
  RolledUpSite scene(1);
  INFO(scene.note.text());
  scene.site.world.run(play(scene));
  scene.site.world.run(scene.end());
}

}  // namespace

TEST_CASE("sim: retention by age waits for a roll-up's open window, also across a power cut") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("'max_age': '10s'");
    co_await s.write_every_five_seconds(18);
    s.site.world.disk.crash();
    co_await s.rollups->stop();
    co_await s.site.lose_power(1);
    co_await s.site.sleep(millis(5000 - s.now_ms() % 5000));  // the roll-ups start later than retention
    s.start_rollups();
    co_await s.write_every_five_seconds(17);
    co_await s.site.sleep(seconds(100));
    CHECK_EQ(co_await s.sums(), Numbers{12, 11, 12});
    CHECK_EQ(s.status().incomplete_windows, 0);
    CHECK_EQ(co_await s.source_rows(), 0);
  });
}

TEST_CASE("sim: a roll-up does not recompute a window whose rows retention has removed") {
  for (const bool has_tally : {true, false}) {
    const auto play = [](RolledUpSite& s, bool keeps_tally) -> Task<void> {
      co_await s.begin("'max_age': '100s'");
      if (!keeps_tally) co_await s.site.cql.must("ALTER TABLE k.r_60s DROP rollup_tally");
      co_await s.write_every_five_seconds(12);
      co_await s.site.sleep(seconds(80));
      const int64_t left = co_await s.source_rows();
      CHECK((left > 0 && left < 12));
      for (int late = 1; late <= 80; ++late) co_await s.write(s.first_ms + late);
      co_await s.site.sleep(seconds(70));
      CHECK_EQ(co_await s.sums(), Numbers{12});
      CHECK_EQ(s.status().incomplete_windows, 1);
    };
    on_rolled_up_site([&](RolledUpSite& s) { return play(s, has_tally); });
  }
}

TEST_CASE("sim: a roll-up counts a window that retention by size has cut before it was written") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("'max_bytes': '1M'");
    for (int i = 0; i < 200; ++i) co_await s.write(s.first_ms + i, "", 8000);
    co_await s.site.sleep(seconds(70));
    CHECK_LT(co_await s.source_rows(), 200);
    CHECK_GE(s.status().incomplete_windows, 1);
    CHECK_NE(s.status().warning.find("retention removed rows"), std::string::npos);
  });
}

TEST_CASE("sim: a roll-up writes its window on a full disk, so that max_age can free the disk") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    s.site.world.disk.set_capacity(32u << 20);
    s.site.node.set_log_segment_bytes(LogOptions{}.segment_bytes);
    co_await s.begin("'max_age': '5s'");
    // The sensor's clock is ahead, and the change log is too small for these rows.
    const int64_t window_ms = s.first_ms + 5 * kMinuteMs;
    int64_t rows = 0;
    for (int rejections = 0; rejections < 3;) {
      const bool is_written = (co_await s.site.cql.run(s.insert(window_ms + rows, 30000))).has_value();
      rows += is_written ? 1 : 0;
      rejections = is_written ? 0 : rejections + 1;
      if (!is_written) co_await s.site.sleep(seconds(3));
    }
    co_await s.site.sleep(seconds(240));
    CHECK_EQ(co_await s.sums(), Numbers{rows});
    CHECK_EQ(co_await s.source_rows(), 0);
    co_await s.write(s.now_ms());
  });
}

TEST_CASE("sim: a roll-up warns when its source comes back with another time unit or value type") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("");
    for (const auto& [type, advice] : {std::pair("int", "--time-unit"), std::pair("float", "v_sum is bigint")}) {
      co_await s.site.cql.must("DROP TABLE k.r");
      co_await s.site.cql.must(std::string("CREATE TABLE k.r (p int, at bigint, v ") + type +
                               ", pad blob, PRIMARY KEY (p, at)) WITH cdc = true");
      co_await s.write(s.now_ms() / 1000);
      co_await s.site.sleep(seconds(130));
      CHECK_MESSAGE(s.status().warning.contains(advice), s.status().trouble);
    }
  });
}

TEST_CASE("sim: neither a writer with old timestamps nor a stopped roll-up holds retention back for good") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("'max_age': '160s'");
    const std::string stuck = using_timestamp(s.first_ms * 1000);
    co_await s.write_every_five_seconds(2);
    for (int i = 0; i < 20; ++i) {
      co_await s.write(s.now_ms() + kMinuteMs, stuck);
      co_await s.site.sleep(seconds(20));
    }
    CHECK_EQ(co_await s.source_rows(), 0);

    co_await s.site.cql.must("ALTER TABLE k.r WITH cdc = false");
    co_await s.write(s.now_ms());
    co_await s.site.sleep(seconds(21000));
    CHECK_EQ(co_await s.source_rows(), 1);
    co_await s.site.sleep(seconds(700));
    CHECK_EQ(co_await s.source_rows(), 0);
  });
}

}  // namespace ringlet::sim::retention
