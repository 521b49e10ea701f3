// What a site tells its hub about its deliveries, and what the hub concludes.
#include "core/features/uplink/site_progress.h"

#include <doctest/doctest.h>

#include "core/features/alerts/evaluation.h"
#include "core/features/alerts/late_rows.h"
#include "core/features/fleet/intake/site_delivery.h"

namespace ringlet {

TEST_SUITE("site_progress") {
  TEST_CASE("a site's rows still count if the hub pauses for a day before it evaluates them") {
    constexpr int64_t kArrival = 1'767'225'600'000, kResumed = kArrival + 86'400'000;
    const alerts::Rule rule{.keyspace = "k", .table = "t"};
    SiteDelivery site;
    site.add("k.t", {.clock_ms = kArrival, .oldest_ms = kArrival, .newest_ms = kArrival}, kArrival, 0);
    alerts::SiteView view;
    for (const int64_t now : {kArrival, kResumed, kResumed + 30'000}) {
      view.begin_pass(rule, site, site.slowest_node(now), now, false);
      CHECK_LE(view.floor_ms(), kArrival);
    }
    view.begin_pass(rule, site, site.slowest_node(kResumed + 60'000), kResumed + 60'000, false);
    CHECK_GT(view.floor_ms(), kArrival);
  }

  TEST_CASE("an excursion that has ended is reported even if its site's progress comes hours after its rows") {
    alerts::Ledger ledger(1);
    alerts::SeriesRoom room{1};
    alerts::Evaluation evaluation(
        {.name = "warm", .keyspace = "k", .table = "t", .column = "v", .for_ms = 60'000, .id = 5}, ledger, room);
    ledger.extend();
    ledger.configure({evaluation.rule}, {});
    const std::vector<int64_t> times{1'767'225'600'000, 1'767'225'800'000};
    const std::vector<double> values{5, -20};
    SiteDeliveries sites;
    sites["north"].add("k.t", {.clock_ms = times[1], .oldest_ms = times[0], .newest_ms = times[1]}, times[1], 0);
    for (int64_t hour = 0; hour < 9; ++hour) {
      const int64_t now = times[1] + (hour * 3'600'000);
      if (hour == 7) sites["north"].add(SiteProgress{.clock_ms = now, .through_ms = now}, {}, now);
      evaluation.begin({Instant{} + seconds(3600 * hour), now});
      evaluation.describe_table(0, sites);
      if (evaluation.oldest_needed_ms() <= times[1])
        if (auto* series = evaluation.see("site=north", times[1], 0, "north"))
          evaluation.add_rows(*series, times, values);
      evaluation.expire();
      evaluation.end();
      CHECK_EQ(ledger.queue(alerts::kHistoryQueue).waiting.size(), hour < 7 ? 0 : 2);
    }
    CHECK_EQ(evaluation.status().series, 0);
  }

  TEST_CASE("a site reports its progress only while a rule may be waiting") {
    const ProgressWait wait{"k", 300'000, 30'000};
    ProgressPacer pacer;
    std::vector<int64_t> sent;
    for (int64_t second = 0; second < 86'400; ++second) {
      const SiteProgress progress{.clock_ms = 1000 * second, .through_ms = 1000 * second};
      const Instant now = Instant{} + seconds(second);
      if (now < pacer.due_at(progress)) continue;
      pacer.sent(progress, progress_request(progress, {&wait, 1}), now);
      sent.push_back(second);
    }
    CHECK(sent == std::vector<int64_t>{0, 75, 150, 225, 300, 301});
  }

  TEST_CASE("a site that is a ring has delivered as far as its slowest node, unless that is idle or dead") {
    SiteDelivery site;
    site.add({.node = 1, .clock_ms = 1000, .through_ms = 1000}, {1, 0}, 1000);
    site.add({.node = 2, .clock_ms = 5000, .through_ms = 2000}, {1, 10}, 5000);
    site.add({.node = 3, .clock_ms = 6000, .through_ms = 6000}, {1, 10}, 6000);
    CHECK_EQ(site.slowest_node(6000)->through_ms, 2000);
    for (int64_t now = 900'000; now < 1'100'000; now += 10'000) {  // only one node returns after an outage
      site.add({.node = 3, .clock_ms = now, .through_ms = now}, {1, 10}, now);
      CHECK_EQ(site.slowest_node(now)->through_ms, now <= 1'000'000 ? 2000 : now);
    }
  }

  TEST_CASE("what a restored hub gets again is history, and the backlog beside it is not") {
    SiteDelivery site;
    site.add("k.t", {false, 10, 5, 10}, 10, 0);
    site.add("k.t", {true, 90, 5, 80}, 90, 85);
    site.add("k.t", {false, 91, 60, 80}, 91, 85);
    CHECK(site.tables["k.t"].is_history(30));
    CHECK_FALSE(site.tables["k.t"].is_history(70));
    CHECK_FALSE(site.add("k.t", {false, 99, 95, 99}, 99, 85));  // steady traffic costs no write
  }

  TEST_CASE("too many late series widen the review, and lose none") {
    alerts::Rewinds rewinds;
    for (uint32_t series = 0; series < 1000; ++series) rewinds.add(series, series * 7 % 1000);
    CHECK_LE(rewinds.by_series.size(), 256);
    for (uint32_t series = 0; series < 1000; ++series) CHECK_LE(rewinds.of(series), series * 7 % 1000);
  }

  TEST_CASE("marks, progress and late rows keep their bytes") {
    const BlockMark mark{false, 9, 6, 8, 5, 60};
    const SiteProgress progress{7, 9, 8, 6, 5};
    CHECK_EQ(to_hex(encode_block_mark(mark)), "0100120501053c");
    CHECK_EQ(to_hex(encode_site_progress(progress)), "010712010505");
    CHECK_EQ(to_hex(encode_progress_request({2, 3})), "010203");
    SiteDelivery site;
    site.add("t", mark, 10, 0);
    site.add(progress, {2, 3}, 10);
    CHECK_EQ(to_hex(encode_site_delivery(site)), "0101051401010703141014010174ffffffffffffffffff3c01140c10");
    CHECK_EQ(encode_site_delivery(*decode_site_delivery(encode_site_delivery(site))), encode_site_delivery(site));
    CHECK_EQ(to_hex(alerts::encode_late_rows({{TableId{}, {{{{1, 2}}, 3}, {{4, 5}}}}})),
             "0101" + std::string(32, '0') + "01010406010805");
  }
}

}  // namespace ringlet
