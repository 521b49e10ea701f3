// Web frameworks label every text as text/html, so the type alone does not make a page.
#include "core/features/spec/response_body.h"

#include <algorithm>
#include <charconv>
#include <string>

#include "core/base/ascii.h"
#include "core/data/json.h"
#include "core/features/spec/remote_url.h"

namespace ringlet {
namespace {

constexpr size_t kShortAnswerBytesMax = 256;
constexpr std::string_view kPageTags[] = {"<!doctype html", "<html", "<head>",  "<meta ", "<script",
                                          "<form",          "<h1",   "<a href", "<h2",    "<body "};
constexpr std::string_view kNoErrors[] = {"0", "false", "no", "no error", "none", "null", "ok", "success"};

// Slack's, as the member `error` or as the whole body. A status says that another message, or a later one, may be accepted.
constexpr BodyRefusal kKnownRefusals[] = {
    {429, 0, "ratelimited"},     {429, 0, "rate_limited"},      {413, 0, "msg_too_long"},    {400, 0, "invalid_blocks"},
    {400, 0, "invalid_payload"}, {400, 0, "no_text"},           {0, 0, "invalid_auth"},      {0, 0, "not_authed"},
    {0, 0, "invalid_token"},     {0, 0, "token_revoked"},       {0, 0, "token_expired"},     {0, 0, "account_inactive"},
    {0, 0, "missing_scope"},     {0, 0, "invalid_arguments"},   {0, 0, "channel_not_found"}, {0, 0, "not_in_channel"},
    {0, 0, "is_archived"},       {0, 0, "channel_is_archived"}, {0, 0, "action_prohibited"}, {0, 0, "no_service"}};

std::string_view trimmed_body(std::string_view body) {
  if (body.starts_with("\xEF\xBB\xBF")) body.remove_prefix(3);
  body.remove_prefix(std::min(body.size(), body.find_first_not_of(" \t\r\n")));
  return body.substr(0, body.find_last_not_of(" \t\r\n") + 1);
}

const JsonValue& body_member(const JsonValue& object, std::string_view name) {
  static const JsonValue none;
  const auto found = std::ranges::find(object.names, name);
  return found == object.names.end() ? none : object.items[static_cast<size_t>(found - object.names.begin())];
}

uint32_t leading_number(std::string_view text) {
  uint32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

uint32_t error_status_in(std::string_view text) {
  const uint32_t status = leading_number(text);
  return status >= 400 && status < 600 ? status : 0;
}

std::optional<BodyRefusal> known_refusal(std::string_view code) {
  const auto* const known = std::ranges::find(kKnownRefusals, code, &BodyRefusal::code);
  return known == std::end(kKnownRefusals) ? std::nullopt : std::optional(*known);
}

// Whether a short text begins with a word of failure, or asks for a login. "0 errors" and "stored, none failed" do neither.
bool reads_as_failure(std::string_view answer) {
  constexpr std::string_view kStarts[] = {"error",       "err ",      "fail",    "fatal",  "exception",
                                          "invalid",     "rejected",  "refused", "denied", "not ok",
                                          "bad request", "not found", "false"};
  constexpr std::string_view kAnywhere[] = {"unauthorized",
                                            "unauthorised",
                                            "forbidden",
                                            "access denied",
                                            "permission denied",
                                            "login required",
                                            "please sign in",
                                            "please log in",
                                            "sign in to",
                                            "log in to",
                                            "authentication required",
                                            "authentication failed",
                                            "token expired",
                                            "limit exceeded",
                                            "too many requests",
                                            "unavailable",
                                            "is locked",
                                            "timed out",
                                            "server error",
                                            "bad gateway",
                                            "gateway timeout",
                                            "not allowed"};
  if (answer.starts_with('"')) answer.remove_prefix(1);
  if (answer.size() > kShortAnswerBytesMax) return false;
  const std::string text = lower_case(answer);
  const size_t digit = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz:= ");
  const bool counts_none = digit != std::string::npos && text[digit] == '0';  // "errors: 0"
  return (!counts_none &&
          std::ranges::any_of(kStarts, [&](std::string_view word) { return text.starts_with(word); })) ||
         std::ranges::any_of(kAnywhere, [&](std::string_view words) { return text.contains(words); });
}

std::optional<BodyRefusal> refusal_in_json(const JsonValue& json) {
  const auto is_false = [&json](std::string_view name) { return body_member(json, name).text == "false"; };
  const auto is_error_code = [&json](std::string_view name, uint32_t least) {
    const JsonValue& code = body_member(json, name);
    return code.kind == JsonValue::Kind::number && (code.text.starts_with('-') || leading_number(code.text) >= least);
  };
  const JsonValue& error = body_member(json, "error");
  if (is_false("ok") || is_false("success")) {  // Slack, Telegram and Rocket.Chat
    const uint32_t wait = leading_number(body_member(body_member(json, "parameters"), "retry_after").text);
    const BodyRefusal numbered{error_status_in(body_member(json, "error_code").text),
                               std::min(wait, kRetryAfterSecondsMax)};
    return known_refusal(error.text).value_or(numbered);
  }
  if (const uint32_t status = error_status_in(body_member(error, "code").text); status != 0)  // Google Chat
    return BodyRefusal{status};
  // DingTalk and WeCom have `errcode`. The errors of Discord and Feishu are above 10000, which other services use for success.
  const bool has_text = !body_member(json, "message").text.empty() || !body_member(json, "msg").text.empty();
  if (is_error_code("errcode", 1) || (has_text && is_error_code("code", 10'001))) return BodyRefusal{};
  const bool names_error = error.kind == JsonValue::Kind::string && !error.text.empty() &&
                           std::ranges::count(kNoErrors, lower_case(error.text)) == 0;
  if (names_error || !body_member(json, "errors").items.empty()) return BodyRefusal{};
  for (const std::string_view name : {"status", "result"})
    if (reads_as_failure(body_member(json, name).text)) return BodyRefusal{};
  return std::nullopt;
}

}  // namespace

BodyKind kind_of_body(std::string_view content_type, std::string_view body) {
  body = trimmed_body(body);
  if (body.starts_with('{') || body.starts_with('[')) return BodyKind::json_document;
  const std::string text = lower_case(body);
  const bool is_labelled = lower_case(content_type).contains("html"), is_markup = body.starts_with('<');
  const bool has_tag = std::ranges::any_of(kPageTags, [&text](std::string_view tag) { return text.contains(tag); });
  const bool is_gzip = body.starts_with("\x1F\x8B");
  if (is_labelled ? is_markup || has_tag || is_gzip : is_markup && has_tag) return BodyKind::web_page;
  return is_markup || body.size() > kShortAnswerBytesMax ? BodyKind::other : BodyKind::short_answer;
}

std::optional<BodyRefusal> refusal_in_body(std::string_view body) {
  constexpr std::string_view kTeamsFailure = "Webhook message delivery failed",
                             kTeamsStatus = "Microsoft Teams endpoint returned HTTP error ";
  body = trimmed_body(body);
  if (body.starts_with('{')) {
    const Result<JsonValue> json = parse_json(body);
    return json ? refusal_in_json(*json) : std::nullopt;
  }
  if (const std::optional<BodyRefusal> known = known_refusal(body)) return known;
  if (!body.starts_with(kTeamsFailure) && !body.starts_with(kTeamsStatus))
    return reads_as_failure(body) ? std::optional(BodyRefusal{}) : std::nullopt;
  const size_t at = body.find(kTeamsStatus);
  return BodyRefusal{at == std::string_view::npos ? 0 : error_status_in(body.substr(at + kTeamsStatus.size()))};
}

}  // namespace ringlet
