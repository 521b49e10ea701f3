// Which responses confirm an uplink's rows and an alert. The bodies have the forms that real servers and services send.
#include "core/features/alerts/confirmation.h"

#include <doctest/doctest.h>

#include "core/features/uplink/url/verdict.h"

namespace ringlet {
namespace {

constexpr UplinkFormat kPoints = UplinkFormat::line_protocol, kFeed = UplinkFormat::json;
constexpr const char* kSignInPages[] = {"<!DOCTYPE html>\n<html><body>secret</body></html>",
                                        "\xEF\xBB\xBF\r\n<HTML><HEAD><TITLE>secret</TITLE>",
                                        "<!-- secret --><meta http-equiv=\"refresh\" content=\"0; url=/login\">",
                                        "<h2>Single-node VictoriaMetrics</h2></br>"};

bool confirms_rows(UplinkFormat format, const UrlResponse& response, const std::string& path = "/write?db=plant") {
  UplinkSettings uplink{.name = "cloud", .format = format, .url = "https://localhost:8086" + path};
  const UrlVerdict verdict = judge_response(response, uplink);
  const bool is_confirmed = verdict.kind == UrlVerdict::Kind::accepted;
  CHECK((is_confirmed || verdict.kind == UrlVerdict::Kind::wait));
  CHECK_FALSE(verdict.error.detail.contains("secret"));
  uplink.accepts_any_2xx = true;
  CHECK(judge_response(response, uplink).kind == UrlVerdict::Kind::accepted);
  return is_confirmed;
}

Result<alerts::Reply> alert_reply(std::string_view body, std::string_view content_type = "") {
  CHECK_EQ(alerts::confirm_delivery({.accepts_any_2xx = true}, {200}, content_type, body).value().status, 200);
  return alerts::confirm_delivery({.name = "ops"}, {200}, content_type, body);
}

}  // namespace

TEST_SUITE("confirmation") {
  TEST_CASE("a web page confirms nothing, with or without its content type") {
    for (const char* page : kSignInPages)
      for (const char* type : {"", "text/html; charset=utf-8"}) {
        INFO(page);
        CHECK_FALSE(confirms_rows(kPoints, {200, page, {}, type}));
        CHECK_FALSE(confirms_rows(kFeed, {200, page, {}, type}));
        const auto reply = alert_reply(page, type);
        REQUIRE_FALSE(reply.has_value());
        CHECK(reply.error().detail.contains("web page"));
      }
  }

  TEST_CASE("short answers count, also when a framework labels them as HTML") {
    for (const char* body :
         {"", "ok", "OK\n", "1", "true", "\"accepted\"", "stored 12 lines", "errors: 0", "12 written, 0 failed"})
      for (const char* type : {"", "text/html"}) {
        CHECK(confirms_rows(kPoints, {200, body, {}, type}));
        CHECK(confirms_rows(kFeed, {202, body, {}, type}));
        CHECK_EQ(alert_reply(body, type).value().status, 200);
      }
  }

  TEST_CASE("a short answer or a document that reports a failure confirms nothing") {
    for (const char* body :
         {"error: database not found", "ERROR 1146", "Unauthorized", "401 Unauthorized", "Access denied",
          "Login required", "Token expired", "Too Many Requests", "Service Unavailable", "database is locked", "false",
          R"({"errors":["secret"]})", R"({"result":"error"})", "Please sign in to continue", "\"failed\"",
          R"({"error":"secret"})", R"({"status":"error","message":"secret"})"}) {
      INFO(body);
      CHECK_FALSE(confirms_rows(kPoints, {200, body}));
      CHECK_FALSE(confirms_rows(kFeed, {200, body}));
      CHECK_FALSE(alert_reply(body).has_value());
    }
    for (const char* body : {R"({"error":null})", R"({"errors":[]})", R"({"errors":false})", R"({"result":"created"})",
                             R"({"error":""})", R"({"error":false,"status":"ok"})", R"({"error":"none"})"})
      CHECK(confirms_rows(kFeed, {200, body}));
  }

  TEST_CASE("a JSON document confirms the feed, but not line protocol") {
    for (const char* body :
         {R"({"authorizations":"/api/v2/authorizations","secret":"<html>"})", "[]", R"({"ok":true})"}) {
      CHECK_FALSE(confirms_rows(kPoints, {200, body}));
      CHECK(confirms_rows(kFeed, {200, body}));
    }
    CHECK_FALSE(confirms_rows(kFeed, {200, R"({"success": false})"}));
  }

  TEST_CASE("paths that answer 204 and store nothing confirm nothing") {
    for (const char* path : {"/api/v1/import", "/insert/0/prometheus/api/v1/import/?a=b", "/api/v1/import/prometheus",
                             "/ping", "/-/healthy", "/api/v2/api/v2/write?bucket=b"})
      CHECK_FALSE(confirms_rows(kPoints, {204}, path));
    for (const char* path :
         {"/write?db=/ping", "/api/v2/write", "/insert/0/influx/write", "/api/v1/write", "/mine", ""})
      CHECK(confirms_rows(kPoints, {204}, path));
    const UrlResponse of_victoria{.status = 204, .names_host = true};
    CHECK(confirms_rows(kPoints, of_victoria));
    CHECK_FALSE(confirms_rows(kPoints, of_victoria, "/api/v1/write"));
    CHECK_FALSE(confirms_rows(kFeed, of_victoria, "/api/v1/import"));
    CHECK(confirms_rows(kFeed, {204}, "/api/v1/import"));
    CHECK(has_known_write_path("http://localhost/api/v3/write_lp?db=a"));
    CHECK_FALSE(has_known_write_path("http://localhost?a=/write"));
  }

  TEST_CASE("a chat service's refusal inside a 200 is a failure") {
    for (const char* body :
         {R"({"ok":false})", R"({"ok":false,"error":"secret"})", "no_service", R"({"success":false,"error":"secret"})",
          R"({"errcode":310000,"errmsg":"secret"})", R"({"code":19021,"data":{},"msg":"secret"})",
          R"({"message":"Unknown Webhook","code":10015})",
          "Webhook message delivery failed with error: Error contacting Microsoft Teams endpoint"}) {
      INFO(body);
      const auto reply = alert_reply(body);
      REQUIRE_FALSE(reply.has_value());
      CHECK_FALSE(reply.error().detail.contains("secret"));
    }
    CHECK(alert_reply(R"({"ok":false,"error":"invalid_auth"})").error().detail.contains("invalid_auth"));
    CHECK_EQ(alert_reply("Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error 413 "
                         "with ContextId")
                 .value()
                 .status,
             413);
    CHECK_EQ(alert_reply(R"({"error":{"code":400,"status":"INVALID_ARGUMENT"}})").value().status, 400);
    const alerts::Reply flooded =
        alert_reply(R"({"ok":false,"error_code":429,"parameters":{"retry_after":34}})").value();
    CHECK_EQ(flooded.status, 429);
    CHECK_EQ(flooded.retry_after_s, 34);
  }

  TEST_CASE("the confirmations of chat services count, whatever text they repeat") {
    for (const char* body :
         {R"({"ok":true,"result":{"ok":false,"text":"<html> \"ok\":false"}})", R"({"success":true})",
          R"({"id":"1","content":"no_service"})", R"({"name":"spaces/a/messages/b"})", R"({"errcode":0,"errmsg":"ok"})",
          R"({"code":0,"msg":"success"})", R"({"code":200,"msg":"ok"})", "<?xml version=\"1.0\"?><PublishResponse/>"})
      CHECK_EQ(alert_reply(body).value().status, 200);
  }

  TEST_CASE("QuestDB's cast error blames a line, also behind a proxy") {
    const UrlVerdict verdict = judge_response(
        {400,
         R"({"code":"invalid","message":"failed to parse line protocol:errors encountered on line(s):\nerror in line 1: )"
         R"(table: m, column: n; cast error from protocol type: FLOAT to column type: LONG","line":1,"errorId":"4e-1"})"},
        {.format = kPoints});
    CHECK(verdict.kind == UrlVerdict::Kind::bad_points);
    CHECK(verdict.has_type_conflict);
    CHECK(verdict.server == UrlServer::questdb);
  }

  TEST_CASE("an uplink and a destination have their newest versions only with the new options") {
    UplinkSettings uplink{.name = "c",
                          .to = {{"h", 1}},
                          .tables = {{"k", "t", {"k", "t", {}}}},
                          .id = 1,
                          .format = kPoints,
                          .url = "http://localhost/"};
    const std::string plain = to_hex(encode_uplink_entry(uplink));
    CHECK(plain.starts_with("04"));
    uplink.omits_text = true;
    CHECK_EQ(to_hex(encode_uplink_entry(uplink)), "05" + plain.substr(2) + "02");
    uplink.accepts_any_2xx = true;
    CHECK_EQ(to_hex(encode_uplink_entry(uplink)), "05" + plain.substr(2) + "03");
    CHECK(decode_uplink_entry(encode_uplink_entry(uplink)).value() == uplink);

    alerts::Destination to{.name = "ops", .url = "http://localhost/", .format = alerts::Format::slack, .id = 1};
    const std::string usual = to_hex(encode(to));
    CHECK(usual.starts_with("02"));
    to.accepts_any_2xx = true;
    CHECK_EQ(to_hex(encode(to)), "03" + usual.substr(2) + "01");
    CHECK(alerts::decode_destination(encode(to)).value().accepts_any_2xx);
    CHECK(format_needed_by(to) == FormatVersion{5});
  }
}

}  // namespace ringlet
