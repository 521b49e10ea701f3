// S3's responses are flat and have no attributes below the root, so elements are found by their tags.
#include "net/client/s3_protocol.h"

#include <algorithm>
#include <charconv>

#include "core/base/must.h"
#include "core/catalog/logins/base64.h"
#include "core/catalog/logins/password_hash.h"
#include "core/catalog/logins/sha256.h"
#include "core/crypto/hash.h"
#include "core/data/time_text.h"

namespace ringlet::client {
namespace {

bool consists_of(std::string_view text, std::string_view punctuation) {
  return !text.empty() && std::ranges::all_of(text, [punctuation](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || punctuation.contains(c);
  });
}

std::string sha256_hex(BytesView bytes) {
  Sha256 hash;
  hash.add(bytes);
  return hash.finish_as_hex();
}

// Returns the next element's content, and moves `xml` past it.
std::optional<std::string_view> take_element(std::string_view& xml, std::string_view element) {
  const std::string open = "<" + std::string(element) + ">", close = "</" + std::string(element) + ">";
  const size_t begin = xml.find(open), end = xml.find(close, begin);
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view content = xml.substr(begin + open.size(), end - begin - open.size());
  xml.remove_prefix(end + close.size());
  return content;
}

}  // namespace

Result<S3Bucket> s3_bucket_of(const StoreAddress& address) {
  const std::string_view rest = std::string_view(address.url).substr(std::string_view("s3://").size());
  const std::string name(rest.substr(0, rest.find('/')));
  S3Bucket bucket{.region = address.region.empty() ? "us-east-1" : address.region};
  if (name.size() < rest.size()) bucket.prefix = std::string(rest.substr(name.size() + 1)) + "/";
  const std::string path = "/" + bucket.prefix;
  if (!consists_of(name, "-._") || name.front() == '.' || !address.query.empty() || path.contains("//") ||
      path.contains("/./") || path.contains("/../"))
    return fail(Errc::config, "'" + address.url + "' is not a valid location: use s3://BUCKET/PREFIX");
  if (!consists_of(bucket.region, "-_"))
    return fail(Errc::config, "--s3-region must be the name of a region, such as eu-central-1");
  if (address.user.empty() != address.password.empty())
    return fail(Errc::config, "S3 credentials need both an access key and a secret key");
  if (address.endpoint.empty()) {
    const std::string host = "s3." + bucket.region + ".amazonaws.com";
    const bool fits_certificate = consists_of(name, "-");
    bucket.url = {.tls = true, .host = fits_certificate ? name + "." + host : host, .port = 443};
    if (!fits_certificate) bucket.url.path += name + "/";
    return bucket;
  }
  std::string server = address.endpoint;
  const size_t placeholder = server.find(kBucketPlaceholder);
  if (placeholder != std::string::npos) server.replace(placeholder, kBucketPlaceholder.size(), name);
  auto endpoint = parse_url(server);
  if (!endpoint) return fail(Errc::config, "--s3-endpoint: " + endpoint.error().detail);
  if (!endpoint->query.empty()) return fail(Errc::config, "--s3-endpoint must not have a query");
  bucket.url = *std::move(endpoint);
  if (!bucket.url.path.ends_with('/')) bucket.url.path += "/";
  if (placeholder == std::string::npos) bucket.url.path += name + "/";
  return bucket;
}

void sign_s3_request(HttpRequest& request, const StoreAddress& credentials, const std::string& region,
                     int64_t unix_seconds) {
  std::string time = timestamp_text(unix_seconds * 1000, 'T').substr(0, 19) + "Z";
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  const std::string day = time.substr(0, 8), scope = day + "/" + region + "/s3/aws4_request";
  const std::string payload = request.body_bytes ? "UNSIGNED-PAYLOAD" : sha256_hex("");
  request.headers.emplace_back("x-amz-content-sha256", payload);
  request.headers.emplace_back("x-amz-date", time);
  if (!credentials.token.empty()) request.headers.emplace_back("x-amz-security-token", credentials.token);

  HttpHeaders headers = request.headers;
  headers.emplace_back("host", request.url.authority());
  std::ranges::sort(headers);
  std::string canonical = request.method + "\n" + request.url.path + "\n" + request.url.query + "\n", names;
  for (const auto& [name, value] : headers) {
    canonical.append(name).append(":").append(value).append("\n");
    names.append(names.empty() ? "" : ";").append(name);
  }
  canonical += "\n" + names + "\n" + payload;

  Bytes key = "AWS4" + credentials.password;
  for (const std::string_view step : std::initializer_list<std::string_view>{day, region, "s3", "aws4_request"})
    key = hmac_sha256(key, step);
  const Bytes signature = hmac_sha256(key, "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + sha256_hex(canonical));
  request.authorization = "AWS4-HMAC-SHA256 Credential=" + credentials.user + "/" + scope + ",SignedHeaders=" + names +
                          ",Signature=" + to_hex(signature);
}

Result<std::string> content_md5(const ObjectStore::Pieces& pieces) {
  Hash hash(HashKind::md5);
  for (uint64_t offset = 0;;) {
    TRY(const Bytes piece, pieces(offset));
    if (piece.empty()) break;
    hash.add(piece);
    offset += piece.size();
  }
  return to_base64(hash.finish());
}

std::string xml_text(std::string_view xml, std::string_view element) {
  static constexpr std::pair<std::string_view, char> kEntities[] = {
      {"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}, {"&quot;", '"'}, {"&apos;", '\''}, {"&#34;", '"'}, {"&#39;", '\''}};
  std::string text;
  for (std::string_view rest = take_element(xml, element).value_or(""); !rest.empty();) {
    const auto* entity =
        std::ranges::find_if(kEntities, [rest](const auto& one) { return rest.starts_with(one.first); });
    const bool is_entity = entity != std::end(kEntities);
    text += is_entity ? entity->second : rest.front();
    rest.remove_prefix(is_entity ? entity->first.size() : 1);
  }
  return text;
}

Result<S3Listing> parse_s3_listing(std::string_view xml) {
  const auto malformed = [] { return fail(Errc::protocol, "the response is not an S3 listing; check --s3-endpoint"); };
  if (!xml.contains("</ListBucketResult>")) return malformed();
  S3Listing listing;
  if (xml_text(xml, "IsTruncated") == "true") {
    listing.next_page = xml_text(xml, "NextContinuationToken");
    if (listing.next_page.empty()) return malformed();
  }
  while (const auto entry = take_element(xml, "Contents")) {
    const std::string size = xml_text(*entry, "Size");
    auto& [key, bytes] = listing.objects.emplace_back(xml_text(*entry, "Key"), 0);
    if (key.empty() || std::from_chars(size.data(), size.data() + size.size(), bytes).ec != std::errc{})
      return malformed();
  }
  return listing;
}

std::optional<int64_t> parse_http_date(std::string_view text) {  // Sun, 06 Nov 1994 08:49:37 GMT
  if (text.size() != 29 || !text.ends_with(" GMT")) return std::nullopt;
  const size_t month = std::string_view("JanFebMarAprMayJunJulAugSepOctNovDec").find(text.substr(8, 3));
  if (month == std::string_view::npos || month % 3 != 0) return std::nullopt;
  const auto ms = parse_timestamp_ms(std::string(text.substr(12, 4)) + "-" + std::to_string(month / 3 + 1) + "-" +
                                     std::string(text.substr(5, 2)) + std::string(text.substr(16, 9)));
  return ms ? std::optional(*ms / 1000) : std::nullopt;
}

}  // namespace ringlet::client
