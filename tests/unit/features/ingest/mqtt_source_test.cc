// The pure parts of MQTT sources: their stored form, their secrets, restores and subscriptions.
#include <doctest/doctest.h>

#include <algorithm>
#include <vector>

#include "core/features/ingest/sources/holders.h"
#include "core/features/ingest/sources/source.h"
#include "core/peer/peer_envelope.h"

namespace ringlet::ingest {
namespace {

MqttSource sample_source() { return {"n", {{"h", 9, true}, "u", "p", "a", "c", "k", "i", 5}, "g", false, {4, {"#"}}}; }

CatalogEntries entries_with_source(const MqttSource& source) {
  return {{entry_of(source).name, encode_source(source)}};
}

std::optional<MqttSource> restored_source(const CatalogEntries& existing, bool takes_over,
                                          FormatVersion format = kSourcesFormat) {
  std::vector<CatalogChange> changes;
  std::vector<std::string> notes;
  source_entries().restore({entries_with_source(sample_source()), existing, format, {}, changes, notes, takes_over});
  if (changes.empty()) return {};
  return decode_source(*std::get<SetEntry>(changes.front()).value).value();
}

TEST_SUITE("mqtt sources") {
  TEST_CASE("a source and a report about sources have frozen bytes") {
    CHECK_EQ(to_hex(encode_source(sample_source())), "01016e016809010175017001610163016b016905016704010123");
    CHECK(decode_source(encode_source(sample_source())) == sample_source());
    const Bytes report = encode_sources_report({7, true, {{"n", {{2}, true, {true, 5, "e", "w", 1, 2, 3, 4, 5}}}}});
    CHECK_EQ(to_hex(report.substr(kPeerMessageTagOffset)),
             "9301070101016e02" + std::string(32, '0') + "0305016501770102030405");
    CHECK_EQ(encode_sources_report(decode_sources_report(report).value()), report);
  }

  TEST_CASE("ALPN and an optional session are stored from format version 5 on") {
    const SourceSettings settings{.broker = {"h", 443, true}, .alpn = "mqtt", .is_session_optional = true};
    const MqttSource source{.name = "s", .settings = settings, .generated_id = "i"};
    const Bytes bytes = encode_source(source);
    CHECK(source.settings.needed_format() == FormatVersion{5});
    CHECK((to_hex(bytes).starts_with("02") && to_hex(bytes).ends_with("046d71747401")));
    CHECK(find_source({{"mqtt-source/s", bytes}}, "s").value() == source);
    CHECK_FALSE(check_source_settings({.broker = {"h", 1883, false}, .alpn = "mqtt"}));
  }

  TEST_CASE("a source's secrets are known as such") {
    const EntryKind kind = source_entries();
    CHECK_EQ(stored_secrets({&kind, 1}, entries_with_source(sample_source())).size(), 2);
  }

  TEST_CASE("only a take-over continues the session of a restored source") {
    const MqttSource copy = restored_source({}, false).value();
    CHECK((copy.is_paused && copy.session == SessionRecord()));
    const SetEntry resumed = plan_source(entries_with_source(copy), "n", copy.settings, 255, false).value();
    CHECK_EQ(decode_source(*resumed.value).value().client_id(), "ringlet00000000000000ff");
    CHECK(restored_source({}, true) == sample_source());
    CHECK(restored_source(entries_with_source(copy), true) == sample_source());
    CHECK_FALSE(restored_source(entries_with_source(sample_source()), false));
    CHECK_FALSE(restored_source({}, true, FormatVersion{3}));
  }

  TEST_CASE("each topic of a rule matches exactly one subscription") {
    const char* const all[] = {"a", "a/", "a/#", "a/{x}", "+/b", "b/+", "+", "#", "a/+/c", "a/b/#", "+/+/d", "$SYS/#"};
    const char* const topics[] = {"a", "a/", "a/b", "b/b", "a/b/c", "a/b/d", "a/c/c", "c", "$SYS/b"};
    std::vector<Tag> tags;
    for (unsigned chosen = 1; chosen < 1U << std::size(all); chosen += 3) {
      std::vector<MqttRule> rules;
      for (size_t i = 0; i < std::size(all); ++i)
        if ((chosen >> i & 1U) != 0) rules.push_back({all[i]});
      const Filters filters = subscriptions_for(rules);
      for (const char* topic : topics) {
        const auto matches = [&](const std::string& filter) { return match_topic(filter, topic, tags); };
        if (std::ranges::any_of(rules, matches, &MqttRule::filter))
          REQUIRE_EQ(std::ranges::count_if(filters, matches), 1);
      }
    }
    const MqttRule apart[] = {{"a/{x}"}, {"a/b"}, {"a"}, {"b/#"}};
    CHECK(subscriptions_for(apart) == Filters{"a", "a/+", "b/#"});
  }
}

}  // namespace
}  // namespace ringlet::ingest
