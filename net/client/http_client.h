// The HTTP/1.1 client: one request at a time, with streamed bodies in both directions. Its tasks run on an AsioLoop.
//
// Always holds
//   - credentials go only to the scheme, host and port that the caller named
//   - a redirect never leads from HTTPS to HTTP, and at most kRedirectsMax are followed
//   - errors state their cause, and never contain a query string or a header's value
#pragma once

#include <algorithm>
#include <functional>
#include <optional>

#include "net/client/connection.h"
#include "net/client/http_response.h"
#include "net/client/proxy.h"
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

using KeptConnection = std::shared_ptr<Connection>;  // receives the connection when the response is complete

class HttpResponse {
 public:
  // Sends the request and waits for the response's head. Errc::protocol: the server does not speak HTTP. Errc::unavailable: it closed
  // the connection too early. Other errors are the socket's, or those of the request's body.
  static Task<Result<std::unique_ptr<HttpResponse>>> exchange(Connection connection, const HttpRequest& request,
                                                              SocketWaits waits, KeptConnection kept = nullptr);

  const HttpHead& head() const { return *parser_.head(); }
  Task<Result<Bytes>> read();  // the next piece of the body, at most 64 KiB; empty at the end
  Task<Result<Bytes>> read_all(size_t bytes_max);
  AsioLoop& loop() const { return *loop_; }
  void end_by(SteadyTime deadline) { waits_.deadline = std::min(waits_.deadline, deadline); }

 private:
  HttpResponse(Connection connection, SocketWaits waits) : connection_(std::move(connection)), waits_(waits) {}
  Task<Status> receive();

  Connection connection_;  // until it is kept
  const std::shared_ptr<AsioLoop> loop_ = connection_.loop();
  const std::string peer_ = connection_.peer();
  SocketWaits waits_;
  SteadyTime::duration waited_{};  // for `received_`
  size_t received_ = 0;            // since SocketWaits::least_bytes last arrived
  HttpResponseParser parser_;
  KeptConnection kept_;
};

// A client of web servers. It reports every failure of the network as Errc::unavailable or Errc::timeout.
class HttpClient {
 public:
  struct Options {
    std::string ca_pem;   // empty: the system's CAs
    std::string ca_flag;  // that sets it, for errors
    SocketWaits waits;
    Proxy proxy = {};
    // No address that this rejects is dialled. A proxy resolves a name itself, so the rule then sees only what the name means here.
    Status (*address_rule)(const std::string&) = nullptr;
    // Reuses the connection of a response that was read to its end. If the server has closed it meanwhile, the request is sent again on a
    // new one. So a request may arrive twice, and its body is held in memory.
    bool keeps_connection = false;
    bool resets_connection = false;  // after a time-out or a kill, the kernel does not go on sending a request
    std::string certificate_pem{}, key_pem{};  // of this client, if it shows one
  };
  HttpClient(std::shared_ptr<AsioLoop> loop, Options options) : loop_(std::move(loop)), options_(std::move(options)) {}

  AsioLoop& loop() const { return *loop_; }
  void set_deadline(SteadyTime deadline) { options_.waits.deadline = deadline; }  // for later requests
  // What all its connections have carried, with TLS and TCP/IP. It includes a response once that is complete or destroyed.
  uint64_t wire_bytes() const { return *closed_bytes_ + (kept_ ? kept_->wire_bytes() : 0); }

  Task<Result<std::unique_ptr<HttpResponse>>> send(const HttpRequest& request);
  Task<Result<std::unique_ptr<HttpResponse>>> send_and_follow(HttpRequest request);  // REQUIRES: it has no body

  // For other protocols, by the same rules. secure() starts TLS on a plain connection.
  Task<Result<Connection>> connect(const Url& url);
  Task<Status> secure(Connection& connection, const std::string& host);

 private:
  Task<Result<std::unique_ptr<HttpResponse>>> send_and_keep(HttpRequest request);

  Status load_trust();
  Task<Result<Connection>> dial(const Url& url) const;
  Result<std::vector<std::string>> permitted(std::vector<std::string> addresses) const;

  const std::shared_ptr<AsioLoop> loop_;
  Options options_;
  const std::shared_ptr<uint64_t> closed_bytes_ = std::make_shared<uint64_t>(0);
  KeptConnection kept_;
  Url kept_origin_;
  std::shared_ptr<const TlsContext> tls_;  // made on first use
};

}  // namespace ringlet::client
