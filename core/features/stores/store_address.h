// StoreAddress: where a store is, and the credentials for it. Only `url` is ever shown.
//
// Encoding: the fields in their order, each as sized bytes.
#pragma once

#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet {

inline constexpr size_t kStoreAddressBytesMax = size_t{32} << 10;  // of all fields together

inline constexpr std::string_view kBucketPlaceholder = "{bucket}";  // in an endpoint's host name

struct StoreAddress {
  std::string url;               // an absolute path, s3://BUCKET/PREFIX, or an HTTP or HTTPS URL without its query
  std::string query;             // for a web server: sent with every request
  std::string endpoint, region;  // for S3; empty: Amazon's, us-east-1
  std::string user, password;    // for S3 the access key and the secret key; for a web server, basic authentication
  std::string token;             // for S3 the session token; for a web server, a bearer token
  std::string ca;                // PEM; empty: the system's roots

  bool is_directory() const { return !url.contains("://"); }
  bool is_s3() const { return url.starts_with("s3://"); }
  bool is_only_url() const { return *this == StoreAddress{.url = url}; }
  bool operator==(const StoreAddress&) const = default;
};

// Sets `url` and `query` from a location as a user writes it. Errc::config if it contains a password, or the address is too large.
Status set_location(StoreAddress& address, std::string_view location);
std::string without_secrets(std::string_view location);  // drops a URL's user, password and query

class Fields;
void address_fields(Fields& f, StoreAddress& address, std::string_view purpose);  // such as "backups to"

}  // namespace ringlet
