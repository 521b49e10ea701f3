// llhttp gets a whole head at once, and then either data or one whole line between chunks. So each limit is checked before llhttp sees the
// bytes, and no callback gets a fragment of a name or a value. None of its lenient modes is on.
#include "net/http/request_parser.h"

#include <llhttp.h>

#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/numbers.h"
#include "net/http/limits.h"

namespace ringlet::http {
namespace {

constexpr std::string_view kLineEnd = "\r\n", kHeadEnd = "\r\n\r\n";
// The most that is skipped before a request. Some clients end a body with println(), and do not count its line end.
constexpr std::string_view kEmptyLines = "\r\n\r\n\r\n\r\n";
constexpr size_t kLengthDigitsMax = 18;

Refusal malformed() { return {400, "malformed request"}; }
Refusal malformed_chunk() { return {400, "malformed chunk in the request body"}; }
Refusal bad_length() { return {400, "Content-Length is not a number"}; }
Refusal two_lengths() { return {400, "send only one Content-Length or one Transfer-Encoding"}; }
Refusal too_many_headers() { return {431, "too many headers"}; }
Refusal other_coding() { return {501, "the only supported Transfer-Encoding is chunked"}; }
Refusal other_version() { return {505, "only HTTP/1.1 and HTTP/1.0 are supported"}; }

bool is_token(std::string_view text) {
  const auto is_token_char = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           std::string_view("!#$%&'*+-.^_`|~").contains(c);
  };
  return !text.empty() && std::ranges::all_of(text, is_token_char);
}

// llhttp tolerates a bare CR or LF, or a folded line, in a few places.
bool has_lines(std::string_view text, size_t lines) {
  const auto count = static_cast<ptrdiff_t>(lines);
  return std::ranges::count(text, '\n') == count && std::ranges::count(text, '\r') == count;
}

// `text` follows the method, and may be incomplete.
bool can_begin_target(std::string_view text) {
  const auto fits = [text](std::string_view start) {
    return equal_ignoring_case(text.substr(0, start.size()), start.substr(0, text.size()));
  };
  return fits(" /") || fits(" http://") || fits(" https://");
}

// A client that speaks another protocol, or ends its lines with LF alone, would otherwise wait for the timeout.
bool can_begin_head(std::string_view text) {
  if (kLineEnd.starts_with(text)) return true;
  char before = 0;
  for (const char c : text) {
    if (c == '\n' ? before != '\r' : static_cast<unsigned char>(c) < ' ' && c != '\r' && c != '\t') return false;
    before = c;
  }
  const std::string_view method = text.substr(0, text.find(' '));
  return is_token(method) && can_begin_target(text.substr(method.size()));
}

size_t query_string_bytes(std::string_view head) {
  const std::string_view line = head.substr(0, head.find('\r'));
  return line.size() - std::min(line.size(), line.find('?'));
}

ptrdiff_t count_of(const Request& request, std::string_view name) {
  return std::ranges::count(request.headers, name, &std::pair<std::string, std::string>::first);
}

std::optional<Refusal> check_headers(const Request& request, bool is_version_1_0) {
  const ptrdiff_t hosts = count_of(request, "host");
  if (hosts > 1 || (hosts == 0 && !is_version_1_0)) return Refusal{400, "exactly one Host header is required"};
  if (count_of(request, "content-length") + count_of(request, "transfer-encoding") > 1) return two_lengths();
  if (!equal_ignoring_case(request.header("expect").value_or("100-continue"), "100-continue"))
    return Refusal{417, "the only supported expectation is 100-continue"};
  const auto coding = request.header("transfer-encoding");
  if (coding && is_version_1_0) return Refusal{400, "HTTP/1.0 has no Transfer-Encoding"};
  if (coding && !equal_ignoring_case(*coding, "chunked")) return other_coding();
  if (request.header("content-length").value_or("").size() > kLengthDigitsMax) return bad_length();
  return std::nullopt;
}

std::optional<Refusal> read_target(std::string_view target, Request& request) {
  if (!target.starts_with('/')) {
    target.remove_prefix(target.find("//") + 2);
    const std::string_view host = target.substr(0, target.find_first_of("/?"));
    if (host.empty() || host.contains('@')) return Refusal{400, "the request's URL must have a host and no user name"};
    std::erase_if(request.headers, [](const auto& header) { return header.first == "host"; });
    request.headers.emplace_back("host", host);
    if (request.headers.size() > kHttpHeadersMax) return too_many_headers();
    target.remove_prefix(host.size());
  }
  const size_t question = target.find('?');
  request.path = target.starts_with('/') ? target.substr(0, question) : "/";
  if (question != std::string_view::npos) request.query = target.substr(question + 1);
  return std::nullopt;
}

}  // namespace

// llhttp's state for one request, and what its callbacks have reported.
class RequestParser::Message {
 public:
  void begin() {
    static const llhttp_settings_t settings = callbacks();
    *this = {};
    llhttp_init(&parser_, HTTP_REQUEST, &settings);
    parser_.data = this;
  }
  // `bytes` do not reach beyond the request, and the views below point into them. False: error() says why they are not HTTP.
  bool parse(std::string_view bytes) { return llhttp_execute(&parser_, bytes.data(), bytes.size()) == HPE_OK; }
  llhttp_errno_t error() const { return llhttp_get_errno(&parser_); }

  std::string_view target, data;
  std::vector<std::pair<std::string, std::string>> fields;  // headers, and later trailers
  uint64_t announced = 0;                                   // by Content-Length or the last chunk's size
  bool has_head = false, is_complete = false;

 private:
  static Message& of(llhttp_t* parser) { return *static_cast<Message*>(parser->data); }
  template <auto Part>
  static int keep(llhttp_t* parser, const char* at, size_t bytes) {
    if (bytes > 0) of(parser).*Part = std::string_view(at, bytes);
    return 0;
  }
  static llhttp_settings_t callbacks();

  llhttp_t parser_{};
  // Copies: llhttp completes a trailer only on the next line, when the buffer may have moved.
  std::string name_, value_;
};

llhttp_settings_t RequestParser::Message::callbacks() {
  llhttp_settings_t on{};
  on.on_url = keep<&Message::target>;
  on.on_header_field = keep<&Message::name_>;
  on.on_header_value = keep<&Message::value_>;
  on.on_body = keep<&Message::data>;
  on.on_header_value_complete = [](llhttp_t* parser) {
    Message& message = of(parser);
    const std::string value = std::exchange(message.value_, {});
    message.fields.emplace_back(lower_case(std::exchange(message.name_, {})),
                                value.substr(0, value.find_last_not_of(" \t") + 1));
    return 0;
  };
  on.on_headers_complete = [](llhttp_t* parser) {
    parser->upgrade = 0;  // the server ignores an offer such as `Upgrade: h2c`
    of(parser).has_head = true;
    of(parser).announced = parser->content_length;
    return 0;
  };
  on.on_chunk_header = [](llhttp_t* parser) {
    of(parser).announced = parser->content_length;
    return 0;
  };
  on.on_message_complete = [](llhttp_t* parser) {
    of(parser).is_complete = true;
    return 0;
  };
  return on;
}

RequestParser::RequestParser(IsStreamed is_streamed)
    : is_streamed_(std::move(is_streamed)), message_(std::make_unique<Message>()) {}
RequestParser::RequestParser(RequestParser&&) noexcept = default;
RequestParser::~RequestParser() = default;

RequestParser::Next RequestParser::refuse(Refusal refusal) {
  refusal_ = std::move(refusal);
  buffer_.clear();
  return Next::refused;
}

bool RequestParser::between_requests() const { return !in_body_ && kEmptyLines.starts_with(buffer_); }

RequestParser::Next RequestParser::next() {
  if (refusal_) return Next::refused;
  if (in_body_) return take_body(request_.body);
  while (buffer_.starts_with(kLineEnd)) {
    buffer_.erase(0, kLineEnd.size());
    skipped_bytes_ += kLineEnd.size();
    if (skipped_bytes_ > kEmptyLines.size()) return refuse(malformed());
  }
  const size_t end = buffer_.find(kHeadEnd);
  const size_t query_bytes = query_string_bytes(buffer_);
  if (query_bytes > kQueryStringBytesMax)
    return refuse({431, "the URL is longer than " + byte_size(kQueryStringBytesMax) + ": send the query with POST"});
  if (std::min(end, buffer_.size()) - query_bytes > kHttpHeadBytesMax)
    return refuse({431, "the request headers are too large"});
  if (!can_begin_head(BytesView(buffer_).substr(0, end))) return refuse(malformed());
  if (end == Bytes::npos) return Next::more_bytes;
  request_ = {};
  body_bytes_ = skipped_bytes_ = 0;
  if (auto refusal = read_head(BytesView(buffer_).substr(0, end + kHeadEnd.size()))) return refuse(*std::move(refusal));
  buffer_.erase(0, end + kHeadEnd.size());
  in_body_ = true;
  return streams_ ? Next::streamed : take_body(request_.body);
}

std::optional<Refusal> RequestParser::read_head(std::string_view head) {
  Message& message = *message_;
  message.begin();
  // llhttp knows a fixed list of methods, and switches protocols for some. Here the routes decide about the method, so it always sees POST.
  request_.method = head.substr(0, head.find(' '));
  head.remove_prefix(request_.method.size());
  if (!is_token(request_.method) || !can_begin_target(head)) return malformed();
  const bool is_parsed = message.parse("POST") && message.parse(head);
  request_.headers = std::exchange(message.fields, {});

  // llhttp skips further spaces, and accepts a line without a version.
  const std::string_view after_target = head.substr(1 + message.target.size());
  const std::string_view protocol = after_target.substr(0, after_target.find(kLineEnd));
  if (!protocol.starts_with(" HTTP/") || protocol.rfind(' ') != 0) return malformed();
  const bool is_version_1_0 = protocol == " HTTP/1.0";
  if (!is_version_1_0 && protocol != " HTTP/1.1") return other_version();
  if (request_.headers.size() > kHttpHeadersMax) return too_many_headers();
  if (!message.has_head) {
    const llhttp_errno_t error = message.error();
    const bool has_length = request_.header("content-length") || request_.header("transfer-encoding");
    if (error == HPE_INVALID_TRANSFER_ENCODING) return has_length ? two_lengths() : other_coding();
    if (error == HPE_INVALID_CONTENT_LENGTH || error == HPE_UNEXPECTED_CONTENT_LENGTH)
      return has_length ? two_lengths() : bad_length();
    return malformed();
  }
  if (!has_lines(head, request_.headers.size() + 2)) return malformed();
  if (auto refusal = check_headers(request_, is_version_1_0)) return refusal;
  if (!is_parsed) return malformed();

  if (auto refusal = read_target(message.target, request_)) return refusal;
  const std::string connection = lower_case(request_.header("connection").value_or(""));
  request_.keep_alive = is_version_1_0 ? connection == "keep-alive" : !connection.contains("close");
  request_.accepts_chunks = !is_version_1_0;
  expects_continue_ = request_.header("expect") && !is_version_1_0;
  streams_ = is_streamed_ && is_streamed_(request_);
  return announce(std::exchange(message.announced, 0));
}

RequestParser::Next RequestParser::take_body(Bytes& out) {
  if (refusal_) return Next::refused;
  BytesView rest = buffer_;
  while (in_body_ && !message_->is_complete && !rest.empty()) {
    if (data_left_ > 0) {
      const BytesView data = rest.substr(0, data_left_);
      pass_data(data);
      if (refusal_) return Next::refused;
      out.append(data);
      rest.remove_prefix(data.size());
      continue;
    }
    const size_t end = rest.substr(0, kChunkLineBytesMax).find('\n');
    if (end == BytesView::npos && rest.size() < kChunkLineBytesMax) break;
    if (end == BytesView::npos) return refuse(malformed_chunk());
    if (auto refusal = read_framing(rest.substr(0, end + 1))) return refuse(*std::move(refusal));
    rest.remove_prefix(end + 1);
  }
  buffer_.erase(0, buffer_.size() - rest.size());
  in_body_ = in_body_ && !message_->is_complete;
  return in_body_ ? Next::more_bytes : Next::request;
}

void RequestParser::pass_data(BytesView data) {
  MUST(data.size() <= data_left_);
  if (!message_->parse(data)) return void(refuse(malformed()));
  MUST(message_->data.size() == data.size());
  message_->data = {};
  data_left_ -= data.size();
}

// The end of a chunk, the size of the next one, or a trailer. Extensions and trailers are ignored.
std::optional<Refusal> RequestParser::read_framing(std::string_view line) {
  if (!line.ends_with(kLineEnd) || !has_lines(line, 1) || !message_->parse(line) ||
      message_->fields.size() >= kHttpHeadersMax)
    return malformed_chunk();
  return announce(std::exchange(message_->announced, 0));
}

std::optional<Refusal> RequestParser::announce(uint64_t bytes) {
  const size_t limit = streams_ ? kStreamedBodyBytesMax : kLargeBodyBytesMax;
  if (bytes > limit - body_bytes_)
    return Refusal{413, "the request body is too large: the limit is " + byte_size(limit)};
  data_left_ = static_cast<size_t>(bytes);
  body_bytes_ += data_left_;
  return std::nullopt;
}

}  // namespace ringlet::http
