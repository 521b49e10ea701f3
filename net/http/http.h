// HTTP/1.1 requests from bytes, and answers as bytes. Pure: no socket, no clock.
//
// Always holds
//   - bytes may arrive cut anywhere; several requests may follow each other
//   - what is held is bounded: kHttpHeadBytesMax, then kLargeBodyBytesMax, both judged before they are buffered. A streamed body is
//     handed on in pieces, and has at most kStreamedBodyBytesMax
//   - what two readers could understand differently is refused: bare line feeds, folded lines, spaces before a colon, two
//     lengths, two hosts, a length beside chunks, other transfer codings. After a refusal nothing more comes out: answer, then close
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/env/task.h"

namespace ringlet::http {

struct Refusal {
  int status = 400;
  std::string reason;
};

// The body of a request whose handler reads it as it arrives.
class BodyReader {
 public:
  // Appends the next piece, which may be empty. True: it was the last one.
  virtual Task<std::expected<bool, Refusal>> read(Bytes& out) = 0;

 protected:
  ~BodyReader() = default;
};

// The value of `name` in a query string or a form, decoded; the first of that name.
std::optional<std::string> form_value(std::string_view form, std::string_view name);

struct Request {
  std::string method;                                        // GET, HEAD, POST, ...
  std::string path;                                          // starts with '/'; as sent, not decoded
  std::string query;                                         // after '?', as sent
  std::vector<std::pair<std::string, std::string>> headers;  // names in lower case
  std::string body;
  bool keep_alive = true;
  // Not in the bytes; the server knows them.
  std::string peer;                // "10.0.0.7:51234"
  bool secure = false;             // it came under TLS
  BodyReader* streamed = nullptr;  // set instead of `body` where the server was asked to stream it

  std::optional<std::string_view> header(std::string_view lower_case_name) const;
  std::optional<std::string> parameter(std::string_view name) const { return form_value(query, name); }
};

struct Response {
  int status = 200;
  std::string content_type = "application/json";
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers = {};
};

using Handler = std::function<Task<Response>(const Request&)>;  // the request outlives the task

using IsStreamed = std::function<bool(const Request&)>;  // decides by the head alone

class RequestParser {
 public:
  // streamed: the head is in request(). Call take_body() until that returns `request`, and only then next() again.
  enum class Next : uint8_t { more_bytes, request, streamed, refused };

  explicit RequestParser(IsStreamed is_streamed = {}) : is_streamed_(std::move(is_streamed)) {}
  void feed(BytesView bytes) { buffer_.append(bytes); }
  Next next();
  Next take_body(Bytes& out);  // appends what has arrived of the body
  // True at most once per request: the client waits for kContinue before it sends the body.
  bool take_expectation() { return std::exchange(expects_continue_, false) && in_body_; }
  Request& request() { return request_; }
  const Refusal& refusal() const { return refusal_; }
  size_t body_bytes() const {
    return in_body_ ? body_bytes_ : 0;
  }  // announced so far for the request that is being read
  bool in_body() const { return in_body_; }
  bool between_requests() const { return buffer_.empty() && !in_body_; }

 private:
  // What follows the data that is left. A body with a Content-Length is one piece of data with nothing after it.
  enum class Framing : uint8_t { nothing, chunk_size, chunk_end, trailer };

  Next refuse(int status, std::string reason);
  bool read_head(std::string_view head);
  bool read_request_line(std::string_view line);
  bool read_header(std::string_view line);
  bool judge_headers();
  bool read_coding();
  bool read_length();
  bool read_framing(std::string_view line);
  bool announce(uint64_t bytes);

  IsStreamed is_streamed_;
  Bytes buffer_;
  Request request_;
  Refusal refusal_;
  bool in_body_ = false, refused_ = false, minor_zero_ = false, streams_ = false, expects_continue_ = false;
  Framing framing_ = Framing::nothing;
  size_t body_bytes_ = 0, data_left_ = 0, trailers_ = 0;
};

inline constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

std::string_view reason_phrase(int status);
// `head_only`: the answer to HEAD. With `keep_alive` false it says that the connection ends here.
Bytes encode_response(const Response& response, bool keep_alive, bool head_only);

}  // namespace ringlet::http
