// The HTTP/1.1 client: one request per connection, with streamed bodies in both directions. Every call blocks its thread.
//
// Always holds
//   - credentials go only to the scheme, host and port that the caller named
//   - a redirect never leads from HTTPS to HTTP, and at most kRedirectsMax are followed
//   - errors state their cause, and never contain a query string or a header's value
#pragma once

#include <functional>
#include <optional>

#include "net/client/http_response.h"
#include "net/client/proxy.h"
#include "net/client/socket.h"
#include "net/client/url.h"

namespace ringlet::client {

inline constexpr int kRedirectsMax = 5;

struct HttpRequest {
  std::string method = "GET";
  Url url;
  HttpHeaders headers;
  std::string authorization;  // empty: none
  std::optional<uint64_t> body_bytes;
  std::function<Result<Bytes>()> body;  // with `body_bytes`: the next piece; empty at the end
};

class HttpResponse {
 public:
  // Sends the request and waits for the response's head. Errc::protocol: the server does not speak HTTP. Errc::unavailable: it closed
  // the connection too early. Other errors are the socket's, or those of the request's body.
  static Result<std::unique_ptr<HttpResponse>> exchange(cli::ClientSocket socket, const HttpRequest& request,
                                                        cli::SocketWaits waits);

  const HttpHead& head() const { return *parser_.head(); }
  Result<Bytes> read();  // the next piece of the body, at most 64 KiB; empty at the end
  Result<Bytes> read_all(size_t bytes_max);

 private:
  HttpResponse(cli::ClientSocket socket, cli::SocketWaits waits) : socket_(std::move(socket)), waits_(waits) {}
  Status receive();

  cli::ClientSocket socket_;
  const cli::SocketWaits waits_;
  HttpResponseParser parser_;
};

// A client of web servers. It reports every failure of the network as Errc::unavailable or Errc::timeout.
class HttpClient {
 public:
  struct Options {
    std::string ca_pem;   // empty: the system's CAs
    std::string ca_flag;  // that sets it, for errors
    cli::SocketWaits waits;
    Proxy proxy = {};
    // No address that this rejects is dialled. A proxy resolves a name itself, so the rule then sees only what the name means here.
    Status (*address_rule)(const std::string&) = nullptr;
  };
  explicit HttpClient(Options options) : options_(std::move(options)) {}

  Result<std::unique_ptr<HttpResponse>> send(const HttpRequest& request);
  Result<std::unique_ptr<HttpResponse>> send_and_follow(HttpRequest request);  // REQUIRES: it has no body

 private:
  Result<cli::ClientSocket> connect(const Url& url);
  Result<cli::ClientSocket> dial(const Url& url) const;
  Result<std::vector<std::string>> permitted(std::vector<std::string> addresses) const;

  const Options options_;
  std::shared_ptr<const TlsContext> tls_;  // made on first use
};

}  // namespace ringlet::client
