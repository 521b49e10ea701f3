// RequestParser: HTTP/1.1 requests from bytes. Pure. llhttp does the parsing, and this adds the limits and the stricter rules.
//
// Always holds
//   - bytes may arrive cut anywhere, and several requests may follow each other. Up to four empty lines before a request are skipped
//   - a target in absolute form, with a scheme and a host, gives the path, and its host replaces the Host header (RFC 9112, section 3.2.2)
//   - a head has at most kHttpHeadBytesMax beside its query string, and a body kLargeBodyBytesMax, which is checked before the body is
//     buffered. A streamed body is handed on in pieces, and has at most kStreamedBodyBytesMax
//   - a request that two parsers could read differently is refused: bare line feeds, folded lines, spaces before a colon, two lengths,
//     two hosts, a length together with chunks, and other transfer codings
//   - after a refusal nothing more comes out: respond, and then close the connection
#pragma once

#include <memory>

#include "net/http/http.h"

namespace ringlet::http {

class RequestParser {
 public:
  // streamed: the head is in request(). Call take_body() until that returns `request`, and only then next() again.
  enum class Next : uint8_t { more_bytes, request, streamed, refused };

  explicit RequestParser(IsStreamed is_streamed = {});
  RequestParser(RequestParser&&) noexcept;
  ~RequestParser();

  void feed(BytesView bytes) { buffer_.append(bytes); }
  Next next();
  Next take_body(Bytes& out);  // appends what has arrived of the body
  // So many of the next bytes are only data of the body. The caller may keep them itself, and call pass_data() instead of feed().
  size_t data_expected() const { return buffer_.empty() && !refusal_ ? data_left_ : 0; }
  void pass_data(BytesView data);
  // True at most once per request: the client waits for kContinue before it sends the body.
  bool take_expectation() { return std::exchange(expects_continue_, false) && in_body_; }
  Request& request() { return request_; }
  const Refusal& refusal() const { return *refusal_; }  // REQUIRES: Next::refused
  // As announced so far, for the request that is being read.
  size_t body_bytes() const { return in_body_ ? body_bytes_ : 0; }
  bool in_body() const { return in_body_; }
  bool between_requests() const;

 private:
  class Message;

  Next refuse(Refusal refusal);
  std::optional<Refusal> read_head(std::string_view head);
  std::optional<Refusal> read_framing(std::string_view line);
  std::optional<Refusal> announce(uint64_t bytes);

  IsStreamed is_streamed_;
  std::unique_ptr<Message> message_;
  Bytes buffer_;
  Request request_;
  std::optional<Refusal> refusal_;
  bool in_body_ = false, streams_ = false, expects_continue_ = false;
  size_t body_bytes_ = 0, data_left_ = 0, skipped_bytes_ = 0;
};

}  // namespace ringlet::http
