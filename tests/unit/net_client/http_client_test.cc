// The pure parts of the HTTP client and of S3. tests/compat/backup runs them against servers.
#include <doctest/doctest.h>

#include "cli/client/store_credentials.h"
#include "net/client/client_tls.h"
#include "net/client/s3_protocol.h"

namespace ringlet::client {
namespace {

// The body, or the error; fed one byte at a time.
std::string body_of_response(std::string_view response) {
  HttpResponseParser parser;
  for (const char& byte : response)
    if (const Status fed = parser.feed({&byte, 1}); !fed) return fed.error().detail;
  return parser.end_of_input() ? parser.take_body() : "truncated";
}

std::string redirect_to(std::string_view location) {
  const auto url = redirected_url(parse_url("https://example.com/a/b?secret").value(), location);
  return url ? url->shown() + "|" + url->query : url.error().detail;
}

}  // namespace

TEST_SUITE("http_client") {
  TEST_CASE("a response's body may have a length, chunks or neither, and a truncated one is noticed") {
    CHECK_EQ(body_of_response("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nabEXTRA"), "ab");
    CHECK_EQ(body_of_response("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: "
                              "chunked\r\n\r\n1\r\na\r\n1;x\r\nb\r\n0\r\nT: v\r\n\r\n"),
             "ab");
    CHECK_EQ(body_of_response("HTTP/1.0 200 OK\r\n\r\nab"), "ab");
    CHECK_EQ(body_of_response("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nab"), "truncated");
    CHECK_EQ(body_of_response("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n"), "truncated");
    CHECK(body_of_response("SSH-2.0-OpenSSH\r\n").starts_with("the response is not HTTP"));
    CHECK(body_of_response("HTTP/1.1 200 OK\r\nX: " + std::string(kHttpHeadBytesMax, 'x')).ends_with("too large"));
  }

  TEST_CASE("a connection is reused only after a whole response that keeps it and that nothing follows") {
    const auto allows_reuse = [](std::string_view response) {
      HttpResponseParser parser;
      return parser.feed(response) && parser.allows_reuse();
    };
    CHECK(allows_reuse("HTTP/1.1 204 No Content\r\n\r\n"));
    CHECK(allows_reuse("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nab"));
    CHECK(allows_reuse("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"));
    CHECK_FALSE(allows_reuse("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\na"));
    CHECK_FALSE(allows_reuse("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nabc"));
    CHECK_FALSE(allows_reuse("HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n"));
    CHECK_FALSE(allows_reuse("HTTP/1.0 204 No Content\r\n\r\n"));
  }

  TEST_CASE("a redirect is resolved against the request, and never leaves HTTPS") {
    CHECK_EQ(redirect_to("c?x=1"), "https://example.com/a/c|x=1");
    CHECK_EQ(redirect_to("c"), "https://example.com/a/c|");
    CHECK_EQ(redirect_to("/c:d"), "https://example.com/c:d|");
    CHECK_EQ(redirect_to("//example.org:8443/c"), "https://example.org:8443/c|");
    CHECK(redirect_to("http://example.com/c").contains("unencrypted"));
    CHECK(redirect_to("file:///etc/passwd").contains("must begin with"));
    CHECK(redirect_to("/c d").contains("%20"));
  }

  TEST_CASE("a location is shown without its secrets") {
    CHECK_EQ(without_secrets("https://example.com:8443/a@b?sig=1"), "https://example.com:8443/a@b");
    CHECK_EQ(without_secrets("s3://KEY:se/cret@bucket/x"), "s3://bucket/x");
    StoreAddress address;
    CHECK_FALSE(set_location(address, "s3://KEY:secret@bucket"));
    CHECK(set_location(address, "https://example.com/a/?sig=1"));
    CHECK((address == StoreAddress{.url = "https://example.com/a", .query = "sig=1"}));
  }

  TEST_CASE("signature version 4 matches the example in Amazon's documentation of GET Object") {
    const StoreAddress credentials{.user = "AKIAIOSFODNN7EXAMPLE",
                                   .password = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
    HttpRequest request{
        .url = {.tls = true, .host = "examplebucket.s3.amazonaws.com", .port = 443, .path = "/test.txt"},
        .headers = {{"range", "bytes=0-9"}}};
    sign_s3_request(request, credentials, "us-east-1", parse_http_date("Fri, 24 May 2013 00:00:00 GMT").value_or(0));
    CHECK(
        request.authorization.ends_with("Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"));
  }

  TEST_CASE("a bucket is in Amazon's host name, or in an endpoint's path") {
    CHECK_EQ(s3_bucket_of({.url = "s3://b/p", .region = "eu-west-1"})->url.host, "b.s3.eu-west-1.amazonaws.com");
    CHECK_EQ(s3_bucket_of({.url = "s3://b", .endpoint = "http://localhost:9000"})->url.shown(),
             "http://localhost:9000/b/");
    CHECK_FALSE(s3_bucket_of({.url = "s3://b/../other"}));
    CHECK_FALSE(s3_bucket_of({.url = "s3://b", .region = "example.com/"}));
  }

  TEST_CASE("a listing has keys, sizes and its next page, and a truncated one is an error") {
    const std::string xml =
        "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>n</NextContinuationToken>"
        "<Contents><Key>a&amp;b</Key><Size>5</Size></Contents></ListBucketResult>";
    const S3Listing listing = parse_s3_listing(xml).value();
    CHECK_EQ(listing.next_page, "n");
    CHECK((listing.objects == decltype(listing.objects){{"a&b", 5}}));
    CHECK_FALSE(parse_s3_listing(xml.substr(0, xml.size() - 5)));
  }

  TEST_CASE("a credentials file may have profiles and any line ends") {
    StoreAddress address;
    CHECK(cli::read_credentials(
        "[default]\r\naws_access_key_id = a\raws_secret_access_key=b=\n[other]\naws_access_key_id = c", "default",
        address));
    CHECK((address == StoreAddress{.user = "a", .password = "b="}));
    address = {};
    CHECK_FALSE(cli::read_credentials("[other]\nuser = c", "default", address));
  }

  TEST_CASE("the system's roots are the first bundle that exists and is not empty") {
    unsetenv("SSL_CERT_FILE");
    CHECK(
        cli::system_roots(std::array{"/nonexistent", "/dev/null", "/proc/version"}).value_or("").starts_with("Linux"));
    CHECK(cli::system_roots(std::array{"/nonexistent"}).error().detail.contains("ca-certificates"));
  }
}

}  // namespace ringlet::client
