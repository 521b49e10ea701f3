// Through which time origins have delivered their rows, and what an answer says about that.
#include "core/query/origins.h"

#include <doctest/doctest.h>

#include "core/features/fleet/intake/site_delivery.h"
#include "core/features/ingest/sources/holders.h"
#include "core/features/rollup/rollup_end.h"
#include "core/features/rollup/rollup_progress.h"
#include "core/features/uplink/backlog/debt.h"
#include "core/peer/peer_envelope.h"
#include "core/query/own_origins.h"
#include "net/mqtt/queue_probe.h"

namespace ringlet {
namespace {

constexpr int64_t kOriginDay = 86'400'000, kOriginDec20 = 1'797'724'800'000, kOriginMinute = 60'000;
constexpr TimeSpan kOriginDecember{kOriginDec20 - (19 * kOriginDay), kOriginDec20 + (12 * kOriginDay) - 1};

TableOrigins table_fed_by(std::vector<Origin> origins, int64_t window_ms = 0) {
  return {{{std::make_shared<const OriginList>(std::move(origins)), table_scope("k", "t"), table_scope("k", "")}},
          window_ms};
}

TableOrigins table_fed_by(const SiteStanding& north, int64_t now_ms, const SiteRemarks& remarks = {}) {
  std::vector<Origin> origins;
  north.list_origins("north", remarks, now_ms, origins);
  return table_fed_by(std::move(origins));
}

Instant origin_second(int64_t second) { return Instant{} + seconds(second); }

}  // namespace

TEST_SUITE("origins") {
  TEST_CASE("a limited login gets the facts without commands for administrators") {
    const TableOrigins table = table_fed_by(
        {{.sites = {"north"}, .state = Origin::State::overdue, .through_ms = kOriginDec20, .lost = {kOriginDecember}}});
    const std::string text = for_limited_login(table.warning(kOriginDecember, {}));
    CHECK(text.contains("is overdue"));
    CHECK(text.contains("has lost rows"));
    CHECK(text.ends_with(" UTC. The operator can tell you more"));
    CHECK_FALSE(text.contains("ringlet"));
    CHECK_EQ(for_limited_login(""), "");
  }

  TEST_CASE("a warning names the late site, and only for its series and for times that it has not delivered") {
    const TableOrigins table =
        table_fed_by({{.sites = {"north"}, .state = Origin::State::overdue, .through_ms = kOriginDec20},
                      {.sites = {"south"}, .through_ms = kOriginDec20}});
    CHECK_EQ(table.warning(kOriginDecember, {}),
             "The result may be incomplete: the site north is overdue and has delivered its rows only through "
             "2026-12-20 00:00:00 UTC. Check `ringlet site list`");
    CHECK_EQ(table.warning({0, kOriginDec20 - 1}, {}), "");
    const SiteFilter south = [](const std::string&, const std::string& site) { return site == "south"; };
    CHECK_EQ(table.warning(kOriginDecember, south), "");
    CHECK(table.missing_proof(kOriginDecember, south).contains("the site south has delivered its rows only through"));
    CHECK_EQ(table.missing_proof({0, kOriginDec20 - 1}, {}), "");
    CHECK_EQ(table.completeness().overdue, "the site north");
    CHECK_EQ(table.completeness(std::vector<std::string>{"south"}).overdue, "");
  }

  TEST_CASE("a loss matters within its times and its tables, and a roll-up's row covers its whole window") {
    Origin source{.kind = Origin::Kind::source,
                  .name = "plant",
                  .through_ms = kOriginDec20 + kOriginDay,
                  .lost = {{kOriginDec20 + kOriginMinute, kOriginDec20 + (2 * kOriginMinute)}}};
    CHECK(table_fed_by({source}).warning(kOriginDecember, {}).contains("the MQTT source plant has lost rows between"));
    CHECK_EQ(table_fed_by({source}).warning({0, kOriginDec20}, {}), "");
    CHECK_NE(table_fed_by({source}, kOriginDay).warning({0, kOriginDec20}, {}), "");
    source.scopes = {table_scope("k", "other")};
    CHECK_EQ(table_fed_by({source}).warning(kOriginDecember, {}), "");
  }

  TEST_CASE("a thousand late sites make a short warning, and healthy ones are not even visited") {
    std::vector<Origin> sites;
    for (int i = 0; i < 1000; ++i) sites.push_back({.sites = {"s" + std::to_string(i)}, .through_ms = kOriginDec20});
    size_t asked = 0;
    const SiteFilter counts = [&asked](const std::string&, const std::string&) { return ++asked > 0; };
    CHECK_EQ(table_fed_by(sites).warning({}, counts), "");
    CHECK_EQ(asked, 0);
    for (Origin& site : sites) site.state = Origin::State::overdue;
    const std::string warning = table_fed_by(sites).warning({}, {});
    CHECK(warning.contains("and 980 more"));
    CHECK_LT(warning.size(), 1000);
  }

  TEST_CASE("spans that exceed their limit become wider, and lose no time") {
    TimeSpans spans;
    for (int64_t i = 0; i < 100; ++i) add_span(spans, {i * 37 % 100 * 10, (i * 37 % 100 * 10) + 1});
    CHECK_LE(spans.size(), kLostSpansMax);
    for (int64_t time = 0; time < 1000; time += 10)
      CHECK(std::ranges::any_of(spans, [time](const TimeSpan& span) { return span.contains(time); }));
  }

  TEST_CASE("an idle site's reports confirm last month, and a missing report makes it overdue") {
    SiteStanding site;
    CHECK(table_fed_by(site, kOriginDec20).missing_proof({0, 1}, {}).contains("has sent no progress"));
    CHECK_EQ(table_fed_by(site, kOriginDec20).warning({}, {}), "");
    site.add({.node = 1, .next_seconds = 900}, kOriginDec20);
    CHECK_EQ(table_fed_by(site, kOriginDec20 + (19 * kOriginMinute)).warning({}, {}), "");
    CHECK_EQ(table_fed_by(site, kOriginDec20).missing_proof({0, kOriginDec20 - kOriginMinute}, {}), "");
    CHECK(table_fed_by(site, kOriginDec20 + (25 * kOriginMinute)).warning({}, {}).contains("north is overdue"));
    // Its standing has expired.
    CHECK(table_fed_by({}, kOriginDec20, {kOriginDec20 - (40 * kOriginDay)}).warning({}, {}).contains("2026-11-10"));
  }

  TEST_CASE("a site of 0.3.0 stays unknown, and one of 0.4.0 shows its backlog and its losses in its reports") {
    SiteStanding oldest, older;
    oldest.add({.node = 1, .next_seconds = 900, .sends_progress = false}, kOriginDec20);
    CHECK_NE(table_fed_by(oldest, kOriginDec20).missing_proof({0, 1}, {}), "");
    CHECK_EQ(table_fed_by(oldest, kOriginDec20).warning({}, {}), "");
    int64_t now = kOriginDec20;
    older.add({.node = 1, .next_seconds = 900}, now);
    for (int round = 0; round < 4; ++round) {  // it always has a few rows on their way
      now += 15 * kOriginMinute;
      older.add({.node = 7, .clock_ms = now, .through_ms = now - 5000, .last_write_ms = now}, 0, now);
      older.add({.node = 1, .next_seconds = 900, .has_backlog = true}, now);
      CHECK_EQ(table_fed_by(older, now).warning({}, {}), "");
    }
    older.add({.node = 1, .next_seconds = 900, .has_backlog = true}, now += 15 * kOriginMinute);
    CHECK(table_fed_by(older, now).warning({}, {}).contains("north is lagging"));
    older.add({.node = 1, .next_seconds = 900, .lost_rows = 3}, now += 15 * kOriginMinute);
    CHECK(table_fed_by(older, now).warning({}, {}).contains("lost rows between 2026-12-20 00:59:55"));
    CHECK_EQ(table_fed_by(older, now).warning({0, kOriginDec20}, {}), "");
  }

  TEST_CASE("a site of several nodes is complete without a dead one, and a replaced box leaves a gap") {
    SiteStanding site, at_other_hub_node;
    site.add({.node = 1, .peers = {2}, .next_seconds = 60}, kOriginDec20);
    const int64_t now = kOriginDec20 + kOriginDay;
    at_other_hub_node.add({.node = 2, .peers = {1}, .next_seconds = 60}, now);
    site.merge(at_other_hub_node);
    CHECK_EQ(table_fed_by(site, now).missing_proof({0, now - kOriginMinute}, {}), "");
    site.add({.node = 3, .next_seconds = 60}, now + kOriginDay);
    site.merge(at_other_hub_node);
    CHECK_EQ(table_fed_by(site, now + kOriginDay).warning({}, {}), "");
    CHECK(table_fed_by(site, now + kOriginDay, {.has_left_rows = true})
              .warning({now + kOriginMinute, now + kOriginMinute}, {})
              .contains("the previous box of the site north has lost rows"));
  }

  TEST_CASE("after a hub's start, a site of 0.4.0 proves nothing until it has checked the hub and has sent all again") {
    SiteStanding site;
    int64_t now = kOriginDec20;
    site.add({.node = 1, .next_seconds = 900}, now);
    const int64_t started = now += kOriginMinute;
    const auto proves = [&] {
      now += kOriginMinute;
      site.add({.node = 7, .clock_ms = now, .through_ms = now}, 0, now, started);
      return table_fed_by(site, now).missing_proof({0, started}, {}).empty();
    };
    CHECK_FALSE(proves());
    CHECK_EQ(table_fed_by(site, now).warning({}, {}), "");
    CHECK_EQ(table_fed_by(site, now).completeness().through_ms, now);
    site.add({.node = 1, .next_seconds = 900, .has_backlog = true, .restored_to_ms = kOriginDec20}, now, started);
    CHECK_FALSE(proves());
    site.add({.node = 1, .next_seconds = 900, .has_backlog = true}, now, started);
    CHECK_FALSE(proves());
    site.add({.node = 1, .next_seconds = 900}, now, started);
    CHECK(proves());
  }

  TEST_CASE("a drained queue counts at the hub only once the uplink has sent it") {
    const auto source_at = [](int64_t through_ms, Origin::State state) {
      Upstream upstream;
      upstream.add({Origin::Kind::source, "plant", {}, {}, state, through_ms, through_ms}, 5, true);
      return upstream;
    };
    UpstreamHistory history;
    history.add(origin_second(1), source_at(100, Origin::State::overdue));
    for (int64_t second = 3; second < 200; ++second)
      history.add(origin_second(second), source_at(1000 * second, Origin::State::current));
    const Upstream waiting = history.as_of(origin_second(2));
    CHECK_EQ(waiting.live_ms, 100);
    CHECK_EQ(waiting.troubled.size(), 1);
    const Upstream sent = history.as_of(kNever);
    CHECK_EQ(sent.live_ms, 199'000);
    CHECK(sent.troubled.empty());
  }

  TEST_CASE("a queue that is drained just after a start holds the hub's alerts back until it is sent") {
    UpstreamHistory history;
    history.add(origin_second(1), {.is_known = false, .live_ms = 100});
    history.add(origin_second(2), {.is_known = false, .live_ms = 100});
    CHECK_FALSE(history.as_of(kNever).is_known);
    history.add(origin_second(4), {.live_ms = 4000});
    const Upstream waiting = history.as_of(origin_second(3));
    CHECK(waiting.is_known);
    CHECK_EQ(waiting.live_ms, 100);
    CHECK_EQ(history.as_of(kNever).live_ms, 4000);
  }

  TEST_CASE("a regional hub with too many late sites passes the others on as one") {
    Upstream upstream;
    for (int i = 0; i < 100; ++i)
      upstream.add({.sites = {std::to_string(i)}, .state = Origin::State::overdue, .through_ms = 200 - i}, 5, true);
    CHECK_EQ(upstream.troubled.size(), kUpstreamOriginsMax);
    CHECK(upstream.troubled.back().sites.empty());
    CHECK_EQ(upstream.troubled.back().through_ms, 101);
  }

  TEST_CASE("a region with too many slow sites holds all series back for the others, and its holds keep their bytes") {
    Upstream upstream;
    for (int i = 0; i < 1000; ++i) upstream.add_hold({{std::to_string(i)}, {}, 2000 - i, 600});
    CHECK_EQ(upstream.holds.size(), kAlertHoldsMax);
    CHECK(
        (upstream.holds[0].is_common() && upstream.holds[0].live_ms == 1001 && upstream.holds[0].round_seconds == 600));

    const SiteProgress progress{7, 9, 2, 6, 5, ProgressDetails{.holds = {{.live_ms = 8}, {{"s"}, {4}, 2, 60, "c"}}}};
    const Bytes sent = encode_site_progress(progress);
    CHECK_EQ(to_hex(sent), "0207120d050500110800000200000800000101730104023c0163");
    CHECK_EQ(encode_site_progress(decode_site_progress(sent).value()), sent);
    SiteDelivery site;
    site.add(progress, {}, 9);
    site.standing.add(progress, 0, 9);
    const Bytes stored = encode_site_delivery(site);
    CHECK(to_hex(stored).ends_with("070200000800000101730104023c0163"));
    CHECK_EQ(decode_site_delivery(stored).value().slowest_node(9)->holds.at(1).cause, "c");
  }

  TEST_CASE("rows that wait or are lost count from the time of their reading") {
    ShardDebt debt;
    const Timestamp wall{1000 * kOriginDec20};
    debt.note_write(origin_second(1), kOriginDec20 - kOriginDay);
    debt.note_write(origin_second(2), 5);  // from a device without a clock
    debt.publish({origin_second(1), wall}, {}, origin_second(3), wall, seconds(30));
    CHECK_EQ(debt.oldest_ms.load(), kOriginDec20 - kOriginDay);
    debt.publish({}, {.losses = {1, wall, wall}}, origin_second(4), wall, seconds(30));
    CHECK_EQ(debt.oldest_ms.load(), INT64_MAX);
    CHECK_EQ(debt.lost_first_ms.load(), kOriginDec20 - kOriginDay);
    CHECK_EQ(debt.lost_last_ms.load(), kOriginDec20);
  }

  TEST_CASE("a broker confirms nothing while its window stays full, or before its messages are stored") {
    mqtt::QueueProbe probe;
    const auto round = [&probe](int64_t second, size_t messages) {
      probe.note_ping(origin_second(second), 0, true);
      for (size_t i = 1; i <= messages; ++i) probe.note_message(true, i);
      probe.note_pong();
      if (messages > 0) CHECK_FALSE(probe.take_confirmation(origin_second(second)));
      for (size_t i = 0; i < messages; ++i) probe.note_settled();
      return probe.take_confirmation(origin_second(second));
    };
    for (int64_t second = 1; second < 600; ++second) CHECK_FALSE(round(second, 20));
    CHECK(round(600, 3) == origin_second(600));
    CHECK(round(630, 20) == origin_second(630));  // a burst is no outage
    probe.note_ping(origin_second(660), 0, true);
    CHECK_FALSE(probe.is_caught_up(origin_second(670)));
  }

  TEST_CASE("a roll-up lags until its first scan has ended, and while it fails") {
    RollupProgress progress;
    const auto state = [&progress](int64_t second) { return progress.rollups[{}].state(origin_second(second)); };
    progress.note({}, {origin_second(1), kOriginDec20}, false, false);
    CHECK(state(1) == Origin::State::lagging);
    progress.note({}, {origin_second(2), kOriginDec20}, false, true);
    CHECK(state(70) == Origin::State::current);
    progress.note({}, {origin_second(70), kOriginDec20 + kOriginDay}, true, true);
    CHECK(state(70) == Origin::State::lagging);
    CHECK(state(700) == Origin::State::overdue);
    CHECK_EQ(progress.rollups[{}].finished.through_ms, kOriginDec20);
  }

  TEST_CASE("the details of progress, a site's standing and a source's progress keep their bytes") {
    CHECK_EQ(table_scope("k", "t"), 1823364272);
    const Origin source{Origin::Kind::source, "p", {"s"}, {4}, Origin::State::lagging, 5, 6, {{1, 2}}};
    const SiteProgress progress{7, 9, 8, 6, 5, ProgressDetails{3, 7, true, true, false, {{2, 3}}, {source}}};
    const Bytes sent = encode_site_progress(progress);
    CHECK_EQ(to_hex(sent), "020712010505030303010203010102017001017301040506010102");
    CHECK_EQ(encode_site_progress(decode_site_progress(sent).value()), sent);
    CHECK_EQ(to_hex(encode_progress_request({2, 3, 4, 5})), "020203040500");
    CHECK_EQ(to_hex(encode_rollup_end({10, 20})), "010a14");
    SiteDelivery site;
    site.standing.add(progress, 0, 9);
    site.standing.add({.node = 3, .next_seconds = 60, .has_backlog = true, .lost_rows = 1}, 10);
    const Bytes stored = encode_site_delivery(site);
    CHECK_EQ(
        to_hex(stored),
        "0200000000000001033c05010f0a0708060000070afe800000000000000001020301010201700101730104050601010201030a00");
    CHECK_EQ(encode_site_delivery(decode_site_delivery(stored).value()), stored);
    const ingest::SourceProgress of_source{9, true, {{1, 2}}, {{3, 4}}};
    CHECK_EQ(to_hex(ingest::encode_source_progresses({{"p", of_source}})), "01010170090101010201030400");
    const Bytes report = ingest::encode_sources_report({7, true, {{"p", {.progress = of_source}}}, true});
    CHECK_EQ(to_hex(report.substr(kPeerMessageTagOffset)),
             "93020701010170" + std::string(52, '0') + "0901010102010304");
    CHECK_EQ(ingest::encode_sources_report(ingest::decode_sources_report(report).value()), report);
  }
}

}  // namespace ringlet
