// The HTTP/1.1 client: one request per connection, with streamed bodies in both directions. Every call blocks its thread.
//
// Always holds
//   - credentials go only to the scheme, host and port that the caller named
//   - a redirect never leads from HTTPS to HTTP, and at most kRedirectsMax are followed
//   - errors state their cause, and never contain a query string or a header's value
#pragma once

#include <atomic>
#include <functional>
#include <optional>

#include "net/client/http_response.h"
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

struct HttpWaits {
  int silent_seconds_max = 0;                    // then Errc::timeout; 0: no limit
  const std::atomic<bool>* cancelled = nullptr;  // once set, Errc::cancelled
};

class HttpResponse {
 public:
  // Sends the request and waits for the response's head. Errc::protocol: the server does not speak HTTP. Errc::unavailable: it closed
  // the connection too early. Other errors are the socket's, or those of the request's body.
  static Result<std::unique_ptr<HttpResponse>> exchange(cli::ClientSocket socket, const HttpRequest& request,
                                                        HttpWaits waits);

  const HttpHead& head() const { return *parser_.head(); }
  Result<Bytes> read();  // the next piece of the body, at most 64 KiB; empty at the end
  Result<Bytes> read_all(size_t bytes_max);

 private:
  HttpResponse(cli::ClientSocket socket, HttpWaits waits) : socket_(std::move(socket)), waits_(waits) {}
  Status send(BytesView bytes);
  Status receive();
  Status wait_for(short events);

  cli::ClientSocket socket_;
  const HttpWaits waits_;
  HttpResponseParser parser_;
};

// A client of web servers. It reports every failure of the network as Errc::unavailable or Errc::timeout.
class HttpClient {
 public:
  HttpClient(std::string ca_pem, HttpWaits waits) : ca_pem_(std::move(ca_pem)), waits_(waits) {}  // no CA: the system's

  Result<std::unique_ptr<HttpResponse>> send(const HttpRequest& request);
  Result<std::unique_ptr<HttpResponse>> send_and_follow(HttpRequest request);  // REQUIRES: it has no body

 private:
  Result<cli::ClientSocket> connect(const Url& url);

  const std::string ca_pem_;
  const HttpWaits waits_;
  std::shared_ptr<const TlsContext> tls_;  // made on first use
};

std::string basic_authorization(const std::string& user, const std::string& password);

}  // namespace ringlet::client
