// Dismissing rollup_incomplete: the losses so far stay dismissed, and each new one is reported.
#include "tests/sim/rolled_up_site.h"

namespace ringlet::sim::retention {

TEST_CASE("sim: incomplete windows stay dismissed, also those that the catalog does not have yet") {
  const auto play = [](RolledUpSite& s, FormatVersion format, int64_t cut_after_s) -> Task<void> {
    s.site.node.options().versions.supported = format;
    co_await s.begin("'max_age': '1d'");
    for (int64_t round = 1; round <= 2; ++round) {
      co_await s.site.sleep(seconds(5));
      co_await s.write(s.first_ms - (round * kMinuteMs), "USING TTL 2");
      co_await s.site.sleep(seconds(5));
      s.rollups->hurry(s.site.node.node().catalog().schema()->table("k", "r_60s")->id);
      co_await s.site.sleep(seconds(1));
    }
    REQUIRE_EQ(s.status().incomplete_windows, 2);
    require_ok(co_await s.rollups->dismiss_losses());
    CHECK(s.rollups->losses().empty());
    co_await s.site.sleep(seconds(cut_after_s));
    co_await s.lose_power(1);
    co_await s.site.sleep(seconds(70));
    CHECK(s.rollups->losses().empty());
  };
  for (const FormatVersion format : {FormatVersion{3}, kNewestFormat})
    for (const int64_t cut_after_s : {1, 70})
      on_rolled_up_site([&](RolledUpSite& s) { return play(s, format, cut_after_s); });
}

TEST_CASE("sim: a dismissed window is reported again when it loses another reading, and only then") {
  for (const bool is_cut_first : {false, true})
    on_rolled_up_site([is_cut_first](RolledUpSite& s) -> Task<void> {
      CAPTURE(is_cut_first);
      co_await s.begin("'max_age': '10s'");
      co_await s.write(s.first_ms);
      co_await s.site.sleep(seconds(300));
      for (int64_t late = 1; late <= 3; ++late) {
        REQUIRE_EQ(co_await s.source_rows(), 0);
        co_await s.write(s.first_ms + late);
        if (is_cut_first) co_await s.lose_power(1);
        for (int i = 0; i < 130 && s.rollups->losses().empty(); ++i) co_await s.site.sleep(seconds(1));
        CHECK_EQ(co_await s.sums(), Numbers{1});
        CHECK_FALSE(s.rollups->losses().empty());
        require_ok(co_await s.rollups->dismiss_losses());
        co_await s.lose_power(1);
        co_await s.site.sleep(seconds(300));
        CHECK(s.rollups->losses().empty());
      }
      CHECK_EQ(s.status().incomplete_windows, 1);
    });
}

TEST_CASE("sim: a dismissed window is reported again although its late readings share one write timestamp") {
  on_rolled_up_site([](RolledUpSite& s) -> Task<void> {
    co_await s.begin("'max_age': '10s'");
    co_await s.write(s.first_ms);
    co_await s.site.sleep(seconds(300));
    const std::string usings = "USING TIMESTAMP " + std::to_string((s.now_ms() + (5 * kMinuteMs)) * 1000);
    for (int64_t late = 1; late <= 2; ++late) {
      co_await s.write(s.first_ms + late, usings);
      co_await s.site.sleep(seconds(130));
      CHECK_EQ(co_await s.sums(), Numbers{1});
      CHECK_FALSE(s.rollups->losses().empty());
      require_ok(co_await s.rollups->dismiss_losses());
    }
  });
}

}  // namespace ringlet::sim::retention
