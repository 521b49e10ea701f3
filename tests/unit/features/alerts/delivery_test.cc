// What reaches a destination through floods, rejections and wrong clocks, without a node.
#include <doctest/doctest.h>

#include "core/data/json.h"
#include "core/data/time_text.h"
#include "core/features/alerts/body_template.h"
#include "core/features/alerts/confirmation.h"
#include "core/features/alerts/courier.h"
#include "core/features/alerts/peers.h"
#include "core/features/alerts/status.h"
#include "net/client/smtp_client.h"
#include "net/client/smtp_protocol.h"

namespace ringlet::alerts {
namespace {

constexpr int64_t kDeliveryStartMillis = 1'767'225'600'000;

Destination mail_destination() {
  return {.name = "ops",
          .url = "smtp://h:25",
          .format = Format::email,
          .id = 3,
          .addressing = {"a@b", "u", {"c@d", "e@f"}},
          .password = "p"};
}

// The rules r0 to r29 share one destination.
struct DeliveryBench {
  explicit DeliveryBench(Format format = Format::json) {
    to.format = format;
    if (format == Format::email) to = mail_destination();
    for (Id id = 0; id < 30; ++id) rules.push_back({.name = "r" + std::to_string(id), .to = {"ops"}, .id = 10 + id});
    ledger.configure(rules, {to});
    courier.configure(to);
  }
  void change(size_t rule, const std::string& sensor, State state = State::firing) {
    ledger.record(
        rules[rule],
        {.series = series_name({{"s", sensor}}), .state = state, .value = 99, .time_ms = now.ms, .text = "v is 99"},
        now.ms, now.ms, now.ms);
  }
  void run(int second_count) {
    for (; second_count > 0; --second_count, now = {now.running + seconds(1), now.ms + 1000})
      while (const auto request = courier.next({now, rules, {"north", "n", "north"}})) {
        REQUIRE_LT(++requests, 1000);
        const Reply reply = respond(*request);
        if (reply.status / 100 == 2) accepted.push_back(request->body);
        courier.finish({.status = reply.status, .error = error_of(reply, to.format)}, now.running, reply);
      }
  }
  bool got(const std::string& text) const {
    return std::ranges::any_of(accepted, [&](const std::string& body) { return body.contains(text); });
  }

  Now now{{}, kDeliveryStartMillis};
  Destination to{.name = "ops", .url = "http://localhost/", .id = 3};
  std::vector<Rule> rules;
  Ledger ledger{1};
  Courier courier{ledger};
  std::function<Reply(const Request&)> respond = [](const Request&) { return Reply{200}; };
  std::vector<std::string> accepted;
  size_t requests = 0;
};

}  // namespace

TEST_SUITE("delivery") {
  TEST_CASE("one rule's flood costs no other rule its alert, and is summarized by name") {
    DeliveryBench b(Format::text);
    Ledger peer(1000000);
    peer.configure(b.rules, {b.to});
    uint64_t copied = 0;
    const auto copy = [&] {
      for (; copied < b.ledger.revision(); copied = b.ledger.page_after(copied).through)
        REQUIRE(peer.merge(b.ledger.page_after(copied).bytes));
    };
    b.change(0, "first");
    for (int i = 0; i < 3000; ++i) {
      b.change(1, std::to_string(i));
      if (i == 900) copy();
    }
    for (size_t rule = 2; rule < 30; ++rule) b.change(rule, "last");
    copy();
    CHECK_EQ(peer.queue(b.to.id).waiting.begin()->second.change->series, "s=first");
    CHECK_EQ(peer.queue(b.to.id).total().dropped, 2029);
    b.run(1);
    CHECK(b.got("[firing] r0 s=first: v is 99 (north, 2026-01-01 00:00:00 UTC)"));
    for (size_t rule = 2; rule < 30; ++rule) CHECK(b.got(b.rules[rule].name + " s=last"));
    CHECK(b.got("dropped: 2,029. Firing now: 3,029 (r0: 1; r1: 3,000; "));
    copy();
    CHECK(peer.queue(b.to.id).waiting.empty());
  }

  TEST_CASE("a rule that has used up its messages delays no other") {
    DeliveryBench b;
    for (int i = 0; i < 100; ++i) {
      b.change(0, std::to_string(i));
      b.run(1);
    }
    b.change(1, "freezer");
    b.run(1);
    CHECK(b.got("freezer"));
  }

  TEST_CASE("a rejected message shrinks until it fits") {
    for (const uint32_t status : {400U, 413U, 422U}) {
      DeliveryBench b(Format::text);
      b.respond = [&](const Request& request) { return Reply{request.body.size() > 300 ? status : 200}; };
      for (int i = 0; i < 15; ++i) b.change(0, std::to_string(i));
      b.run(1);
      CHECK_EQ(b.courier.status().delivered, 15);
    }
  }

  TEST_CASE("changes pass those that are always rejected, which are counted") {
    DeliveryBench b;
    b.respond = [](const Request& request) { return Reply{request.body.contains("poison") ? 400U : 200U}; };
    for (int i = 0; i < 5; ++i) b.change(0, "poison" + std::to_string(i));
    b.change(0, "freezer");
    b.run(7);
    CHECK((b.got("freezer") && b.got("(r0: 6)")));
    CHECK_EQ(b.courier.status().dropped, 5);
    CHECK_EQ(b.courier.status().waiting, 0);
    b.change(1, "later");
    b.run(1);
    CHECK(b.got(R"("dropped":5)"));
  }

  TEST_CASE("a destination that rejects everything for a time loses nothing, and keeps each alert's order") {
    DeliveryBench b(Format::text);
    b.respond = [&](const Request&) { return Reply{b.now.ms < kDeliveryStartMillis + 600'000 ? 400U : 200U}; };
    for (const State state : {State::firing, State::resolved})
      for (int i = 0; i < 4; ++i) b.change(0, std::to_string(i), state);
    b.run(599);
    CHECK_LT(b.requests, 25);
    CHECK(b.courier.problem().contains("400"));
    b.run(62);
    CHECK_EQ(b.courier.status().delivered, 8);
    std::string all;
    for (const std::string& body : b.accepted) all += body;
    for (const std::string sensor : {"0", "1", "2", "3"})
      CHECK_LT(all.find("[firing] r0 s=" + sensor), all.find("[resolved] r0 s=" + sensor));
  }

  TEST_CASE("a change that a firewall blocks or that crashes the receiver holds back no other") {
    for (const uint32_t status : {403U, 406U, 500U}) {
      DeliveryBench b;
      b.respond = [&](const Request& request) { return Reply{request.body.contains("poison") ? status : 200U}; };
      b.change(0, "poison");
      for (const char* sensor : {"freezer", "fridge", "dairy"}) {
        CHECK_EQ(b.courier.status().dropped, 0);
        b.change(0, sensor);
        b.run(61);
        CHECK(b.got(sensor));
      }
      CHECK_EQ(b.courier.status().dropped, 1);
      CHECK_EQ(b.courier.status().waiting, 0);
    }
  }

  TEST_CASE("a receiver whose quota admits a message now and then loses nothing") {
    for (const auto& [format, status] : {std::pair{Format::email, 550U}, {Format::json, 400U}, {Format::json, 500U}}) {
      DeliveryBench b(format);
      bool has_quota = false;
      b.respond = [&](const Request&) { return Reply{std::exchange(has_quota, false) ? 250U : status}; };
      for (int i = 0; i < 6; ++i) b.change(0, std::to_string(i));
      for (int i = 0; i < 7; ++i, has_quota = true) b.run(300);
      CHECK_EQ(b.courier.status().delivered, 6);
    }
  }

  TEST_CASE("a new alarm overtakes its own rule's flood at a destination that takes one change at a time") {
    DeliveryBench b(Format::templated);
    b.to.body_template = "[{{title}}, {{state}}]";
    b.courier.configure(b.to);
    for (int i = 0; i < 100; ++i) b.change(0, std::to_string(i));
    b.run(81);
    CHECK(b.got("(100 firing)"));
    b.change(0, "freezer");
    for (int i = 0; i < 100; ++i) b.change(0, std::to_string(i), State::resolved);
    b.run(160);
    CHECK(b.got("freezer"));
    for (int i = 0; i < 160; ++i, b.now.running = b.now.running + seconds(80)) b.run(1);
    CHECK_EQ(b.courier.status().delivered, 201);
    CHECK_EQ(b.accepted.size(), 201);
  }

  TEST_CASE("a mail's subject names an alarm rather than a rule that cannot be evaluated") {
    DeliveryBench b(Format::email);
    b.change(0, "freezer");
    b.ledger.record(
        b.rules[1],
        {.series = std::string(kFailureSeries), .state = State::firing, .time_ms = b.now.ms, .text = "no quorum"},
        b.now.ms, b.now.ms, b.now.ms);
    b.run(60);
    CHECK(b.got("v is 99 (and 1 more)"));
    CHECK(b.got("no quorum"));
  }

  TEST_CASE("a mail's subject names the worst finding") {
    DeliveryBench b(Format::email);
    for (const auto& [finding, severity] : {std::pair{"majority_lost", "bad"}, {"nodes_silent", "warn"}})
      b.ledger.record(b.rules[0],
                      {.series = series_name({{"finding", finding}, {"severity", severity}}),
                       .state = State::firing,
                       .time_ms = b.now.ms,
                       .text = std::string("it is ") + severity},
                      b.now.ms, b.now.ms, b.now.ms);
    b.run(60);
    CHECK(b.got("it is bad (and 1 more)"));
  }

  TEST_CASE("a mail's subject keeps the beginning of a long finding, which says what is wrong") {
    DeliveryBench b(Format::email);
    b.ledger.record(b.rules[0],
                    {.series = series_name({{"finding", "disk_full"}, {"severity", "bad"}}),
                     .state = State::firing,
                     .time_ms = b.now.ms,
                     .text = "The disk is full. Writes are rejected. " + std::string(200, 'x') + " Reads still work."},
                    b.now.ms, b.now.ms, b.now.ms);
    b.run(60);
    CHECK(b.got("x..."));
    CHECK_FALSE(b.got("...x"));
  }

  TEST_CASE("Retry-After is honoured, on the receiver's clock and for at most an hour") {
    for (const Format format : {Format::json, Format::heartbeat}) {
      DeliveryBench b(format);
      b.respond = [](const Request&) { return Reply{429, 120}; };
      b.change(0, "a");
      b.run(120);
      CHECK_EQ(b.requests, 1);
      CHECK(b.courier.problem().ends_with("asked to wait 120 s"));
      b.run(1);
      CHECK_EQ(b.requests, 2);
    }
    CHECK_EQ(http_date(784'111'777'000), "Sun, 06 Nov 1994 08:49:37 GMT");
    CHECK_EQ(retry_after_seconds("Sun, 06 Nov 1994 08:50:37 GMT", "Sun, 06 Nov 1994 08:49:37 GMT", 0), 60);
    CHECK_EQ(retry_after_seconds("99999999999999999999", "", 0), 3600);
    CHECK_EQ(retry_after_seconds("0.3", "", 0), 1);
    CHECK_EQ(retry_after_seconds("-5", "", 0), 0);
  }

  TEST_CASE("Alertmanager hears of a firing alert until it ends, and of the end for five minutes") {
    DeliveryBench b(Format::alertmanager);
    b.change(0, "a");
    b.run(1);
    b.accepted.clear();
    b.run(600);
    CHECK_EQ(std::exchange(b.accepted, {}).size(), 20);
    b.change(0, "a", State::resolved);
    b.run(600);
    CHECK_EQ(b.accepted.size(), 11);
    CHECK(
        b.accepted.back().ends_with(R"("startsAt":"2026-01-01T00:00:00.000Z","endsAt":"2026-01-01T00:10:01.000Z"}])"));
    const auto odd = std::make_shared<Change>(Change{.rule = "hot", .series = "1 x=a,alertname=b"});
    const Request request = request_for(b.to, {.origin = {.ring = "north"}, .changes = {odd}});
    CHECK_EQ(request.to.url, "http://localhost/api/v2/alerts");
    CHECK(request.body.contains(R"("ringlet_sender":"north","tag_1_x":"a","tag_alertname":"b"},)"));
  }

  TEST_CASE("Alertmanager sees every breach firing for a minute, and its end on its own clock") {
    for (const int lasts : {0, 15})
      for (const int64_t ahead : {-600'000, 0, 600'000}) {
        DeliveryBench b(Format::alertmanager);
        b.respond = [&](const Request&) { return Reply{.status = 200, .date_ms = b.now.ms + ahead}; };
        b.change(0, "a");
        b.run(lasts);
        const std::string end = timestamp_text(b.now.ms + ahead, 'T');
        b.change(0, "a", State::resolved);
        b.run(60 - lasts);
        CHECK((b.got("[firing]") && !b.got("endsAt")));
        b.run(1);
        CHECK(b.got(R"("endsAt":")" + end));
      }
  }

  TEST_CASE("a recipient that the mail server defers gets the mail later, and the others get it once") {
    DeliveryBench b(Format::email);
    std::vector<Recipients> asked;
    b.respond = [&](const Request& request) {
      asked.push_back(request.only);
      return Reply{.status = 250, .deferred = request.only == 0 ? 2U : 0U};
    };
    b.change(0, "a");
    b.run(1);
    CHECK(b.courier.problem().contains("deferred address 2"));
    b.run(1000);
    CHECK(asked == std::vector<Recipients>{0, 2});
    CHECK_EQ(b.courier.problem(), "");
  }

  TEST_CASE("a mail keeps its Message-ID in retries, and gets another one with another change") {
    DeliveryBench b(Format::email);
    std::set<std::string> ids;
    b.respond = [&](const Request& request) {
      ids.insert(request.body.substr(request.body.find("Message-ID:"), 32));
      return Reply{451};
    };
    b.change(0, "a");
    b.run(200);
    CHECK((b.requests > 5 && ids.size() == 1));
    b.change(0, "b");
    b.run(61);
    CHECK_EQ(ids.size(), 2);
  }

  TEST_CASE("a receiver's reason is in the attempts, but not in the problem that every login sees") {
    DeliveryBench b(Format::email);
    b.respond = [](const Request&) { return Reply{.retry_after_s = 600, .failure = "refused", .reason = "no tenant"}; };
    b.change(0, "a");
    b.run(1);
    CHECK_EQ(b.courier.problem(), "ops: refused");
    CHECK_EQ(b.courier.status().attempts.at(0).error, "refused. It said: no tenant");
  }

  TEST_CASE("one attempt that fails after minutes is a problem at once") {
    DeliveryBench b(Format::email);
    b.change(0, "a");
    REQUIRE(b.courier.next({b.now, b.rules}));
    b.courier.finish({.took_ms = 300'000, .error = "no greeting"}, b.now.running);
    CHECK_EQ(b.courier.problem(), "ops: no greeting");
  }

  TEST_CASE("an excerpt is one short printable line without any form of a secret") {
    const Excerpt excerpt = excerpt_for({.url = "https://example.com/bot12:AAF-xyzzy%2F77/sendMessage?k=abc",
                                         .authorization = "Basic bWU6c2VzYW1l",
                                         .addressing = {.mail_user = "u"},
                                         .password = "hush 4711",
                                         .body_template = R"({"title": "{{text}}", "key": "k3y", "n": {{value}}})"});
    CHECK_EQ(excerpt.of(" 404 /bot12:aaf-XYZZY/77/sendMessage?k=abc\r\n"), "404 /***:***-***/***/sendMessage?***=***");
    CHECK_EQ(excerpt.of("bWU6c2VzYW1l bWU6c2VzY sesame"), "*** *** ***");
    CHECK_EQ(excerpt.of("hush%204711 aHVzaCA0NzEx AHUAaHVzaCA0NzEx"), "*** *** *** ***");
    CHECK_EQ(excerpt.of("xyzzy%2F77"), "***/***");
    CHECK_EQ(excerpt.of("title: text is required, key k3y"), "title: text is required, key ***");
    CHECK_EQ(excerpt.of("a\x1B[2J\xFF").find_first_of("\x1B\xFF"), std::string::npos);
    CHECK_EQ(excerpt.of(std::string(298, '.') + " sesame" + std::string(9000, '.')), std::string(298, '.') + " *...");
    CHECK_EQ(excerpt.of_body("text/html", "<html>Sign in</html>"), "");
  }

  TEST_CASE("the consent to a relay without TLS needs format version 5, and excludes a login") {
    Destination relay = mail_destination();
    relay.addressing.is_without_tls = true;
    CHECK_FALSE(check(relay));
    relay.password = relay.addressing.mail_user = "";
    CHECK(format_needed_by(relay) == kAnyResponseFormat);
    CHECK_EQ(to_hex(encode(relay)),
             "030403036f70730b736d74703a2f2f683a32350000c1d4c00003614062000203634064036540660000"
             "00c1d4c002");
    CHECK(decode_destination(encode(relay)).value().addressing.is_without_tls);
  }

  TEST_CASE("a template about one change gets a request for each, and names stay text") {
    DeliveryBench b(Format::templated);
    b.to.body_template = R"({"a":{"s":"\"{{ tag.s }}{{tag.none}}","v":{{value}}},"r":{{rule}}})";
    REQUIRE(check(b.to));
    b.courier.configure(b.to);
    b.change(0, R"(","x":"{{key}})");
    b.change(1, "@all");
    b.run(1);
    CHECK(b.accepted.at(0).starts_with(R"({"a":{"s":"\"\",\"x\":\"{{key}}","v":99)"));
    CHECK(b.accepted.at(1).contains("@\u200Ball"));
    for (const char* wrong :
         {R"({"a":"{{txet}}"})", R"({ {{rule}}:1})", R"([1{{value}}])", R"("\u00{{key}}")", "{", "{{blocks}}"})
      CHECK_FALSE(check_template(wrong));
  }

  TEST_CASE("the longest names fit Discord's limit, with every rule and a whole line") {
    Message message{.origin = {std::string(67, '@')}, .dropped = UINT32_MAX};
    for (size_t rule = 0; rule < 500; ++rule) {
      const std::string name = std::string(45, '_') + std::to_string(rule);
      message.firing_by_rule[name] = 1'000'000;
      if (rule < kRulesPerMessage)
        message.changes.push_back(
            std::make_shared<Change>(Change{.rule = name, .text = std::string(5000, '@') + " is 99"}));
    }
    const std::string text = text_of(message, Format::discord);
    CHECK_LE(text.size(), 2000);
    CHECK((text.contains("_7: 1,000,000") && text.contains(" is 99")));
  }

  TEST_CASE("SMTP's replies, dots and default ports") {
    using namespace client;
    CHECK_FALSE(parse_smtp_reply("250-a\r\n250 b").value().has_value());
    const SmtpReply reply = **parse_smtp_reply("250-STARTTLS\r\n250-auth=login\r\n250 X PLAIN\r\n");
    CHECK((reply.code == 250 && reply.offers("AUTH", "LOGIN") && !reply.offers("AUTH", "PLAIN") &&
           !reply.offers("STARTTLS")));
    for (const char* wrong : {"220 go\r\n250 injected\r\n", "HTTP/1.1 400\r\n", "\n"})
      CHECK_FALSE(parse_smtp_reply(wrong));
    CHECK_EQ(smtp_data("a\r\n.\r\n"), "a\r\n..\r\n.");
    for (const auto& [url, port] : {std::pair{"smtp://h1", 587}, {"smtps://u:1@[::1]/", 465}, {"smtp://h:80/", 80}})
      CHECK_EQ(parse_mail_url(url)->url.port, port);
  }

  TEST_CASE("new kinds of destinations keep their bytes, name their secrets and need format version 4") {
    const Bytes bytes = encode(mail_destination());
    CHECK_EQ(to_hex(bytes),
             "020403036f70730b736d74703a2f2f683a32350000c1d4c00003614062017502036340640365406600017000c1d4c0");
    CHECK_EQ(encode(decode_destination(bytes).value()), bytes);
    const CatalogEntries backup{{"alert-to/ops", bytes}};
    const std::array kinds{destination_entries()};
    CHECK_EQ(stored_secrets(kinds, backup).at(1), "the password of alert destination ops");
    std::vector<CatalogChange> changes;
    std::vector<std::string> notes;
    for (const FormatVersion format : {kAlertsFormat, kDeliveryFormat})
      kinds[0].restore({backup, {}, format, {}, changes, notes});
    CHECK_EQ(changes.size(), 1);
    const Bytes relayed = encode(PeerMessage{.relay = Relay{.only = 6, .reply = Reply{1, 2, 3, 4, 5}}});
    CHECK(to_hex(relayed).ends_with("060102060405"));
    CHECK_EQ(encode(decode_peer_message(relayed).value()), relayed);
  }
}

}  // namespace ringlet::alerts
