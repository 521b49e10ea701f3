// The pure decisions about trials and signing keys, and their bytes.
#include <doctest/doctest.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/env/seeded_rng.h"
#include "core/features/fleet/updates/rollout_plan.h"
#include "core/features/fleet/updates/setup_plan.h"
#include "core/features/fleet/updates/signing_keys.h"
#include "core/features/ingest/mqtt/mqtt_rule.h"
#include "core/features/ingest/sources/source.h"

namespace ringlet::trial_tests {
namespace {

using Verdict = TrialVerdict::Kind;

CatalogEntries entries_with(const std::vector<std::string>& filters) {
  CatalogEntries entries;
  for (const std::string& filter : filters) {
    const SetEntry entry = ingest::entry_of(ingest::MqttRule{.filter = filter, .keyspace = "k", .table = "t"});
    entries[entry.name] = entry.value.value_or("");
  }
  return entries;
}

SetEntry source_entry(const char* name) {
  ingest::MqttSource source;
  source.name = source.settings.broker.host = source.settings.client_id = name;
  source.settings.broker.port = 1883;
  return ingest::entry_of(source);
}

// One site that the hub judges, and that has begun to install firmware.
struct JudgedSite {
  ListedRollout rollout{{}, "id", {.board = "box"}};
  SiteCondition condition{.version = "0.4.0", .findings = {{"uplinks_stuck", "Old."}}, .report_s = 60, .pause_s = 60};
  RolloutSite site{.name = "north"};

  JudgedSite() {
    report(UpdateState::waiting, 0);
    site.state = UpdateState::installing;
    site.round = 1;
    report(UpdateState::done, 1000);
  }
  void report(UpdateState state, uint64_t now_s) {
    site = after_report_with_trial(site, rollout, {{}, "id", state, 100, ""}, condition, now_s);
  }
  std::string stopped() const { return reason_to_stop(rollout, std::vector{site}); }
};

struct Keys {
  SeededRngSource rng{1};
  std::string make() { return make_signing_key(rng).value(); }
  static std::string line(const std::string& key) { return public_key_line(key).value(); }
};

TEST_SUITE("trials") {
  TEST_CASE("the records of trials and keys keep their bytes") {
    const auto check = []<class T>(const T& record, const char* hex) {
      CHECK_EQ(to_hex(fleet::to_bytes(record)), hex);
      CHECK_EQ(to_hex(fleet::to_bytes(fleet::from_bytes<T>(fleet::to_bytes(record)).value())), hex);
    };
    check(SiteTrial{"i", 2, 3, {{"f"}, {{{"a"}, 4, "o"}}, {"s"}, {{"l", 5}}, {"t"}, "x"}, 1, "p", "k", "w"},
          "01016902010170016b01770101660101730101016104016f01016c05010174017803");
    check(SiteSetupRecord{1, 2, "s", {"c", "n", {"r"}, {{"o", 3}}}}, "02010201730163016e01017201016f03");
    check(fleet::ReportAnswer{.trials = {{"i", {5, true}}}}, "0400000000000000000001016901010500");
    const Bytes report = fleet::to_bytes(fleet::SiteReport{.setup_details = SetupDetails{true, "d", "k", true}});
    CHECK((report.front() == 4 && to_hex(report).ends_with("0000010164016b01")));
    CHECK_EQ(to_hex(encode_record(Rollout{.silent_s = 7, .trial_s = 9}, rollout_fields)), "02000000000a07010009");
    const RolloutSite site{.trial = {HubTrial::Phase::running, {"f"}, 2, 3, 4, 5, 6}};
    CHECK_EQ(to_hex(encode_record(site, rollout_site_fields)), "0200000000010101660203040506");
    CHECK_EQ(endorsement_text({2, {"*"}, "k", "s"}), "AQIBASoBawFz");
  }

  TEST_CASE("only a new warning that the change can have caused fails a trial") {
    const TrialBaseline baseline{{"mqtt_source_failing/old"}, {}, {"mqtt_source"}};
    const auto verdict = [&baseline](const char* code) {
      return judge_trial(baseline, trial_length(60, 10), {seconds(60), {}, {{code, "Title."}}}).kind;
    };
    CHECK(verdict("mqtt_source_failing/new") == Verdict::failed);
    for (const char* code : {"mqtt_source_failing/old", "alerts_failing", "disk_nearly_full"})
      CHECK(verdict(code) == Verdict::passed);
    CHECK(judge_trial(baseline, trial_length(60, 10), {seconds(59)}).kind == Verdict::running);
    CHECK(judge_trial(baseline, trial_length(60, 10), {seconds(59), seconds(36)}).kind == Verdict::failed);
    CHECK(judge_trial(baseline, trial_length(60, 10), {seconds(61), seconds(5)}).kind == Verdict::running);
    CHECK(judge_trial(baseline, trial_length(0, 10), {seconds(59), seconds(36)}).kind == Verdict::passed);
  }

  TEST_CASE("a trial waits for a slow flow, fails for a stopped one, and expects nothing of a rare one") {
    const auto verdict = [](uint64_t pause_s, int64_t elapsed_s, int64_t delivered_s) {
      TrialFacts facts{seconds(elapsed_s)};
      if (delivered_s > 0) facts.delivered["a"] = seconds(delivered_s);
      return judge_trial({{}, {{{"a"}, pause_s}}}, trial_length({}, 900), facts).kind;
    };
    CHECK(verdict(1000, 900, 0) == Verdict::running);
    CHECK(verdict(1000, 1000, 990) == Verdict::passed);
    CHECK(verdict(1000, 3001, 0) == Verdict::failed);
    CHECK(verdict(10, 300, 5) == Verdict::failed);
    CHECK(verdict(7200, 900, 0) == Verdict::passed);

    ReadingFlow flow;
    for (uint64_t count = 1; count <= 3; ++count) {
      CHECK_FALSE(flow.usual_pause_s(Instant{} + seconds(25)));
      flow.note(count, Instant{} + seconds(10 * static_cast<int64_t>(count)));
    }
    CHECK_EQ(flow.usual_pause_s(Instant{} + seconds(40)).value_or(0), 11);
    CHECK_FALSE(flow.usual_pause_s(Instant{} + seconds(100)));
  }

  TEST_CASE("a replaced rule passes its readings on to its successor, and those of a removed one are meant to end") {
    const auto expected = [](const std::vector<std::string>& filters) {
      std::set<std::string> all;
      const CatalogEntries before = entries_with({"cold/+", "door/+"}), after = entries_with(filters);
      for (const ExpectedFlow& one : flows_after({{{rule_flow("cold/+")}, 5}}, {before, after, {}, {}}))
        all.insert(one.flows.begin(), one.flows.end());
      return all;
    };
    CHECK(expected({"clod/+", "doors/+"}) == std::set{rule_flow("clod/+")});
    CHECK(expected({"cold/+"}) == std::set{rule_flow("cold/+")});
    CHECK(expected({"door/+"}).empty());
  }

  TEST_CASE("a trial fails if an alert's table loses the rule that was filling it") {
    const auto fault = [](const std::vector<std::string>& filters, const char* flowing, const char* moved = nullptr) {
      const CatalogEntries before = entries_with({"cold/+", "door/+"});
      CatalogEntries after = entries_with(filters);
      if (moved != nullptr)
        after[std::string(ingest::kMqttEntryPrefix) + moved] = ingest::encode_rule({.keyspace = "k", .table = "other"});
      const setup::Change change{before, after, {"mqtt_rule"}, {}, {}, {}, {{"k.t", "warm"}}};
      return baseline_for({.flowing = {{rule_flow(flowing), 0}}}, change, true).fault;
    };
    CHECK(fault({"door/+"}, "cold/+", "cold/+").starts_with("the alert warm would get no more readings"));
    CHECK(fault({}, "cold/+").contains("cold/+ no longer fills k.t"));
    CHECK(fault({"door/+"}, "door/+", "cold/+").empty());
    CHECK(fault({"cool/+"}, "cold/+").empty());
    CHECK(fault({}, "none").empty());
  }

  TEST_CASE("a narrower rule continues a flow, but must not take readings from an alert to a table without one") {
    const CatalogEntries before = entries_with({"cold/+"});
    CatalogEntries after = before;
    after[std::string(ingest::kMqttEntryPrefix) + "cold/a"] = ingest::encode_rule({.keyspace = "k", .table = "other"});
    const auto verdict = [&](const std::map<std::string, std::string>& alerts) {
      const TrialBaseline baseline = baseline_for({.flowing = {{rule_flow("cold/+"), 1}}},
                                                  {before, after, {"mqtt_rule"}, {}, {}, {}, alerts}, true);
      return judge_trial(baseline, trial_length(60, 10),
                         {.elapsed = seconds(60), .delivered = {{rule_flow("cold/a"), seconds(59)}}});
    };
    CHECK(verdict({}).kind == Verdict::passed);
    CHECK(verdict({{"k.t", "warm"}, {"k.other", "hot"}}).kind == Verdict::passed);
    CHECK(verdict({{"k.t", "warm"}})
              .reason.starts_with("the alert warm would miss the readings that the MQTT rule cold/a"));
  }

  TEST_CASE("a rule that is bound to another source expects readings of that one") {
    const auto bound_to = [](const char* name) {
      CatalogEntries entries;
      for (const SetEntry& entry :
           {ingest::entry_of(ingest::MqttRule{.filter = "cold/+", .keyspace = "k", .table = "t", .sources = {name}}),
            source_entry("old"), source_entry("new")})
        entries[entry.name] = entry.value.value_or("");
      return entries;
    };
    const auto verdict = [&](const char* name, const char* delivering) {
      const CatalogEntries before = bound_to("old"), after = bound_to(name);
      const TrialBaseline baseline =
          baseline_for({.flowing = {{source_flow("old"), 1}}}, {before, after, {"mqtt_rule"}, {}}, false);
      return judge_trial(baseline, trial_length(60, 10),
                         {.elapsed = seconds(60), .delivered = {{source_flow(delivering), seconds(59)}}})
          .kind;
    };
    CHECK(verdict("new", "new") == Verdict::passed);
    CHECK(verdict("new", "old") == Verdict::failed);
    CHECK(verdict("@listener", "none") == Verdict::passed);
  }

  TEST_CASE("a box that has taken over can apply its revision again, but no older one") {
    const auto state = [](uint64_t revision) {
      return judge_setup(UpdateManifest{.built_s = revision, .parts = {{.sha256 = "s"}}, .sites = {"*"}}, "north",
                         {5, 5})
          .state;
    };
    CHECK((state(5) == UpdateState::offered && state(4) == UpdateState::rejected));
  }

  TEST_CASE("a hub tries firmware and the sites of earlier releases, and widens only after a pass") {
    JudgedSite good;
    CHECK((good.site.is_on_trial() && !may_begin(good.rollout, std::vector{good.site})));
    good.report(UpdateState::done, 1060);
    CHECK((good.site.state == UpdateState::done && may_begin(good.rollout, std::vector{good.site})));

    JudgedSite dry;
    dry.condition.lag_s = 200;
    dry.report(UpdateState::done, 1200);
    CHECK(dry.stopped().contains("it has stored no reading"));

    JudgedSite warned;
    warned.condition.findings.push_back({"crashed", "It has crashed."});
    for (int report = 0; report < 2; ++report) warned.report(UpdateState::done, 1060);
    CHECK_EQ(warned.stopped(), "the site north has not gone back, although it reports crashed: It has crashed.");
    CHECK_FALSE(without_site(warned.stopped()).contains("north"));
    ++warned.rollout.round;
    warned.report(UpdateState::done, 1120);
    CHECK((warned.stopped().empty() && warned.site.state == UpdateState::done));
  }

  TEST_CASE("only the offline key replaces a key, revisions count for each key, and a retired key never returns") {
    Keys keys;
    const std::string daily = keys.make(), offline = keys.make(), next = keys.make(), other = keys.make();
    const std::string trusted = public_key_pem(Keys::line(offline)).value();
    SiteSetupRecord record = with_owners_key({kSetupRevisionMax, kSetupRevisionMax}, Keys::line(daily));
    const auto endorsed = [&](const std::string& key, uint64_t revision, const std::string& by,
                              const char* site = "*") {
      const Endorsement made = endorse_key(Keys::line(key), revision, {site}, by).value();
      const Bytes head = sign_setup("", 1, {"*"}, key, true, made).value();
      const UpdateManifest manifest = read_unverified_update_head(head, UpdateKind::setup).value();
      CHECK(manifest.has_values);
      return with_endorsed_key(record, manifest.endorsement.value_or(Endorsement{}), trusted, "north");
    };
    CHECK_FALSE(endorsed(next, 5, daily));
    CHECK_FALSE(endorsed(next, 5, offline, "south"));
    record = endorsed(next, 5, offline).value();
    CHECK((record.keys.current == Keys::line(next) && record.begun == 0));
    CHECK(endorsed(next, 5, offline).value() == record);
    CHECK_FALSE(endorsed(other, 5, offline));
    CHECK_FALSE(endorsed(daily, 6, offline));

    record.begun = 7;
    record = with_owners_key(record, Keys::line(other));
    CHECK((record.keys.current == Keys::line(other) && record.begun == 0));
    CHECK(with_owners_key(record, Keys::line(daily)) == record);
    CHECK_FALSE(endorsed(next, 5, offline));
    CHECK_EQ(with_owners_key(record, Keys::line(next)).begun, 7);
  }
}

}  // namespace
}  // namespace ringlet::trial_tests
