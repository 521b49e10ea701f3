// The parts of the S3 API that need no connection: addresses, signature version 4, and the XML of listings and errors. Pure.
#pragma once

#include <optional>

#include "core/features/stores/object_store.h"
#include "net/client/http_client.h"

namespace ringlet::client {

struct S3Bucket {
  Url url;             // its path ends with a slash, and an object's key follows
  std::string prefix;  // of keys: empty, or ends with a slash
  std::string region;
};
// Amazon's endpoint gets the bucket in the host name. Another gets it in place of kBucketPlaceholder, or else in the path. Errc::config.
Result<S3Bucket> s3_bucket_of(const StoreAddress& address);

// Adds the x-amz headers and the authorization. Every header of the request is signed; a body is not.
// REQUIRES: header names are in lower case, and the query's parameters are sorted and percent-encoded.
void sign_s3_request(HttpRequest& request, const StoreAddress& credentials, const std::string& region,
                     int64_t unix_seconds);

Result<std::string> content_md5(const ObjectStore::Pieces& pieces);  // in Base64

struct S3Listing {
  std::vector<std::pair<std::string, uint64_t>> objects;  // key and size
  std::string next_page;                                  // the continuation token; empty on the last page
};
Result<S3Listing> parse_s3_listing(std::string_view xml);  // Errc::protocol

std::string xml_text(std::string_view xml,
                     std::string_view element);                 // of the first such element; empty if there is none
std::optional<int64_t> parse_http_date(std::string_view text);  // seconds since 1970

}  // namespace ringlet::client
