// The decisions and formats of alerts, without a node.
#include <doctest/doctest.h>

#include <cmath>

#include "core/data/json.h"
#include "core/features/alerts/courier.h"
#include "core/features/alerts/edits.h"
#include "core/features/alerts/peers.h"

namespace ringlet::alerts {
namespace {

// One rule and one destination, with a pass every 30 seconds.
struct AlertBench {
  explicit AlertBench(Format format = Format::json) {
    to.format = format;
    ledger.configure({rule}, {to});
    courier.configure(to);
    pass();
  }
  // The values are one minute apart, and the last one is new.
  void pass(const std::vector<double>& values = {}, const std::string& name = "s=a") {
    now = {now.running + seconds(30), now.ms + 30'000, now.is_trusted};
    std::vector<int64_t> times;
    for (auto age = std::ssize(values); age-- > 0;) times.push_back(now.ms - age * 60'000);
    if (!values.empty()) newest[name] = now.ms;
    evaluation.begin(now);
    evaluation.add_disk_outage(disk);
    for (const auto& [known, time] : newest)
      if (auto* series = evaluation.see(known, time); series != nullptr && known == name)
        evaluation.add_rows(*series, times, values);
    evaluation.expire();
    evaluation.end();
    while (auto request = courier.next({now, {&rule, 1}, {"box", "box", "box"}})) {
      const bool fits = request->body.size() <= bytes_max;
      if (fits) sent.push_back(*request);
      courier.finish({.status = fits ? 200u : 413u, .error = fits ? "" : "too large"}, now.running);
    }
  }
  // Of a message, without the sender and the time that end each line.
  std::string text(size_t message) const {
    std::string body = sent.at(message).body;
    for (size_t at = body.find(" (box, "); at != body.npos; at = body.find(" (box, "))
      body.erase(at, body.find(')', at) + 1 - at);
    return body;
  }
  void idle(int passes) {
    while (passes-- > 0) pass();
  }

  Now now{{}, 1'767'225'600'000};
  Destination to{.name = "ops", .url = "http://localhost/", .id = 3};
  Ledger ledger{1};
  SeriesRoom room{2};
  IngestOutage disk;
  size_t bytes_max = SIZE_MAX;
  Evaluation evaluation{
      {.name = "hot", .to = {"ops"}, .keyspace = "k", .table = "t", .column = "v", .limit = 90, .id = 5}, ledger, room};
  Rule& rule = evaluation.rule;
  Courier courier{ledger};
  std::map<std::string, int64_t> newest;
  std::vector<Request> sent;
};

}  // namespace

TEST_SUITE("alerts") {
  TEST_CASE("rows that come in batches fire by their own times") {
    AlertBench b(Format::text);
    b.rule.for_ms = 300'000;
    b.pass({1, 1, 1, 1, 1, 1, 1, 1, 99, 99});
    b.idle(19);
    CHECK_EQ(b.evaluation.status().pending, 1);
    CHECK(b.sent.empty());
    b.pass({1, 91, 92, 93, 94, 95, 96, 97, 2, 1});
    CHECK_EQ(b.text(0), "[firing] hot s=a: v is 96, above 90 for 5m\n[resolved] hot s=a: v is 2");
  }

  TEST_CASE("the value of a sensor that reports only changes lasts") {
    AlertBench b;
    b.rule.kind = RuleKind::below;
    b.rule.for_ms = 300'000;
    b.pass({89});
    b.idle(9);
    CHECK(b.sent.empty());
    b.idle(1);
    CHECK_EQ(b.sent.size(), 1);
  }

  TEST_CASE("a clock that steps back neither stalls a pending breach nor shortens it") {
    for (const bool reports_again : {false, true}) {
      AlertBench b;
      b.rule.for_ms = 300'000;
      b.pass({99});
      b.idle(3);
      b.now.ms -= 10'800'000;
      for (int pass = 0; pass < 6; ++pass) b.pass(std::vector<double>(reports_again ? 1 : 0, 99));
      CHECK(b.sent.empty());
      b.idle(1);
      CHECK_EQ(b.sent.size(), 1);
    }
  }

  TEST_CASE("a breach waits while the disk stalls, and then fires as unconfirmed") {
    AlertBench b(Format::text);
    b.ledger.extend();
    b.rule.for_ms = 30'000;
    b.pass({99});
    b.disk.add(b.now.running + seconds(30), seconds(20), false, "the disk has stalled");
    b.pass();
    CHECK(b.sent.empty());
    b.disk.add(b.now.running + seconds(30), seconds(30), false, "the disk has stalled");
    b.pass();
    CHECK(b.text(0).contains("(unconfirmed, because readings were held up)"));
    b.pass();
    CHECK(b.text(1).contains("(now confirmed)"));
  }

  TEST_CASE("rows that stay equally late are live, and those of an import are not") {
    SteadyLag device, import, stuck;
    for (int64_t row = 0; row < 100; ++row) {
      CHECK_EQ(device.add(60'000 * row + 300 * (row % 2), 60'000 * row - 18'000'000), row >= 2);
      CHECK_FALSE(import.add(100 * row, 1000 * row - 18'000'000));
      CHECK_FALSE(stuck.add(10'000 * row, 0));
    }
  }

  TEST_CASE("a reading of an unset clock does not make the years since then count as a queue") {
    ingest::LateSpan span{1000, 2000};
    const ingest::LateSpan queue{1'767'225'600'000, 1'767'229'200'000, 0, true};
    span.add(queue);
    span.add({1000, 2000});
    CHECK_EQ(span.from_ms, queue.from_ms);
  }

  TEST_CASE("a value lasts until the next row, also within one batch") {
    AlertBench b(Format::text);
    b.rule.for_ms = 30'000;
    b.pass({1, 99, 2});
    REQUIRE_EQ(b.sent.size(), 1);
    CHECK_EQ(b.text(0), "[firing] hot s=a: v is 99, above 90 for 30s\n[resolved] hot s=a: v is 2");
  }

  TEST_CASE("a flapping value sends few messages, loses no change and delays no other alert") {
    AlertBench b;
    for (int i = 0; i < 120; ++i) b.pass({i % 2 == 0 ? 99.0 : 1.0});
    CHECK_EQ(b.sent.size(), 15);
    b.pass({99}, "s=b");
    CHECK_EQ(b.courier.status().delivered, 121);
  }

  TEST_CASE("a receiver with a size limit gets smaller messages") {
    AlertBench b;
    b.bytes_max = 800;
    b.pass({99, 1, 99, 1, 99, 1, 99, 1});
    b.idle(4);
    CHECK_EQ(b.courier.status().delivered, 8);
    CHECK_GT(b.sent.size(), 1);
  }

  TEST_CASE("when muting ends, only what still differs is sent") {
    AlertBench b(Format::text);
    b.rule.muted_until_ms = b.now.ms + 100'000;
    b.pass({99, 1});
    b.pass({99}, "s=b");
    CHECK(b.sent.empty());
    b.idle(2);
    CHECK_EQ(b.text(0), "[firing] hot s=b: v is 99, above 90");
    CHECK_EQ(b.ledger.queue(kHistoryQueue).waiting.size(), 3);
  }

  TEST_CASE("a rule with too many series says so") {
    AlertBench b;
    for (const char* series : {"s=a", "s=b", "s=c"}) b.pass({1}, series);
    CHECK(b.sent.at(0).body.contains("covers only 2 of its series"));
  }

  TEST_CASE("a rule with too many series leaves room for another rule's alarm") {
    AlertBench b;
    b.room.series = 330;
    Evaluation crowded({.name = "all", .keyspace = "k", .table = "u", .column = "v", .id = 6}, b.ledger, b.room);
    crowded.begin(b.now);
    for (int i = 0; i < 1000; ++i) crowded.see("s=" + std::to_string(i), b.now.ms);
    b.pass({99});
    CHECK(b.sent.at(0).body.contains("v is 99"));
  }

  TEST_CASE("series take memory by the length of their names, and give it back") {
    AlertBench b;
    b.room.bytes = 3000;
    for (const char letter : {'a', 'b'}) b.pass({1}, "s=" + std::string(200, letter));
    CHECK(b.sent.at(0).body.contains("covers only 1 of its series"));
    b.newest.clear();
    b.pass();
    CHECK_EQ(b.room.bytes, 3000);
  }

  TEST_CASE("a band fires on both sides, and ends within its inner limits") {
    AlertBench b(Format::text);
    b.rule.kind = RuleKind::outside;
    b.rule.lower = 2;
    b.rule.lower_clear = 3;
    b.pass({2, 1, 2.5, 3, 91});
    CHECK_EQ(b.text(0),
             "[firing] hot s=a: v is 1, below 2\n[resolved] hot s=a: v is 3\n[firing] hot s=a: v is 91, above 90");
  }

  TEST_CASE("a firing alert is repeated until it ends, but not while its tag is muted") {
    AlertBench b(Format::text);
    b.rule.remind_ms = 300'000;
    b.rule.mutes = {{{{"s", "b"}}, 0, INT64_MAX}};
    b.pass({99}, "s=b");
    b.pass({99});
    b.idle(25);
    b.pass({1});
    b.idle(25);
    REQUIRE_EQ(b.sent.size(), 4);
    CHECK_EQ(b.text(2), "[firing] hot s=a: v is 99, above 90 (reminder: still firing)");
  }

  TEST_CASE("what holds when the active hours begin fires then, and its end is sent at any hour") {
    AlertBench b(Format::text);  // at 01:00 in Berlin
    b.rule.hours = "02:00-02:30";
    b.rule.time_zone = "Europe/Berlin";
    b.rule.remind_ms = 3'600'000;
    b.pass({99, 1});
    b.pass({98});
    b.idle(116);
    CHECK(b.sent.empty());
    CHECK(b.ledger.queue(kHistoryQueue).waiting.empty());
    CHECK_EQ(b.evaluation.status().pending, 1);
    CHECK_EQ(b.ledger.dismiss(b.rule, std::nullopt, b.now.ms), 0);
    b.idle(1);
    CHECK_EQ(b.text(0), "[firing] hot s=a: v is 98, above 90 (it began before the active hours)");
    b.idle(300);
    b.pass({2});
    CHECK_EQ(b.text(1), "[resolved] hot s=a: v is 2");
    CHECK_EQ(b.ledger.queue(kHistoryQueue).waiting.size(), 2);
  }

  TEST_CASE("active hours may cross midnight") {
    for (const char* hours : {"22:00-06:00", "00:00-24:00", "06:00-22:00", "22:00-24:00", "22:00-00:00"}) {
      AlertBench b;
      b.rule.hours = hours;
      b.pass({99});
      CHECK_EQ(b.sent.size(), b.rule.hours == "22:00-06:00" || b.rule.hours == "00:00-24:00" ? 1 : 0);
    }
    for (const char* hours : {"8-18", "08:00", "08:00-08:00", "24:00-00:00", "08:00-18:00-"})
      CHECK_FALSE(parse_hours(hours));
  }

  TEST_CASE("rows that arrive after the active hours count by their own times") {
    AlertBench b(Format::text);
    b.rule.hours = "00:10-00:12";
    b.now.ms += 13 * int64_t{60'000};
    b.pass({99, 1, 97, 97, 97, 97, 2, 96, 3});  // from 00:06 to 00:14
    CHECK_EQ(b.text(0),
             "[firing] hot s=a: v is 97, above 90 (it began before the active hours)\n[resolved] hot s=a: v is 2");
    CHECK_EQ(b.sent.size(), 1);
  }

  TEST_CASE("a clock that stays untrusted keeps no alert back") {
    AlertBench b(Format::text);
    b.rule.hours = "12:00-13:00";
    b.now.is_trusted = false;
    b.pass({99});
    b.idle(8);
    CHECK(b.sent.empty());
    b.idle(1);
    CHECK(b.text(0).ends_with("(the active hours are ignored, because the node's clock is not trusted)"));
    b.pass({99}, "s=b");
    CHECK(b.text(1).contains("s=b: v is 99, above 90 (the active hours are ignored"));
  }

  TEST_CASE("a dormant alert fires when the clock jumps over the hours, or when they are removed") {
    for (const bool jumps : {false, true}) {
      AlertBench b;
      b.rule.hours = "12:00-13:00";
      b.pass({99});
      CHECK(b.sent.empty());
      if (jumps)
        b.now.ms += 14 * int64_t{3'600'000};
      else
        b.rule.hours.clear();
      b.pass();
      CHECK_EQ(b.sent.size(), 1);
    }
  }

  TEST_CASE("active hours and a dormant alert keep their bytes") {
    AlertBench b;
    b.ledger.extend();
    b.rule.hours = "12:00-13:00";
    b.rule.time_zone = "UTC";
    b.pass({99});
    CHECK_EQ(format_needed_by(b.rule), FormatVersion{5});
    CHECK_EQ(to_hex(encode(b.rule)),
             "03000503686f7401036f7073016b0174000176047761726e0140568000000000000000c0ea60e06ddd00000000"
             "01000000000000000000000000000b31323a30302d31333a303003555443");
    const Bytes page = b.ledger.page_after(0).bytes;
    CHECK(to_hex(page).contains("014058c0000000000008"));  // the value, and the flags of its change
    Ledger copy(2);
    copy.configure({*decode_rule(encode(b.rule))}, {b.to});
    CHECK(copy.merge(page));
    CHECK(copy.alert(b.rule.id, "s=a").is_dormant());
  }

  TEST_CASE("a replaced rule remembers since when it watches its table, from format version 5 on") {
    Rule rule{.name = "hot", .keyspace = "k", .table = "t", .column = "v", .id = 5, .created_ms = 7};
    CatalogEntries entries{{"alert/hot", encode(rule)}};
    const auto replace = [&](FormatVersion active) {
      rule.created_ms += 10;
      entries["alert/hot"] = plan_rule(entries, rule, true, {active}).value().value.value();
      return find_rule(entries, "hot").value();
    };
    CHECK_EQ(format_needed_by(replace(FormatVersion{4})), kAlertsFormat);
    CHECK_FALSE(replace(FormatVersion{5}).had_other_tags);
    rule.tags = {{"s", "a"}};
    const Rule changed = replace(FormatVersion{5});
    CHECK(changed.on_table_since_ms == 17);
    CHECK(changed.had_other_tags);
    CHECK_EQ(format_needed_by(changed), FormatVersion{5});
    CHECK_EQ(to_hex(encode(changed)),
             "04000503686f7400016b017401017301610176047761726e0100000000000000000000c0ea60e06d"
             "dd004a0000010000000000000000000000000000002201");
    CHECK(plan_rule(entries, rule, false, {FormatVersion{5}}));
    rule.table = "other";
    CHECK_FALSE(replace(FormatVersion{5}).on_table_since_ms);
  }

  TEST_CASE("a text that differs is named in the message, and the rule keeps its bytes") {
    AlertBench b(Format::text);
    b.rule.kind = RuleKind::not_equals;
    b.rule.text = "none";
    b.pass({0, b.evaluation.value_of_text("E21\n"), b.evaluation.value_of_text("E22"), NAN, 0});
    CHECK_EQ(b.text(0), "[firing] hot s=a: v is \"" + one_line("E21\n", 64) +
                            "\", not \"none\"\n[resolved] hot s=a: v is \"none\"");
    CHECK_EQ(format_needed_by(b.rule), FormatVersion{5});
    Bytes bytes = encode(b.rule);
    CHECK_EQ(to_hex(bytes),
             "03060503686f7401036f7073016b0174000176047761726e0140568000000000000000c0ea60e06ddd00000000"
             "01000000000000000000046e6f6e650000000000");
    CHECK_EQ(encode(decode_rule(bytes).value()), bytes);
    bytes[0] = 2;
    CHECK_FALSE(decode_rule(bytes.substr(0, bytes.size() - 2)));
  }

  TEST_CASE("many tags stay whole, and only the text is cut") {
    const Tags tags{{"a", std::string(150, 'x')}, {"b", std::string(150, 'y')}, {"site", "north"}};
    AlertBench b;
    b.pass({99}, series_name(tags));
    CHECK(b.sent.at(0).body.contains(R"("site":"north")"));
    CHECK_LT(b.ledger.alerts(b.rule.id).begin()->second.last->text.size(), 250);
  }

  TEST_CASE("the formats of version 4 keep their bytes") {
    AlertBench b;
    b.ledger.extend();
    b.rule.kind = RuleKind::equals;
    b.rule.text = "on";
    b.rule.tag_lists["s"] = {"a", "b"};
    b.rule.mutes = {{{{"s", "b"}}, 1, 2}};
    b.pass({1, 0, 1});
    const Bytes page = b.ledger.page_after(0).bytes;
    CHECK_EQ(to_hex(encode(b.rule)),
             "02050503686f7401036f7073016b0174000176047761726e0140568000000000000000c0ea60e06ddd00000000"
             "01000000000000000000026f6e0101730201610162000101017301620204");
    CHECK_EQ(to_hex(page.substr(0, 1) + page.substr(page.size() - 32)),
             "022200010000fb36edb724c001fb36edb37b40fb36edb550000000fb36edb724c0");
    Ledger copy(2);
    copy.configure({*decode_rule(encode(b.rule))}, {b.to});
    CHECK(copy.merge(page));
    CHECK_EQ(copy.page_after(0).bytes, page);
  }

  TEST_CASE("names from devices stay short text, and distinct") {
    const Tags odd{{"a=b", "c,d\\"}, {"e", ""}};
    CHECK(tags_of(series_name(odd)) == odd);
    const std::string name = "\"\r\n\xff<!channel>" + std::string(5000, 'x');
    CHECK_NE(series_name({{"s", name}}), series_name({{"s", name + 'y'}}));
    AlertBench b;
    b.pass({99}, series_name({{"s", name}}));
    CHECK(parse_json(b.sent.at(0).body));
    CHECK(b.sent.at(0).body.contains("<\u200B!channel>"));
    CHECK_LT(b.sent.at(0).body.size(), 2000);
  }

  TEST_CASE("a restored destination is paused, and its URL is a secret") {
    const AlertBench b;
    const CatalogEntries backup{{"alert-to/ops", encode(b.to)}, {"alert/hot", encode(b.rule)}};
    const std::array kinds{destination_entries(), rule_entries()};
    std::vector<CatalogChange> changes;
    std::vector<std::string> notes;
    for (const EntryKind& kind : kinds) {
      kind.restore({backup, backup, kAlertsFormat, {}, changes, notes});
      kind.restore({backup, {}, FormatVersion{2}, {}, changes, notes});
      kind.restore({backup, {}, kAlertsFormat, {}, changes, notes});
    }
    REQUIRE_EQ(changes.size(), 2);
    CHECK(decode_destination(std::get<SetEntry>(changes[0]).value.value_or(""))->is_paused);
    CHECK_EQ(stored_secrets(kinds, backup).at(0), "the URL of alert destination ops");
    CHECK_EQ(masked_url(std::string("https://") + "me:secret@localhost:8/secret?secret@b"), "https://localhost:8/***");
    CHECK_FALSE(plan_destination_removal(backup, "ops"));
  }

  TEST_CASE("the formats of alerts keep their bytes") {
    AlertBench b;
    b.pass({99});
    b.ledger.remember_series(b.rule.id, "s=b", 7, 8);
    const Bytes page = b.ledger.page_after(0).bytes;
    const Bytes message = encode(PeerMessage{1,
                                             2,
                                             3,
                                             4,
                                             "\1",
                                             5,
                                             6,
                                             7,
                                             true,
                                             false,
                                             true,
                                             {{"f=a", "b"}},
                                             {"", {b.evaluation.status()}, {b.courier.status()}}});
    CHECK_EQ(to_hex(encode(b.to)), "010003036f707311687474703a2f2f6c6f63616c686f73742f0000c1d4c000");
    CHECK_EQ(to_hex(encode(b.rule)),
             "01000503686f7401036f7073016b0174000176047761726e0140568000000000000000c0ea60e06ddd00000000");
    CHECK_EQ(to_hex(page),
             "010100fe06474849b3c70001103962396262326230343735346466363403686f7403733d61fb36edb724c0fb36edb724c0235b666"
             "972696e675d20686f7420733d613a20762069732039392c2061626f76652039300001014058c000000000000003000101fe064748"
             "49b3c70001000305fe06474849b3c700fb36edb724c00100103962396262326230343735346466363403686f7403733d61fb36edb"
             "724c0fb36edb724c0235b666972696e675d20686f7420733d613a20762069732039392c2061626f76652039300001014058c00000"
             "0000000205000e000003733d62");
    CHECK_EQ(to_hex(message),
             "d706ec278c01010203040101050607050103663d6101620100fb36edb724c001000001036f7073010000000180c800");
    CHECK_EQ(encode(*decode_peer_message(message)), message);
    const Bytes relayed = encode(PeerMessage{.relay = Relay{9, Relay::Stage::done, 7, "o", "t", "b", "k"}});
    CHECK(to_hex(relayed).ends_with("020907016f01740162016b"));
    CHECK_EQ(encode(*decode_peer_message(relayed)), relayed);
    Ledger copy(2);
    copy.configure({*decode_rule(encode(b.rule))}, {b.to});
    CHECK((copy.merge(page) && copy.merge(page)));
    CHECK_EQ(copy.page_after(0).bytes, page);
  }
}

}  // namespace ringlet::alerts
