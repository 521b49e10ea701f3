// Values for each site, and the way back from a hub's setup.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/base/json.h"
#include "core/catalog/access.h"
#include "core/env/seeded_rng.h"
#include "core/features/fleet/sites/records.h"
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
  std::vector<std::string> go_back() {
    const auto plan = plan_going_back(state, around, {}, {});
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
    CHECK((site.has("cold/") && site.has("clod/") && site.has("'7d'") && site.has("\"new\"")));
    SUBCASE("at once") {}
    SUBCASE("after the replaced rule has gone") {
      site.commit(plan_going_on(site.state, site.around, false));
      CHECK_FALSE(site.has("cold/"));
    }
    SUBCASE("after another setup on trial") { site.apply(plant("cool/{unit}", "6d", "worse"), 3, true); }
    CHECK(site.go_back().empty());
    CHECK_EQ(export_setup(site.state), before);
    CHECK(differences_from_stated(site.state).empty());

    site.apply(plant("ice/{unit}", "30d", "good") + "[[role]]\nname = 'new'\n", 4, true);
    site.commit(plan_going_on(site.state, site.around, true));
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
    CHECK(site.go_back() == std::vector<std::string>{"table k.t", "alert_destination d", "mqtt_source s", "uplink u"});
    CHECK((site.has("'90d'") && site.has("TABLE k.more") && site.has("table = \"more\"") && site.has("mqtt://mine")));
    CHECK((!site.has("wrong") && !site.has("more/") && !site.has("SELECT ON")));
  }

  TEST_CASE("the records of a hub's setup keep their bytes") {
    const Bytes way =
        fleet::to_bytes(WayBack{{{"t", {"s", "e", true, 2}}}, {{"k", "a"}}, {3}, {"o"}, {{{"r", 4}}, {5}}});
    CHECK_EQ(to_hex(way), "0101017401730165010201016b0161010301016f01010172040105");
    CHECK_EQ(fleet::to_bytes(fleet::from_bytes<WayBack>(way).value()), way);
  }
}

}  // namespace
}  // namespace ringlet::http::site_setup_tests
