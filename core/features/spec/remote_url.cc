// A wait until a date is measured on the server's clock, because this node's may be wrong.
#include "core/features/spec/remote_url.h"

#include <algorithm>

#include "core/data/time_text.h"

namespace ringlet {
namespace {

constexpr std::string_view kHttpMonths = "JanFebMarAprMayJunJulAugSepOctNovDec", kHttpDays = "ThuFriSatSunMonTueWed";

}  // namespace

std::string masked_url(std::string_view url) {
  const size_t scheme = url.find("://");
  if (scheme == url.npos) return "***";
  std::string_view host = url.substr(scheme + 3);
  host = host.substr(0, host.find_first_of("/?#"));
  return std::string(url.substr(0, scheme + 3)).append(host.substr(host.rfind('@') + 1)) + "/***";
}

Status check_remote_settings(std::string_view url, std::string_view authorization, std::string_view ca_pem) {
  for (const std::string_view text : {url, authorization})
    if (text.size() > 4096 || std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c > '~'; }))
      return fail(Errc::invalid, "a URL or an authorization must have at most 4,096 printable ASCII characters");
  if (ca_pem.size() > 16384) return fail(Errc::invalid, "the CA's certificates must have at most 16 KiB");
  return {};
}

std::optional<int64_t> parse_http_date_ms(std::string_view text) {
  if (text.size() != 29 || !text.ends_with(" GMT")) return std::nullopt;
  const size_t month = kHttpMonths.find(text.substr(8, 3));
  if (month == std::string_view::npos || month % 3 != 0) return std::nullopt;
  std::string iso = std::string(text.substr(12, 4)) + '-' + std::to_string(month / 3 + 1) + '-';
  return parse_timestamp_ms(iso.append(text.substr(5, 2)).append(text.substr(16, 9)));
}

std::string http_date(int64_t ms) {
  constexpr int64_t kEndOfYear9999 = 253'402'300'799'000;
  ms = std::clamp<int64_t>(ms, 0, kEndOfYear9999);
  const int64_t days = ms / 86'400'000;
  const std::string iso = timestamp_text(ms);
  const std::string month(kHttpMonths.substr(size_t{3} * (civil_from_days(days).month - 1), 3));
  return std::string(kHttpDays.substr(static_cast<size_t>(days % 7 * 3), 3)) + ", " + iso.substr(8, 2) + ' ' + month +
         ' ' + iso.substr(0, 4) + iso.substr(10, 9) + " GMT";
}

uint32_t retry_after_seconds(std::string_view retry_after, std::string_view date, int64_t now_ms) {
  if (const auto until = parse_http_date_ms(retry_after))
    return static_cast<uint32_t>(std::clamp<int64_t>((*until - parse_http_date_ms(date).value_or(now_ms) + 999) / 1000,
                                                     0, kRetryAfterSecondsMax));
  if (retry_after.find_first_not_of("0123456789.") != std::string_view::npos) return 0;
  uint32_t whole = 0;
  for (const char digit : retry_after.substr(0, retry_after.find('.')))
    whole = std::min(whole * 10 + static_cast<uint32_t>(digit - '0'), kRetryAfterSecondsMax);
  return std::min(whole + (retry_after.contains('.') ? 1 : 0), kRetryAfterSecondsMax);  // some servers send fractions
}

}  // namespace ringlet
