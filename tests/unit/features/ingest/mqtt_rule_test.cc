#include "core/features/ingest/mqtt/mqtt_rule.h"

#include <doctest/doctest.h>

#include "core/base/json.h"
#include "net/admin/mqtt_requests.h"

namespace ringlet::ingest {
namespace {

RuleChange change_of(const char* body) { return http::read_rule_change(http::JsonBody::parse(body)); }

TEST_SUITE("mqtt rules") {
  TEST_CASE("a rule's bytes are frozen, and no part of them decodes") {
    const MqttRule rule{
        "a/{b}", "k", "t", "v", "ts", PayloadFormat::json, UnknownNames::ignore, 1000, Consistency::quorum};
    const Bytes bytes = encode_rule(rule);
    CHECK_EQ(to_hex(bytes), "01016b01740176027473020183e804");
    CHECK(decode_rule("a/{b}", bytes) == rule);
    for (size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_rule("a/{b}", bytes.substr(0, size)));
  }
  TEST_CASE("a rule that flattens or has a time zone has version 2, which waits for format version 3") {
    MqttRule rule{"a/{b}", "k",  "t", "v", "ts", PayloadFormat::json, UnknownNames::ignore, 1000, Consistency::quorum,
                  true,    "CET"};
    const Bytes bytes = encode_rule(rule);
    CHECK_EQ(to_hex(bytes), "02016b01740176027473020183e8040103434554");
    CHECK(decode_rule("a/{b}", bytes) == rule);
    for (size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_rule("a/{b}", bytes.substr(0, size)));
    CHECK(check_rule_format(rule, FormatVersion{3}));
    rule.flatten = false;
    CHECK_FALSE(check_rule_format(rule, FormatVersion{2}));
    CHECK(check_rule_format(change_of(R"({"time_zone": "UTC"})").applied_to(rule), FormatVersion{2}));

    const CatalogEntries backup{{"mqtt/a/{b}", bytes}}, existing;
    for (const uint32_t active : {2U, 3U}) {
      std::vector<CatalogChange> changes;
      std::vector<std::string> notes;
      rule_entries().restore({backup, existing, FormatVersion{active}, {}, changes, notes});
      CHECK_EQ(changes.size(), active - 2);
      CHECK_EQ(notes.at(0).contains("was not restored"), active == 2);
    }
  }
  TEST_CASE("a rule with keys, points or arrival times has version 3, which waits for format version 4") {
    const MqttRule plain{
        "a", "k", "t", "v", "ts", PayloadFormat::json, UnknownNames::ignore, 1000, Consistency::quorum};
    MqttRule rule = plain;
    for (const RuleChange& change : {change_of(R"({"arrival_time": true})"), change_of(R"({"key": ["id", "c"]})"),
                                     change_of(R"({"points": "p"})")}) {
      CHECK_FALSE(check_rule_format(change.applied_to(plain), FormatVersion{3}));
      rule = change.applied_to(rule);
    }
    CHECK(check_rule_format(rule, FormatVersion{4}));
    const Bytes bytes = encode_rule(rule);
    CHECK_EQ(to_hex(bytes), "03016b01740176027473020183e8040000010202696401630170");
    CHECK(decode_rule("a", bytes) == rule);
    for (size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_rule("a", bytes.substr(0, size)));
  }
  TEST_CASE("a rule with sources or a source column has version 4, which waits for format version 5") {
    const MqttRule plain{
        "a", "k", "t", "v", "ts", PayloadFormat::json, UnknownNames::ignore, 1000, Consistency::quorum};
    MqttRule rule = plain;
    for (const RuleChange& change :
         {change_of(R"({"sources": ["s", "n", "s"]})"), change_of(R"({"source_column": "b"})")}) {
      CHECK_FALSE(check_rule_format(change.applied_to(plain), FormatVersion{4}));
      rule = change.applied_to(rule);
    }
    CHECK_FALSE(check_share_format({}, {"$share/g/a"}, FormatVersion{4}));
    CHECK(check_rule_format(rule, FormatVersion{5}));
    const Bytes bytes = encode_rule(rule);
    CHECK_EQ(to_hex(bytes), "04016b01740176027473020183e804000000000002016e01730162");
    CHECK(decode_rule("a", bytes) == rule);
    for (size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_rule("a", bytes.substr(0, size)));
  }
  TEST_CASE("rules may match the same topics only if they share no source") {
    const SetEntry north = entry_of({.filter = "a/{x}", .keyspace = "k", .sources = {"north"}});
    const CatalogEntriesRef entries = with_entry({}, north).value();
    CHECK_FALSE(plan_new_rule(*entries, {"a/+", "k"}));
    CHECK_FALSE(plan_new_rule(*entries, {"$share/g/a/b", "k"}));
    const SetEntry south = plan_new_rule(*entries, {.filter = "a/+", .keyspace = "o", .sources = {"south"}}).value();
    const std::vector<MqttRule> rules = rules_in(*with_entry(*entries, south).value());
    std::vector<Tag> tags;
    CHECK_EQ(rule_for(rules, "north", "a/b", tags)->keyspace, "k");
    CHECK_EQ(rule_for(rules, "south", "a/b", tags)->keyspace, "o");
    CHECK_EQ(rule_for(rules, kListenerName, "a/b", tags), nullptr);
    for (const char* filter : {"$share/g", "$share//b", "$share/+/b", "$share/g/"})
      CHECK_FALSE(plan_new_rule({}, {filter, "k"}));
  }
  TEST_CASE("filters match as subscriptions do, and named levels become tags") {
    std::vector<Tag> tags;
    REQUIRE(match_topic("plant/{site}/+/{sensor}/#", "plant/a/b/c", tags));
    REQUIRE_EQ(tags.size(), 2);
    CHECK((tags[1].name == "sensor" && tags[1].value == "c"));
    CHECK(match_topic("a/+", "a/", tags));
    CHECK_FALSE(match_topic("a/+", "a", tags));
    CHECK_FALSE(match_topic("a/+", "a/b/c", tags));
    CHECK_FALSE(match_topic("#", "$SYS/a", tags));
    CHECK(match_topic("$SYS/#", "$SYS/a", tags));
    for (const char* filter : {"", "a/#/b", "a+", "{}", "{a}b", "{a}/{a}", "{a+}", "a\n"})
      CHECK_FALSE(check_filter(filter));
  }
  TEST_CASE("the more specific rule is tried first") {
    CatalogEntriesRef entries = std::make_shared<CatalogEntries>();
    for (const char* filter : {"#", "{x}/b", "a/#", "a/{y}", "a/z"})
      entries = with_entry(*entries, plan_new_rule(*entries, {filter, "k"}).value()).value();
    std::string order;
    for (const MqttRule& rule : rules_in(*entries)) order += rule.filter + " ";
    CHECK_EQ(order, "a/z a/{y} a/# {x}/b # ");
    CHECK(plan_new_rule(*entries, {"a/+", "k"}).error().code == Errc::exists);
  }
}

}  // namespace
}  // namespace ringlet::ingest
