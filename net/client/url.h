// HTTP and HTTPS URLs. Pure. A parsed URL has no spaces or control characters, so it cannot break a request line.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace ringlet::client {

struct Url {
  bool tls = false;
  std::string host;
  uint16_t port = 80;
  std::string path = "/", query;  // percent-encoded, as they are sent

  std::string authority() const;  // for the Host header
  std::string shown() const;      // for messages: without the query, which may be a secret
  bool has_origin_of(const Url& other) const;
};

Result<Url> parse_url(std::string_view text);  // Errc::config

// A URL that may begin with USER:PASSWORD@. Errors repeat no part of it.
struct SecretUrl {
  Url url;
  std::string user, password;  // decoded
};
Result<SecretUrl> parse_secret_url(std::string_view text);
std::string basic_authorization(const std::string& user, const std::string& password);

// Where a Location header leads. Errc::config also for a step from HTTPS to HTTP.
Result<Url> redirected_url(const Url& from, std::string_view location);
std::string percent_encoded(std::string_view text, bool keeps_slashes);

}  // namespace ringlet::client
