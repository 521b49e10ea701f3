// Parses heads line by line; the first thing that does not fit refuses the request with its status.
#include "net/http/http.h"

#include <algorithm>
#include <charconv>

#include "core/base/ascii.h"
#include "core/base/limits.h"
#include "core/base/numbers.h"
#include "net/http/limits.h"

namespace ringlet::http {
namespace {

constexpr std::string_view kLineEnd = "\r\n", kHeadEnd = "\r\n\r\n";

bool is_token_char(char c) {
  if ((c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')) return true;
  return std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
}
bool is_token(std::string_view text) { return !text.empty() && std::ranges::all_of(text, is_token_char); }
bool is_target_char(char c) { return c > ' ' && c < 0x7F; }
bool is_value_char(char c) { return c == '\t' || static_cast<unsigned char>(c) >= ' '; }

std::string_view trimmed(std::string_view text) {
  const size_t begin = text.find_first_not_of(" \t");
  if (begin == std::string_view::npos) return {};
  return text.substr(begin, text.find_last_not_of(" \t") - begin + 1);
}

// "a%20b+c" is "a b c"; a percent sign before anything but two hex digits stands for itself.
std::string decoded(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    Bytes byte;
    if (text[i] == '%' && from_hex(text.substr(i + 1, 2), byte) && byte.size() == 1) {
      out += byte;
      i += 2;
    } else {
      out += text[i] == '+' ? ' ' : text[i];
    }
  }
  return out;
}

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
    if (pair.substr(0, pair.find('=')) == name) return decoded(pair.substr(std::min(pair.size(), name.size() + 1)));
  }
  return std::nullopt;
}

RequestParser::Next RequestParser::refuse(int status, std::string reason) {
  refused_ = true;
  refusal_ = {status, std::move(reason)};
  buffer_.clear();
  return Next::refused;
}

RequestParser::Next RequestParser::next() {
  if (refused_) return Next::refused;
  if (in_body_) return take_body(request_.body);
  const size_t end = buffer_.find(kHeadEnd);
  if (end == Bytes::npos) {
    if (buffer_.size() > kHttpHeadBytesMax) return refuse(431, "the request headers are too large");
    return Next::more_bytes;
  }
  if (end > kHttpHeadBytesMax) return refuse(431, "the request headers are too large");
  request_ = {};
  body_bytes_ = trailers_ = 0;
  framing_ = Framing::nothing;
  if (!read_head(BytesView(buffer_).substr(0, end + kLineEnd.size()))) return Next::refused;
  buffer_.erase(0, end + kHeadEnd.size());
  in_body_ = true;
  return streams_ ? Next::streamed : take_body(request_.body);
}

RequestParser::Next RequestParser::take_body(Bytes& out) {
  if (refused_) return Next::refused;
  BytesView rest = buffer_;
  while (in_body_) {
    const size_t data = std::min(data_left_, rest.size());
    out.append(rest.substr(0, data));
    rest.remove_prefix(data);
    data_left_ -= data;
    if (data_left_ > 0) break;
    if (framing_ == Framing::nothing) {
      in_body_ = false;
      break;
    }
    const size_t end = rest.substr(0, kChunkLineBytesMax).find(kLineEnd);
    if (end == BytesView::npos && rest.size() < kChunkLineBytesMax) break;
    if (end == BytesView::npos || !read_framing(rest.substr(0, end)))
      return refused_ ? Next::refused : refuse(400, "malformed chunk in the request body");
    rest.remove_prefix(end + kLineEnd.size());
  }
  buffer_.erase(0, buffer_.size() - rest.size());
  return in_body_ ? Next::more_bytes : Next::request;
}

// One line between the chunks. Extensions and trailers are ignored.
bool RequestParser::read_framing(std::string_view line) {
  if (!std::ranges::all_of(line, is_value_char)) return false;
  if (framing_ == Framing::chunk_end) {
    framing_ = Framing::chunk_size;
    return line.empty();
  }
  if (framing_ == Framing::trailer) {
    if (line.empty()) framing_ = Framing::nothing;
    return ++trailers_ <= kHttpHeadersMax;
  }
  const std::string_view digits = line.substr(0, line.find(';'));
  uint64_t bytes = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), bytes, 16);
  if (error != std::errc{} || end != digits.end()) return false;
  framing_ = bytes == 0 ? Framing::trailer : Framing::chunk_end;
  return announce(bytes);
}

bool RequestParser::announce(uint64_t bytes) {
  const size_t limit = streams_ ? kStreamedBodyBytesMax : kLargeBodyBytesMax;
  if (bytes > limit - body_bytes_)
    return refuse(413, "the request body is too large: the limit is " + byte_size(limit)), false;
  data_left_ = static_cast<size_t>(bytes);
  body_bytes_ += data_left_;
  return true;
}

bool RequestParser::read_head(std::string_view head) {
  bool first = true;
  while (!head.empty()) {
    const size_t end = head.find(kLineEnd);
    const std::string_view line = head.substr(0, end);
    head.remove_prefix(end + kLineEnd.size());
    if (!(first ? read_request_line(line) : read_header(line))) {
      if (!refused_) refuse(400, "malformed request");
      return false;
    }
    first = false;
  }
  return judge_headers();
}

bool RequestParser::read_request_line(std::string_view line) {
  const size_t first = line.find(' '), last = line.rfind(' ');
  if (first == std::string_view::npos || first == last) return false;
  const std::string_view method = line.substr(0, first), target = line.substr(first + 1, last - first - 1);
  const std::string_view version = line.substr(last + 1);
  if (!is_token(method) || target.empty() || target[0] != '/' || !std::ranges::all_of(target, is_target_char))
    return false;
  if (version != "HTTP/1.1" && version != "HTTP/1.0") {
    if (version.starts_with("HTTP/")) refuse(505, "only HTTP/1.1 and HTTP/1.0 are supported");
    return false;
  }
  minor_zero_ = version == "HTTP/1.0";
  request_.method = method;
  const size_t question = target.find('?');
  request_.path = target.substr(0, question);
  if (question != std::string_view::npos) request_.query = target.substr(question + 1);
  return true;
}

bool RequestParser::read_header(std::string_view line) {
  if (request_.headers.size() == kHttpHeadersMax) return refuse(431, "too many headers"), false;
  const size_t colon = line.find(':');
  if (colon == std::string_view::npos || !is_token(line.substr(0, colon))) return false;
  const std::string_view value = trimmed(line.substr(colon + 1));
  if (!std::ranges::all_of(value, is_value_char)) return false;
  request_.headers.emplace_back(lower_case(line.substr(0, colon)), value);
  return true;
}

bool RequestParser::judge_headers() {
  const auto times = [this](std::string_view name) {
    return std::ranges::count_if(request_.headers, [name](const auto& header) { return header.first == name; });
  };
  if (times("host") > 1 || (times("host") == 0 && !minor_zero_))
    return refuse(400, "exactly one Host header is required"), false;
  if (times("content-length") > 1) return refuse(400, "more than one Content-Length"), false;
  if (times("content-length") + times("transfer-encoding") > 1)
    return refuse(400, "send one Content-Length or one Transfer-Encoding, not both"), false;
  const auto expectation = request_.header("expect");
  if (expectation && !equal_ignoring_case(*expectation, "100-continue"))
    return refuse(417, "the only supported expectation is 100-continue"), false;
  expects_continue_ = expectation && !minor_zero_;
  streams_ = is_streamed_ && is_streamed_(request_);
  if (!read_coding() || !read_length()) return false;
  const std::string connection = lower_case(request_.header("connection").value_or(""));
  request_.keep_alive = minor_zero_ ? connection == "keep-alive" : connection.find("close") == std::string::npos;
  return true;
}

bool RequestParser::read_coding() {
  const auto coding = request_.header("transfer-encoding");
  if (!coding) return true;
  if (minor_zero_) return refuse(400, "HTTP/1.0 has no Transfer-Encoding"), false;
  if (!equal_ignoring_case(*coding, "chunked"))
    return refuse(501, "the only supported Transfer-Encoding is chunked"), false;
  framing_ = Framing::chunk_size;
  return true;
}

bool RequestParser::read_length() {
  const auto length = request_.header("content-length");
  if (!length) return true;
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (length->empty() || length->size() > 18 || !std::ranges::all_of(*length, is_digit))
    return refuse(400, "Content-Length is not a number"), false;
  uint64_t bytes = 0;
  for (const char c : *length) bytes = bytes * 10 + static_cast<uint64_t>(c - '0');
  return announce(bytes);
}

std::string_view reason_phrase(int status) {
  switch (status) {
    case 200:
      return "OK";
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

Bytes encode_response(const Response& response, bool keep_alive, bool head_only) {
  Bytes out = "HTTP/1.1 " + std::to_string(response.status) + " ";
  out.append(reason_phrase(response.status)).append(kLineEnd);
  const auto header = [&out](std::string_view name, std::string_view value) {
    out.append(name).append(": ").append(value).append(kLineEnd);
  };
  if (response.status != 204) {
    header("Content-Type", response.content_type);
    header("Content-Length", std::to_string(response.body.size()));
  }
  header("Connection", keep_alive ? "keep-alive" : "close");
  const auto caches = [](const auto& header) { return header.first == "Cache-Control"; };
  if (std::ranges::none_of(response.headers, caches)) header("Cache-Control", "no-store");
  header("X-Content-Type-Options", "nosniff");
  for (const auto& [name, value] : response.headers) header(name, value);
  out.append(kLineEnd);
  if (!head_only) out.append(response.body);
  return out;
}

}  // namespace ringlet::http
