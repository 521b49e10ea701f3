// InfluxDB's versions use 400 and 422 both for bad points and for bad requests, so its wording tells them apart. Unknown wording only
// costs more requests.
#include "core/features/uplink/url/verdict.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <span>
#include <string_view>

#include "core/base/ascii.h"
#include "core/features/spec/excerpt.h"
#include "core/features/spec/response_body.h"

namespace ringlet {
namespace {

struct KnownWording {
  std::string_view words;
  const char* meaning;
};
// A parse error repeats its line, which may contain any of the other words. So it comes first.
constexpr KnownWording kBadPointWordings[] = {
    {"unable to parse '", "it cannot parse the line"},
    {"field type conflict", "a field has another type there"},
    {"invalid column type", "a field has another type there"},
    {"beyond retention policy", "the point is older than its retention policy"},
    {"outside retention policy", "the point is older than its retention policy"},
    {"max-values-per-tag", "a tag has reached its max-values-per-tag"},
    {"max-series-per-database", "it has reached its max-series-per-database"},
    {"partial write", "it dropped the point"}};

// QuestDB rolls a rejected request back, and has these words only for the faults of a line.
constexpr std::string_view kQuestDbRejection = "errors encountered on line(s)";
constexpr KnownWording kQuestDbWordings[] = {
    {"Could not parse entire line", "it cannot parse the line"},
    {"cast error from protocol type", "a field has another type there"},
    {"invalid column name", "QuestDB does not allow the name of a field or tag"},
    {"invalid table name", "QuestDB does not allow the measurement's name"},
    {"before 1970-01-01", "QuestDB takes no times before 1970"}};

// These answer 2xx to line protocol and store nothing. The first list has VictoriaMetrics' paths for other formats.
constexpr std::string_view kImportPaths[] = {"/api/v1/import", "/api/v1/import/csv", "/api/v1/import/native",
                                             "/api/v1/import/prometheus"};
constexpr std::string_view kOtherWrongPaths[] = {"/ping",  "/health", "/healthy",
                                                 "/ready", "/query",  "/api/v2/api/v2/write"};
constexpr std::string_view kWritePaths[] = {"/write", "/write_lp", "/telegraf"};

// Without a final slash.
std::string_view path_in_url(std::string_view url) {
  url = url.substr(0, url.find('?'));
  if (const size_t scheme = url.find("://"); scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  url.remove_prefix(std::min(url.size(), url.find('/')));
  return url.ends_with('/') ? url.substr(0, url.size() - 1) : url;
}

bool path_ends_with(std::string_view url, std::span<const std::string_view> ends) {
  return std::ranges::any_of(ends, [path = path_in_url(url)](std::string_view end) { return path.ends_with(end); });
}

UrlServer server_of(const UrlResponse& response) {
  if (lower_case(response.server).starts_with("questdb") ||
      (response.status == 400 && response.body.contains(kQuestDbRejection) && response.body.contains("\"errorId\"")))
    return UrlServer::questdb;
  return response.names_host ? UrlServer::victoria_metrics : UrlServer::unknown;
}

// Why a 2xx response confirms nothing, or null.
const char* doubt_about_success(const UrlResponse& response, const UplinkSettings& uplink) {
  const bool sends_points = uplink.format == UplinkFormat::line_protocol;
  const BodyKind body = kind_of_body(response.content_type, response.body);
  if (body == BodyKind::web_page) return "it sent a web page, such as a proxy's sign-in page";
  if (path_ends_with(uplink.url, kImportPaths) && (sends_points || response.names_host))
    return "at this path VictoriaMetrics expects another format and stores nothing (it takes line protocol at /write)";
  if (refusal_in_body(response.body)) return "its response reports a failure";
  if (!sends_points) return nullptr;
  const bool is_other_protocol = response.names_host && path_in_url(uplink.url).ends_with("/api/v1/write");
  if (is_other_protocol || path_ends_with(uplink.url, kOtherWrongPaths))
    return "this path takes no line protocol (use /write or /api/v2/write)";
  if (body == BodyKind::json_document) return "it sent a JSON document, which no write path for line protocol does";
  return body == BodyKind::other ? "it sent a document, which no write path for line protocol does" : nullptr;
}

std::optional<uint32_t> leading_count(std::string_view text) {
  uint32_t number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc{}) return std::nullopt;
  return number;
}

UrlVerdict verdict_of(const UrlResponse& response, UrlVerdict::Kind kind, Errc code, const std::string& meaning) {
  return {.kind = kind,
          .error = {code, "the target answered HTTP " + std::to_string(response.status) + ": " + meaning},
          .retry_after = response.retry_after,
          .may_apply_later = response.status >= 500 && response.status != 503};
}

UrlVerdict judge_rejection(const UrlResponse& response, UplinkFormat format) {
  using Kind = UrlVerdict::Kind;
  const std::string_view body = format == UplinkFormat::line_protocol ? response.body : std::string_view();
  for (const KnownWording& known : kQuestDbWordings) {
    if (!body.contains(kQuestDbRejection) || !body.contains(known.words)) continue;
    UrlVerdict verdict = verdict_of(response, Kind::bad_points, Errc::invalid, known.meaning);
    verdict.has_type_conflict = known.words.contains("type");
    return verdict;
  }
  for (const KnownWording& known : kBadPointWordings) {
    if (!body.contains(known.words)) continue;
    UrlVerdict verdict = verdict_of(response, Kind::bad_points, Errc::invalid, known.meaning);
    const bool is_parse_error = &known == kBadPointWordings;
    verdict.has_invalid_number = is_parse_error && body.contains("': invalid number");
    verdict.has_type_conflict = known.words.contains("type");
    constexpr std::string_view kDropped = " dropped=";
    if (const size_t at = body.rfind(kDropped); at != std::string_view::npos && !is_parse_error)
      verdict.dropped = leading_count(body.substr(at + kDropped.size())).value_or(0);
    return verdict;
  }
  if (body.contains("database is required"))
    return verdict_of(response, Kind::wait, Errc::unavailable, "the URL needs a database, as in /write?db=NAME");
  UrlVerdict verdict = verdict_of(response, Kind::invalid, Errc::invalid,
                                  "it calls the request invalid; `ringlet uplink refused` shows its reason");
  verdict.objects_to_empty_body = body.contains("requires points") || body.contains("empty");
  return verdict;
}

UrlVerdict judge_success(const UrlResponse& response, const UplinkSettings& uplink) {
  const char* const doubt = uplink.accepts_any_2xx ? nullptr : doubt_about_success(response, uplink);
  if (doubt == nullptr) return {};
  return verdict_of(response, UrlVerdict::Kind::wait, Errc::protocol,
                    std::string(doubt) +
                        ", so nothing confirms the write. Check the URL, the login and any proxy, or run "
                        "`ringlet uplink set " +
                        uplink.name + " --accept-any-2xx` if it does store the rows");
}

UrlVerdict judge_failure(const UrlResponse& response, UplinkFormat format) {
  using Kind = UrlVerdict::Kind;
  const auto wait = [&](const char* meaning) { return verdict_of(response, Kind::wait, Errc::unavailable, meaning); };
  // Usually the target's state, but an application may answer so to one row, or crash on it behind a proxy.
  const auto doubt = [&](const char* meaning) {
    return verdict_of(response, response.retry_after > Duration{} ? Kind::wait : Kind::failed, Errc::unavailable,
                      meaning);
  };
  if (response.status / 100 == 3) return wait("redirects are not followed, so give the final URL");
  switch (response.status) {
    case 400:
    case 409:
    case 422:
      return judge_rejection(response, format);
    case 401:
      return verdict_of(response, Kind::wait, Errc::bad_credentials,
                        "the login is missing, wrong or expired; `ringlet uplink set` changes it");
    case 403:  // also from a firewall that dislikes one row's text
      return verdict_of(response, Kind::failed, Errc::bad_credentials, "the login may not write this");
    case 404:
    case 405:
      return doubt(format == UplinkFormat::json ? "check the URL's path"
                                                : "check the URL's path, and create the database or bucket there");
    case 413:
      return verdict_of(response, Kind::too_large, Errc::invalid, "the row is too large for it");
    case 415:
      return doubt("it must accept this format with Content-Encoding: gzip");
    case 429:
      return wait("it limits the rate of requests");
    case 500:
      if (format == UplinkFormat::line_protocol && response.body.contains("partial write") &&
          response.body.contains(" dropped="))
        return judge_rejection(response, format);  // as InfluxDB 2.0 reports it
      for (const char* words : {"\"timeout\"", "cache-max-memory-size", "no space left on device"})
        if (response.body.contains(words)) return wait("it is overloaded or full");
      if (response.body.contains("retention policy not found")) return wait("create the URL's retention policy there");
      return verdict_of(response, Kind::failed, Errc::io, "it failed; `ringlet uplink refused` shows its reason");
    case 402:
    case 503:
    case 507:
      return wait("it does not take writes at present");
    default:
      return doubt("it does not take these writes at present");
  }
}

}  // namespace

UrlVerdict judge_response(const UrlResponse& response, const UplinkSettings& uplink) {
  UrlVerdict verdict =
      response.status / 100 == 2 ? judge_success(response, uplink) : judge_failure(response, uplink.format);
  verdict.server = server_of(response);
  return verdict;
}

std::string refusal_excerpt(const UrlResponse& response, const UplinkSettings& uplink) {
  Excerpt excerpt;
  excerpt.hide_url(uplink.url);
  excerpt.hide_authorization(uplink.authorization);
  excerpt.hide_login(uplink.user, uplink.password);
  const std::string words = response.status / 100 == 3 ? "" : excerpt.of_body(response.content_type, response.body);
  return words.empty() ? "" : "HTTP " + std::to_string(response.status) + ": " + words;
}

bool has_known_write_path(std::string_view url) { return path_ends_with(url, kWritePaths); }

}  // namespace ringlet
