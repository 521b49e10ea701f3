// Any bytes as what a server sends: an HTTP response, a redirect, an S3 listing and a date. A response must parse the same whole and in
// pieces, and no URL may be able to break a request line.
#include <algorithm>
#include <cstdint>

#include "core/base/must.h"
#include "net/client/address_rule.h"
#include "net/client/proxy.h"
#include "net/client/s3_protocol.h"

using namespace ringlet;
using namespace ringlet::client;

namespace {

std::optional<std::pair<int, Bytes>> parse_in_pieces(BytesView bytes, size_t piece) {
  HttpResponseParser parser;
  Bytes body;
  for (size_t at = 0; at < bytes.size(); at += piece) {
    if (!parser.feed(bytes.substr(at, piece))) return std::nullopt;
    body += parser.take_body();
  }
  if (!parser.end_of_input()) return std::nullopt;
  MUST(parser.head() != nullptr && body.size() <= bytes.size());
  return std::pair(parser.head()->status, body);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView bytes(reinterpret_cast<const char*>(data), size);
  const auto whole = parse_in_pieces(bytes, size + 1), pieces = parse_in_pieces(bytes, 3);
  MUST(!whole || !pieces || whole == pieces);
  if (const auto url = redirected_url({.tls = true, .host = "example.com", .port = 443, .path = "/a/b"}, bytes))
    MUST(url->tls && (url->authority() + url->path + url->query).find_first_of(" \r\n") == std::string::npos);
  HttpResponseParser of_proxy;
  if (read_connect_response(of_proxy, bytes).value_or(false)) MUST(of_proxy.head()->status / 100 == 2);
  const std::string host(bytes);
  if (const auto request = connect_request({.user = "u", .password = host}, host, 443))
    MUST(std::ranges::count(*request, '\n') == 4);
  if (const auto proxy = parse_proxy("proxy:3128", bytes)) std::ignore = proxy->is_used_for(host);
  std::ignore = parse_proxy(bytes, "");
  std::ignore = check_destination_address(host);
  std::ignore = parse_s3_listing(bytes);
  std::ignore = parse_http_date(bytes);
  std::ignore = without_secrets(bytes);
  return 0;
}
