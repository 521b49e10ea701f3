// Values for each site, and the way back from a hub's setup.
#include <doctest/doctest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/json.h"
#include "core/catalog/access.h"
#include "core/env/seeded_rng.h"
#include "core/features/fleet/sites/records.h"
#include "core/features/ingest/service/rule_trial.h"
#include "core/features/ingest/sources/source.h"
#include "core/os/os_clock.h"
#include "core/query/ddl/schema_statements.h"
#include "net/admin/setup/setup_export.h"
#include "net/admin/setup/setup_variants.h"
#include "net/admin/setup/way_back.h"

namespace ringlet::http::site_setup_tests {
namespace {

constexpr const char* kValuedSource = "[[mqtt_source]]\nname = 's'\nurl = { value = 'broker' }\n";

struct PlannedSite {
  OsClock clock;
  Stamps stamps{clock, ShardId{0}, 1};
  SeededRng rng{1};
  SchemaPlanning planning{"", {{"datacenter1", 1}}, stamps, rng};
  setup::Surroundings around{planning, clock.wall()};
  CatalogState state =
      ringlet::apply({.format = kNewestFormat}, {{}, {PutRole{{RoleId{1}, "admin", true, true, "x"}}}}).value();

  void commit(const Result<SetupPlan>& plan) {
    REQUIRE_MESSAGE(plan, plan.error().detail);
    state = ringlet::apply(state, plan->command).value();
  }
  void apply(const std::string& text, uint64_t revision, bool is_tried, SetupAuthor author = SetupAuthor::hub) {
    auto file = read_setup_file("prune = true\nallow = ['discard-backlog', 'shorter-retention']\n" + text);
    REQUIRE_MESSAGE(file, file.error().detail);
    SetupOrder order{.file = *std::move(file), .author = author};
    order.file.revision = revision;
    if (is_tried) order.trial = [](const setup::Change&) { return Bytes("trial"); };
    Result<SetupPlan> plan = plan_setup(order, state, around);
    if (plan && author == SetupAuthor::hub) REQUIRE(plan_hub_records(order, state, around, *plan));
    commit(plan);
  }
  void pass() { commit(plan_passing(state, around)); }
  void store_by(const char* filter) { commit(plan_retiring(state, around, {filter})); }
  std::vector<std::string> go_back(const std::set<std::string>& queued_sources = {}) {
    const auto plan = plan_going_back(state, around, queued_sources, {});
    commit(plan);
    return plan->notes;
  }
  bool has(const char* text) const { return export_setup(state).contains(text); }

  std::string check(const std::string& text, const std::vector<std::string>& sites = {"*"}) const {
    const auto read = read_setup_template(text);
    if (!read) return read.error().detail;
    const auto checked = check_variants(*read, sites, around);
    return checked ? std::to_string(checked->count) + " variants" : checked.error().detail;
  }
};

std::string plant(const char* filter, const char* age, const char* broker) {
  return std::string("[[mqtt_rule]]\nkeyspace = 'k'\ntable = 't'\nfilter = '") + filter +
         "'\n[[table]]\ncql = \"ALTER TABLE k.t WITH retention = {'max_age': '" + age +
         "'}\"\n[[mqtt_source]]\nname = 's'\nurl = 'mqtt://" + broker + "'\n";
}

TEST_SUITE("site_setups") {
  TEST_CASE("a site's value wins over its pattern's and the default, and a list takes a list") {
    const std::string text =
        "[values]\nto = 'all@x'\n[values.'store-*']\nto = ['a@x', 'b@x']\n[values.store-7]\nto = 'seven@x'\n"
        "[[alert_destination]]\nname = 'm'\nurl = 'smtp://mail'\nmail_to = [{ value = 'to' }, 'ops@x']\n";
    const auto recipients = [&text](const char* site) {
      return read_setup_file(text, site).value().items.front().body->at("mail_to").dump();
    };
    CHECK_EQ(recipients("store-7"), R"(["seven@x","ops@x"])");
    CHECK_EQ(recipients("store-70"), R"(["a@x","b@x","ops@x"])");
    CHECK_EQ(recipients("depot"), R"(["all@x","ops@x"])");
  }

  TEST_CASE("signing checks every variant of 1,000 sites, and rejects values in secrets and in CQL") {
    const PlannedSite site;
    std::string text = std::string(kValuedSource) + "[values]\n";
    for (int n = 0; n < 1000; ++n)
      text += "s" + std::to_string(n) + " = { broker = 'mqtt://b" + std::to_string(n) + "' }\n";
    CHECK_EQ(site.check(text), "1000 variants");
    const std::string few = std::string(kValuedSource) + "[values]\na.broker = 'mqtt://a'\n";
    const std::pair<std::string, const char*> cases[] = {
        {few + "b.broker = 7", "line 6: \"url\" must be"},
        {few + "b.broker = 'mqt://b'", "mqtt_source s at the site b"},
        {std::string(kValuedSource) + "[values]\nbroker = 'mqtt://b:188400'", "mqtt_source s at the site *"},
        {"[[mqtt_source]]\nname = 's'\nurl = 'mqtt://b:188400'", "line 1: mqtt_source s"},
        {few + "b.brokr = 'mqtt://b'", "did you mean \"broker\""},
        {few + "b.broker = { file = 'f' }", "refers to a file"},
        {few + "'b*' = {}\n'bc*' = {}", "match the same sites"},
        {few + "'b c' = {}", "neither a site's name"},
        {few + "[[table]]\ncql = { value = 'broker' }", "is CQL"},
        {few + "[[role]]\nname = 'r'\ngrants = [{ value = 'broker' }]", "is CQL"},
        {few + "[[role]]\nname = 'r'\npassword = { value = 'broker' }", "is a secret"}};
    for (const auto& one : cases) CHECK_MESSAGE(site.check(one.first).contains(one.second), site.check(one.first));
    CHECK(site.check(few, {"a", "c"}).contains("lacks for the site c"));
    CHECK(read_setup_file("[[alert]]\nname = 'a'\nkind = 'silent'\ntags = { value = 'x' }"));
  }

  TEST_CASE("going back restores what people had made, and the replaced rule has never left") {
    PlannedSite site;
    site.apply(plant("cold/{unit}", "30d", "good"), 1, false);
    site.apply("[[alert]]\nname = 'a'\nkind = 'health'\nevery_seconds = 77\n", 1, false, SetupAuthor::file);
    const std::string before = export_setup(site.state);
    site.apply(plant("clod/{unit}", "7d", "bad") + "[[alert]]\nname = 'a'\nkind = 'health'\n[[role]]\nname = 'new'\n",
               2, true);
    CHECK((site.has("cold/") && site.has("clod/") && site.has("'30d'") && site.has("\"new\"")));
    SUBCASE("at once") {}
    SUBCASE("after the replaced rule has gone") {
      site.store_by("clod/{unit}");
      CHECK_FALSE(site.has("cold/"));
    }
    SUBCASE("after another setup on trial") { site.apply(plant("cool/{unit}", "6d", "worse"), 3, true); }
    CHECK(site.go_back().empty());
    CHECK_EQ(export_setup(site.state), before);
    CHECK(differences_from_stated(site.state).empty());

    site.apply(plant("ice/{unit}", "30d", "good") + "[[role]]\nname = 'new'\n", 4, true);
    site.store_by("ice/{unit}");
    site.pass();
    CHECK((!site.has("cold/") && site.has("\"new\"") && !site.state.entries->contains(setup::kTrialEntry)));
  }

  TEST_CASE("going back keeps tables, longer retention, backlogs and a person's change, and revives no access") {
    PlannedSite site;
    const std::string uplink = "[[uplink]]\nname = 'u'\ntables = [{ keyspace = 'k', table = 't' }";
    site.apply(plant("cold/{unit}", "30d", "good") + uplink + "]\nto = [{ host = 'good' }]\n" +
                   "[[role]]\nname = 'r'\ngrants = ['SELECT ON KEYSPACE k']\n",
               1, false);
    site.apply(plant("cold/{unit}", "90d", "bad") + uplink + ", { keyspace = 'k', table = 'more' }]\n" +
                   "to = [{ host = 'wrong' }]\n[[role]]\nname = 'r'\n[[mqtt_rule]]\nkeyspace = 'k'\ntable = 'more'\n"
                   "filter = 'more/{unit}'\n[[alert_destination]]\nname = 'd'\nurl = 'http://127.0.0.1'\n",
               2, true);
    site.apply("[[mqtt_source]]\nname = 's'\nurl = 'mqtt://mine'\n", 1, false, SetupAuthor::file);
    CHECK(differences_from_stated(site.state) == std::vector<std::string>{"mqtt_source s was changed"});
    CHECK(site.go_back() == std::vector<std::string>{"table k.t", "alert_destination d", "mqtt_source s", "uplink u",
                                                     "revoked rights of roles"});
    CHECK((site.has("'90d'") && site.has("TABLE k.more") && site.has("table = \"more\"") && site.has("mqtt://mine")));
    CHECK((!site.has("wrong") && !site.has("more/") && !site.has("SELECT ON")));
  }

  TEST_CASE("a replaced rule outlasts trials and further setups, until all its successors have stored readings") {
    PlannedSite site;
    site.apply(plant("cold/{unit}", "30d", "good"), 1, false);
    const std::string typo =
        plant("clod/{unit}", "30d", "good") + "[[mqtt_rule]]\nkeyspace = 'k'\ntable = 't'\nfilter = 'door/{unit}'\n";
    SUBCASE("with a trial") {
      site.apply(typo, 2, true);
      site.apply(typo, 3, true);
      site.pass();
    }
    SUBCASE("without one") { site.apply(typo, 3, false); }
    site.store_by("door/{unit}");
    CHECK(differences_from_stated(site.state) ==
          std::vector<std::string>{"mqtt_rule cold/{unit} stays until its successor stores a reading"});
    site.apply(plant("cool/{unit}", "30d", "good"), 4, false);
    CHECK((site.has("cold/") && !site.has("clod/")));
    site.store_by("cool/{unit}");
    CHECK((!site.has("cold/") && !site.has("door/") && differences_from_stated(site.state).empty()));

    site.apply("[[mqtt_rule]]\nkeyspace = 'k'\ntable = 'other'\nfilter = 'ice/{unit}'\n", 5, false);
    CHECK(site.has("cool/"));
    site.store_by("ice/{unit}");
    CHECK_FALSE(site.has("cool/"));
  }

  TEST_CASE("a shorter retention or TTL waits until the trial has passed, unless a person changes it meanwhile") {
    PlannedSite site;
    const auto file = [](const std::string& age, const std::string& ttl) {
      return "[[keyspace]]\ncql = \"CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', "
             "'replication_factor': 1} AND retention = {'max_age': '" +
             age + "'}\"\n[[mqtt_rule]]\nkeyspace = 'k'\ntable = 't'\nfilter = 'cold/{unit}'\n" +
             "[[table]]\ncql = 'ALTER TABLE k.t WITH default_time_to_live = " + ttl + "'\n";
    };
    site.apply(file("30d", "0"), 1, false);
    const std::string before = export_setup(site.state);
    site.apply(file("7d", "777"), 2, true);
    CHECK((export_setup(site.state) == before && differences_from_stated(site.state).empty()));
    SUBCASE("it passes") {
      site.pass();
      CHECK((site.has("'7d'") && site.has("= 777") && differences_from_stated(site.state).empty()));
    }
    SUBCASE("a person has changed it") {
      site.apply(file("90d", "0"), 1, false, SetupAuthor::file);
      site.pass();
      CHECK(site.has("'90d'"));
    }
  }

  TEST_CASE("pruning makes way for a renamed level, and a renamed source keeps its session") {
    PlannedSite site;
    const auto file = [](const std::string& level, const std::string& source) {
      return "[[mqtt_rule]]\nkeyspace = 'k'\nfilter = 'cold/{" + level + "}'\n[[mqtt_source]]\nurl = 'mqtt://b'\n" +
             "name = '" + source + "'\n";
    };
    site.apply(file("unit", "old"), 1, false);
    const std::string before = export_setup(site.state), id = ingest::sources_in(*site.state.entries).at(0).client_id();
    site.apply(file("box", "new"), 2, true);
    CHECK((site.has("{box}") && !site.has("{unit}") && !site.has("\"old\"")));
    CHECK_EQ(ingest::find_source(*site.state.entries, "new").value().client_id(), id);
    CHECK(site.go_back({"new"}).empty());
    CHECK_EQ(export_setup(site.state), before);
  }

  TEST_CASE("the records of a hub's setup keep their bytes") {
    const Bytes way = fleet::to_bytes(
        WayBack{{{"t", {"s", "e", true, 2}}}, {{"k", "a"}}, {3}, {"l"}, {"d"}, {{{"r", 4}}, {5}, {"o"}, {"w"}}});
    CHECK_EQ(to_hex(way), "0101017401730165010201016b0161010301016c0101640101017204010501016f010177");
    CHECK_EQ(fleet::to_bytes(fleet::from_bytes<WayBack>(way).value()), way);
    CHECK_EQ(to_hex(fleet::to_bytes(ingest::ProvenRules{{{"f", "e"}}})), "010101660165");
  }
}

}  // namespace
}  // namespace ringlet::http::site_setup_tests
