// The rules for the URL of another system and its secrets, and the times in that system's HTTP responses. Pure.
//
// A URL is a secret beyond its port. A stored secret is used for a changed URL only if both have the same masked_url().
#pragma once

#include <optional>
#include <string>

#include "core/base/result.h"

namespace ringlet {

inline constexpr uint32_t kRetryAfterSecondsMax = 3600;

std::string masked_url(std::string_view url);  // the scheme, host and port
Status check_remote_settings(std::string_view url, std::string_view authorization,
                             std::string_view ca_pem);  // sizes and characters

std::optional<int64_t> parse_http_date_ms(std::string_view text);  // Sun, 06 Nov 1994 08:49:37 GMT
std::string http_date(int64_t ms);
// Takes the headers Retry-After and Date; `now_ms` is used only without a Date. Returns 0 if no wait is requested.
uint32_t retry_after_seconds(std::string_view retry_after, std::string_view date, int64_t now_ms);

}  // namespace ringlet
