// The records of sites, and what a hub concludes from them.
#include <doctest/doctest.h>

#include "core/features/fleet/sites/diagnosis.h"
#include "core/features/fleet/sites/hub_addresses.h"
#include "core/features/fleet/sites/shared_windows.h"
#include "core/features/fleet/sites/site_list.h"

namespace ringlet::fleet {
namespace {

SiteToken north_token() {
  return {
      "north", "s", {{"hub", 443}}, {"plant"}, {"-----BEGIN CERTIFICATE-----\nAQID\n-----END CERTIFICATE-----\n", "x"}};
}

template <class T>
std::string hex_of_record(const T& record) {
  CHECK_EQ(to_bytes(from_bytes<T>(to_bytes(record)).value()), to_bytes(record));
  return to_hex(to_bytes(record));
}

struct ReportedSite {
  SiteRecord record;
  Timestamp now{1'000'000'000};
  void hears(SiteReport& report) {
    now.raw += 1'000'000;
    report.next_seconds = 10;
    report.last_answer = add_report(record, short_hash("h"), report, now);
  }
  SiteLine line() const { return summarize(std::make_shared<SiteRole>(SiteRole{"north", {}, "h"}), record, 0, now); }
};

}  // namespace

TEST_CASE("sites: the records keep their bytes") {
  const SiteReport report{1,  2,  {3}, Timestamp{4}, 5,  {6},           7,          "v",        Timestamp{8}, 9,
                          10, 11, 12,  {{"c", "t"}}, {}, Timestamp{13}, {{14, 15}}, Seconds{16}};
  CHECK_EQ(token_text(north_token()), "site-AQVub3J0aAFzAQVwbGFudAEBA2h1YoG7AgEDAQIDAAF4TM/KYg==");
  CHECK_EQ(hex_of_record(HubLinkEntry{north_token(), "n", 600, 900}),
           "0101056e6f72746801730105706c616e7401010368756281bb020103010203000178016e8384018258");
  CHECK_EQ(hex_of_record(SiteRecord{1, {{Timestamp{2}, Timestamp{3}, report, Timestamp{4}}}}),
           "010101040601010201030805010607017610090a0b0c010163017401001a010e0f200801000000");
  CHECK_EQ(hex_of_record(ReportAnswer{Timestamp{1}, {"x"}, {2, Timestamp{3}}, {}}), "01020206000001000178");
  CHECK_EQ(hex_of_record(SavedHub{Timestamp{1}, {{{2, Timestamp{3}}}, true}, {{"c", "k"}}}),
           "01020101010206010163016b");
  CHECK_EQ(hex_of_record(SiteReport{.dialed = {{1, 2}}}), "0200000000000000000000000000000000000001010200000000");
  CHECK_EQ(hex_of_record(SiteReport{.findings = {{"c", "t", HealthLevel::bad, "w"}},
                                    .setup = UpdateStatus{},
                                    .allows_diagnosis = true,
                                    .diagnosis_request = 3,
                                    .diagnosis = "d\n"}),
           "020000000000000000000000000001016301740201770000000000010302640a010000000000");
  CHECK_EQ(hex_of_record(ReportAnswer{.setup = {"t", "s"}, .diagnosis_request = 3}), "020000000000000174017303");
  CHECK_EQ(hex_of_record(SiteReport{.wants_time = true, .late_marks = {{"k.t", 1, {2, 3, 4, true}}}}),
           "0300000000000000000000000000000000000000000000000"
           "1036b2e7401040601");
  CHECK_EQ(hex_of_record(ReportAnswer{.trusted_time = Timestamp{1}}), "0300000000000000000002");
  CHECK_EQ(hex_of_record(SiteRecord{.rows_left_behind = 5}), "0200000100000005");
  CHECK_EQ(hex_of_record(SiteTimes{.replaced = Timestamp{1}}), "02000002");
  CHECK_EQ(hex_of_record(SiteTimes{.lost_earlier = {{1, 2}}, .lost_last = {{3, 4}}}), "03000000010102010304");
  CHECK_EQ(hex_of_record(HubMove{{{"a", 1}}, {{"b", 2}}}), "010101610101016202");
  CHECK_EQ(hex_of_record(WindowPart{{{"v", "x"}}}), "010101760178");
  CHECK_EQ(hex_of_record(SiteTimes{Timestamp{1}, Timestamp{2}}), "010204");
  CHECK_EQ(hex_of_record(MonthlyTraffic{1, {{"n", 2}}}), "010101016e02");
}

TEST_CASE("sites: a site depends on one node if all its known addresses lead there") {
  std::vector<HubNode> nodes{{{}, "10.0.0.7", "db-0", 9042}, {{}, "10.0.0.8", "", 9042}, {{}, "10.0.0.8", "", 9043}};
  const auto only = [&nodes](const std::vector<UplinkHost>& hosts) {
    std::vector<DialedAddress> dialed(hosts.size());
    std::ranges::transform(hosts, dialed.begin(), dialed_address);
    return only_node_dialed(dialed, nodes);
  };
  CHECK(only({{"10.0.0.7"}, {"db-0"}}) == &nodes[0]);
  CHECK(only({{"10.0.0.99"}, {"DB-0", 443}}) == &nodes[0]);
  CHECK(only({{"10.0.0.8", 9043}}) == &nodes[2]);
  CHECK(only({{"balancer"}}) == nullptr);
  CHECK(only(default_hub_addresses(nodes, "north")) == nullptr);
  nodes.resize(1);
  CHECK(only({{"db-0"}}) == nullptr);
  CHECK_EQ(default_hub_addresses(std::vector(20, nodes[0]), "north").size(), kTokenAddressesMax);
}

TEST_CASE("sites: a token survives line breaks, and a shortened one is rejected") {
  const std::string text = token_text(north_token());
  CHECK(parse_site_token(" " + text.substr(0, 20) + "\r\n" + text.substr(20) + "\n") == north_token());
  for (size_t size = 0; size + 2 < text.size(); ++size) CHECK_FALSE(parse_site_token(text.substr(0, size)));
}

TEST_CASE("sites: a report cannot hold control characters or long texts, or promise to stay away for ever") {
  SiteReport sent{.next_seconds = UINT64_MAX, .version = "\x1b[2J\n\xff"};
  sent.findings.assign(50, {"c", std::string(99, 'a') + "ä"});
  const SiteReport report = from_bytes<SiteReport>(to_bytes(sent)).value();
  CHECK_EQ(report.version.find_first_of("\x1b\n\xff"), std::string::npos);
  CHECK_EQ(report.findings.size(), 12);
  CHECK_EQ(report.findings[0].title, std::string(99, 'a'));
  CHECK_EQ(report.next_seconds, 86400);
}

TEST_CASE("sites: neither a ring nor a report from before a restart is a clone, but a restored copy is") {
  ReportedSite site;
  SiteReport one{.node = 1, .run = 1, .peers = {2}, .backlog_rows = 3},
      two{.node = 2, .run = 2, .peers = {1}, .backlog_rows = 4};
  SiteReport restarted = one, copy{.node = 9, .run = 9};
  restarted.run = 3;
  for (SiteReport* report : {&one, &two, &one, &two, &restarted, &one, &restarted, &two, &restarted})
    site.hears(*report);
  CHECK_EQ(site.line().state, SiteState::ok);
  CHECK_EQ(site.line().total.backlog_rows, 7);
  for (SiteReport* report : {&copy, &two, &copy, &two}) site.hears(*report);
  CHECK_EQ(site.line().state, SiteState::cloned);
  two.findings = {{"disk_full", "The disk is full.", HealthLevel::bad}};
  for (int i = 0; i < 40; ++i) site.hears(two);
  CHECK_EQ(site.line().state, SiteState::unhealthy);
  CHECK_EQ(facts_of({site.line()}).unhealthy.size(), 1);
}

TEST_CASE("sites: a silent box that returns after another is a clone, and a clock that is ahead shows at once") {
  ReportedSite site;
  SiteReport one{.node = 1, .run = 1, .clock = Seconds{12'000}}, two{.node = 1, .run = 2};
  site.hears(one);
  CHECK_EQ(site.line().state, SiteState::unhealthy);
  for (int i = 0; i < 40; ++i) site.hears(two);
  CHECK_EQ(site.line().state, SiteState::ok);
  for (int i = 0; i < 40; ++i) site.hears(one);
  CHECK_EQ(site.line().state, SiteState::cloned);
}

TEST_CASE("sites: each finding of a site is a cause at the hub, and so is a slow clock") {
  ReportedSite site;
  SiteReport report{
      .findings = {{"points_rejected", "Rejected."}, {"disk_full", "Full.", HealthLevel::bad, "0 B free."}},
      .clock = Seconds{5}};
  site.hears(report);
  const std::vector<FindingCause> causes = facts_of({site.line()}).causes;
  REQUIRE_EQ(causes.size(), 3);
  CHECK_EQ(causes[0].level, HealthLevel::bad);
  CHECK_EQ(causes[0].text, "Site north: Full. 0 B free.");
  CHECK_EQ(causes[1].code, "site_clock_behind");
  report = {.clock = Seconds{900}};
  site.hears(report);
  CHECK_EQ(site.line().state, SiteState::ok);
}

TEST_CASE("sites: a backlog is lost when another box takes over, but not when the same one joins again") {
  for (const uint32_t node : {1U, 2U}) {
    ReportedSite site;
    add_report(site.record, short_hash("earlier"), {.node = 1, .backlog_rows = 50}, site.now);
    SiteReport report{.node = node};
    for (int i = 0; i < 2; ++i) site.hears(report);
    CHECK_EQ(site.line().total.lost_rows, node == 1 ? 0 : 50);
  }
}

TEST_CASE("sites: a diagnosis is bounded and printable, and has no values or secrets") {
  CHECK_EQ(without_values("the node's key 'it's \"x' is 0xBEEF at smtps://u:p@example.com:1/hook?t=1 now"),
           "the node's key [...] is [...] at smtps://example.com:1/[...] now");
  CHECK_EQ(without_values("cut at 'a', 'secr"), "cut at [...]");
  std::vector<LogLine> lines(1000, {.component = "ring", .text = std::string(4000, '\x1b')});
  lines.front() = {.component = "node", .text = "the previous run crashed: addresses 0x12"};
  lines.push_back({.component = "audit", .text = "4711"});
  lines.push_back({.component = "query", .text = "took 1 s: UPDATE k.t SET v = 4711"});
  const std::string text = diagnosis_of_log(lines, "");
  CHECK(text.size() < kDiagnosisBytesMax / 2);
  CHECK((text.contains("addresses 0x12") && text.contains("took 1 s") && !text.contains("4711")));
  const SiteReport sent{.allows_diagnosis = true, .diagnosis = "a\r\n" + std::string(60000, '\x1b')};
  const std::string received = from_bytes<SiteReport>(to_bytes(sent)).value().diagnosis;
  CHECK_EQ(received.size(), kDiagnosisBytesMax);
  CHECK_EQ((text + received).find_first_of("\x1b\r"), std::string::npos);
}

TEST_CASE("sites: a forgotten report shows a restore, unless another node of the site may have overwritten it") {
  ReportedSite site;
  SiteReport report{.peers = {2}, .known_restore = 5'000'000'000};  // the hub's clock is behind
  site.hears(report);
  report.last_stored = Timestamp{site.now.raw + 1};
  CHECK_FALSE(detect_restore(site.record, report, {}, site.now));
  report.peers.clear();
  CHECK(detect_restore(site.record, report, {}, site.now));
  const HubRestores all = merged({{{report.known_restore, Timestamp{1}}}}, site.record.detected);
  CHECK_EQ(restores_since(all, report.known_restore, {}).to.raw, site.now.raw - 300'000'000);
}

TEST_CASE("sites: one that missed several restores goes back to the earliest, and one that joined later to none") {
  HubRestores restores;
  for (int64_t i = 1; i <= 30; ++i) add_restore(restores, {static_cast<uint64_t>(100 + i), Timestamp{i}});
  CHECK_EQ(restores_since(restores, 1, {}).to.raw, 1);
  CHECK_EQ(restores_since(restores, 128, {}).to.raw, 29);
  CHECK_EQ(restores_since(restores, 500, {}).to.raw, 30);
  CHECK_EQ(restores_since(restores, 130, {}).to.raw, INT64_MAX);
  CHECK_EQ(restores_since(restores, 0, Timestamp{200}).to.raw, INT64_MAX);
}

}  // namespace ringlet::fleet
