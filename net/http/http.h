// HTTP/1.1 requests as handlers see them, and responses as bytes. Pure. request_parser.h reads the requests.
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

class Responder;  // responder.h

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
  bool is_plain_device = false;    // it came from the device subnet without TLS, so only a device token may log in
  bool accepts_chunks = true;      // false for HTTP/1.0
  Responder* responder = nullptr;  // null for a request that another node relays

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

inline constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

std::string_view reason_phrase(int status);
enum class Framing : uint8_t { length, chunks, until_close };
Bytes encode_head(const Response& response, bool keep_alive, Framing framing);
// `head_only`: the answer to HEAD. With `keep_alive` false it says that the connection ends here.
Bytes encode_response(const Response& response, bool keep_alive, bool head_only);

}  // namespace ringlet::http
