// Decodes query strings and encodes responses.
#include "net/http/http.h"

#include <algorithm>
#include "core/base/percent.h"

namespace ringlet::http {
namespace {

constexpr std::string_view kLineEnd = "\r\n";

}  // namespace

std::optional<std::string_view> Request::header(std::string_view name) const {
  for (const auto& [have, value] : headers)
    if (have == name) return value;
  return std::nullopt;
}

std::optional<std::string> form_value(std::string_view form, std::string_view name) {
  for (std::string_view left = form; !left.empty();) {
    const std::string_view pair = left.substr(0, left.find('&'));
    left.remove_prefix(std::min(left.size(), pair.size() + 1));
    if (pair.substr(0, pair.find('=')) == name)
      return percent_decoded(pair.substr(std::min(pair.size(), name.size() + 1)), ' ');
  }
  return std::nullopt;
}

std::string_view reason_phrase(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 201:
      return "Created";
    case 204:
      return "No Content";
    case 308:
      return "Permanent Redirect";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 408:
      return "Request Timeout";
    case 409:
      return "Conflict";
    case 413:
      return "Content Too Large";
    case 415:
      return "Unsupported Media Type";
    case 417:
      return "Expectation Failed";
    case 431:
      return "Request Header Fields Too Large";
    case 500:
      return "Internal Server Error";
    case 501:
      return "Not Implemented";
    case 503:
      return "Service Unavailable";
    case 505:
      return "HTTP Version Not Supported";
    default:
      return "Unknown";
  }
}

Bytes encode_head(const Response& response, bool keep_alive, Framing framing) {
  Bytes out = "HTTP/1.1 " + std::to_string(response.status) + " ";
  out.append(reason_phrase(response.status)).append(kLineEnd);
  const auto header = [&out](std::string_view name, std::string_view value) {
    out.append(name).append(": ").append(value).append(kLineEnd);
  };
  if (response.status != 204) {
    header("Content-Type", response.content_type);
    if (framing == Framing::chunks) header("Transfer-Encoding", "chunked");
    if (framing == Framing::length) header("Content-Length", std::to_string(response.body.size()));
  }
  header("Connection", keep_alive ? "keep-alive" : "close");
  const auto caches = [](const auto& header) { return header.first == "Cache-Control"; };
  if (std::ranges::none_of(response.headers, caches)) header("Cache-Control", "no-store");
  header("X-Content-Type-Options", "nosniff");
  for (const auto& [name, value] : response.headers) header(name, value);
  out.append(kLineEnd);
  return out;
}

Bytes encode_response(const Response& response, bool keep_alive, bool head_only) {
  Bytes out = encode_head(response, keep_alive, Framing::length);
  if (!head_only) out.append(response.body);
  return out;
}

}  // namespace ringlet::http
