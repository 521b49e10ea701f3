// InfluxDB's versions use 400 and 422 both for bad points and for bad requests, so its wording tells them apart. Unknown wording only
// costs more requests.
#include "core/features/uplink/url/verdict.h"

#include <charconv>
#include <optional>
#include <string_view>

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

std::optional<uint32_t> leading_count(std::string_view text) {
  uint32_t number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc{}) return std::nullopt;
  return number;
}

UrlVerdict verdict_of(const UrlResponse& response, UrlVerdict::Kind kind, Errc code, const char* meaning) {
  return {.kind = kind,
          .error = {code, "the target answered HTTP " + std::to_string(response.status) + ": " + meaning},
          .retry_after = response.retry_after,
          .may_apply_later = response.status >= 500 && response.status != 503};
}

UrlVerdict judge_rejection(const UrlResponse& response, UplinkFormat format) {
  using Kind = UrlVerdict::Kind;
  const std::string_view body = format == UplinkFormat::line_protocol ? response.body : std::string_view();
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
  UrlVerdict verdict = verdict_of(response, Kind::invalid, Errc::invalid, "it calls the request invalid; see its log");
  verdict.objects_to_empty_body = body.contains("requires points") || body.contains("empty");
  return verdict;
}

}  // namespace

UrlVerdict judge_response(const UrlResponse& response, UplinkFormat format) {
  using Kind = UrlVerdict::Kind;
  const auto wait = [&](const char* meaning) { return verdict_of(response, Kind::wait, Errc::unavailable, meaning); };
  // Usually the target's state, but an application may answer so to one row, or crash on it behind a proxy.
  const auto doubt = [&](const char* meaning) {
    return verdict_of(response, response.retry_after > Duration{} ? Kind::wait : Kind::failed, Errc::unavailable,
                      meaning);
  };
  if (response.status / 100 == 2) return {};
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
      return verdict_of(response, Kind::failed, Errc::io, "it failed; see its log");
    case 402:
    case 503:
    case 507:
      return wait("it does not take writes at present");
    default:
      return doubt("it does not take these writes at present");
  }
}

}  // namespace ringlet
