// Files of a web server, by plain HTTP 1.1 over TCP or TLS: one request a connection, bodies of a length that the server tells. Blocks its
// thread, kServerSilentSecondsMax at most for each piece.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "net/client/socket.h"

namespace ringlet::cli {

inline constexpr int kServerSilentSecondsMax = 5;

struct WebAddress {  // https://HOST:PORT/path, without the last slash
  std::string host, path;
  uint16_t port = 80;
  bool tls = false;

  static Result<WebAddress> parse(std::string_view text);  // Errc::config
  std::string url(const std::string& name) const;
};

class WebFile {
 public:
  static Result<std::unique_ptr<WebFile>> get(const WebAddress& folder, const std::string& name);
  Result<Bytes> read(size_t most);  // empty at the end

  // `read` gives the file's next piece, as read() does.
  static Status put(const WebAddress& folder, const std::string& name, uint64_t bytes,
                    const std::function<Result<Bytes>()>& read);

 private:
  ClientSocket socket_;
  std::string url_;
  Bytes read_;  // with the head, and not given out yet
  uint64_t left_ = 0;
};

}  // namespace ringlet::cli
