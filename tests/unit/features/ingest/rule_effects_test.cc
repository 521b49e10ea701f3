// What an MQTT rule means for other tables: lost topics, names that differ only in case, and series that two sources fill.
#include <doctest/doctest.h>

#include "core/features/ingest/mixed_series.h"
#include "core/features/ingest/mqtt/lost_topics.h"
#include "core/features/ingest/mqtt/twin_names.h"
#include "tests/unit/features/ingest/ingest_kit.h"

namespace ringlet::ingest {
namespace {

// Like "old a/b;", for each table that loses topics.
std::string losses_to(const MqttRule& rule, std::initializer_list<MqttRule> others) {
  CatalogEntriesRef before = std::make_shared<CatalogEntries>();
  for (const MqttRule& other : others) before = with_entry(*before, entry_of(other)).value();
  const CatalogEntriesRef after = with_entry(*before, entry_of(rule)).value();
  std::string text;
  for (const LostTopics& loss : lost_topics(rules_in(*before), rules_in(*after), rule.filter))
    text += loss.loser.table + " " + loss.topics + ";";
  return text;
}

TEST_SUITE("mqtt rule effects") {
  TEST_CASE("a table loses only the topics that it got before, and that now go elsewhere") {
    const MqttRule wide{"s/{c}/pump", "k", "wide"}, all{"#", "k", "all"}, narrow{"s/a/pump", "k", "narrow"};
    CHECK_EQ(losses_to(narrow, {wide, all}), "wide s/a/pump;");
    CHECK_EQ(losses_to({"s/a/#", "k", "a"}, {wide, all}), "wide s/a/pump;all s/a/#;");
    CHECK_EQ(losses_to(wide, {narrow}), "");
    CHECK_EQ(losses_to({"s/a/pump", "k", "wide"}, {wide}), "");
    MqttRule north = wide, south = narrow;
    north.sources = {"north"};
    south.sources = {"south"};
    CHECK_EQ(losses_to(south, {north}), "");
    CHECK_EQ(losses_to(north, {wide}), "wide s/+/pump;");
  }

  TEST_CASE("a rule takes the spelling of an existing table, and twins are found") {
    const SchemaRef schema =
        schema_of({"CREATE TABLE k.cold (a int PRIMARY KEY)", "CREATE TABLE k.hot (a int PRIMARY KEY)",
                   "CREATE TABLE k.\"Hot\" (a int PRIMARY KEY)"});
    CHECK_EQ(with_existing_names(*schema, {"a", "K", "Cold"})->target(), "k.cold");
    CHECK_EQ(with_existing_names(*schema, {"a", "K", "New"})->target(), "k.New");
    CHECK_EQ(with_existing_names(*schema, {"a", "k", "Hot"})->target(), "k.Hot");
    CHECK_FALSE(with_existing_names(*schema, {"a", "k", "HOT"}));
    const MqttRule rules[] = {{"a", "k", "cold"}, {"b", "k", "Hot"}};
    const std::vector<TwinName> twins = twin_names(*schema, rules);
    REQUIRE_EQ(twins.size(), 1);
    CHECK((twins[0].filled == "k.\"Hot\"" && twins[0].twin == "k.hot" && twins[0].hides_readings));
  }

  TEST_CASE("a series is mixed if two sources fill it, but not if a device moves from the listener to a broker") {
    const TableRef table = schema_of({"CREATE TABLE k.t (a int PRIMARY KEY)"})->table("k", "t");
    MixedSeries mixed;
    mixed.note(*table, 1, "north", {});
    mixed.note(*table, 2, "south", {});
    for (const std::string_view source : {kListenerName, std::string_view("north")}) mixed.note(*table, 3, source, {});
    CHECK_EQ(mixed.places({}), "");
    mixed.note(*table, 1, "south", {});
    CHECK_EQ(mixed.places({}), "k.t from north and south");
    CHECK_EQ(mixed.places(Instant{} + seconds(3601)), "");
  }
}

}  // namespace
}  // namespace ringlet::ingest
