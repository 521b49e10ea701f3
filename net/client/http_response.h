// HttpResponseParser: one HTTP/1 response from the bytes of a connection, parsed by llhttp. Pure.
//
// Always holds
//   - heads, interim responses and trailers together take at most kHttpHeadBytesMax
//   - the body is decoded from its chunks, and held only until the caller takes it
//   - bytes after the end of the response are ignored
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet::client {

inline constexpr size_t kHttpHeadBytesMax = size_t{64} << 10;

using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

struct HttpHead {
  int status = 0;
  HttpHeaders headers;  // names in lower case

  std::string_view header(std::string_view name) const;  // empty if it is missing
};

class HttpResponseParser {
 public:
  HttpResponseParser();
  ~HttpResponseParser();
  HttpResponseParser(const HttpResponseParser&) = delete;

  Status feed(BytesView bytes);  // Errc::protocol
  bool end_of_input();           // the connection has closed. Is the response complete?

  const HttpHead* head() const;  // null until all of it has arrived
  Bytes take_body();             // what has arrived since the last call
  bool is_complete() const;
  bool allows_reuse() const;  // it is complete, nothing has followed it, and the server keeps the connection

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

}  // namespace ringlet::client
