// Every wait can be cancelled, so that a node can stop while a server is silent.
#include "net/client/http_client.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/numbers.h"
#include "core/os/resolver.h"
#include "net/client/node_address.h"
#include "net/client/proxy_tunnel.h"
#include "net/transport/tls_session.h"

namespace ringlet::client {
namespace {

constexpr int kConnectSecondsMax = 5;           // for each address
constexpr int kLookupBesideProxyMillis = 1000;  // such a network may have no name server
constexpr int kKeptSilenceSecondsMax = 5;       // a NAT may have forgotten a kept connection
constexpr size_t kJoinedBodyBytesMax = 8192;    // a small body shares the packet of its head
constexpr size_t kReceiveBytes = size_t{64} << 10;

Result<std::string> head_of(const HttpRequest& request, bool keeps_connection) {
  HttpHeaders headers = request.headers;
  headers.emplace(headers.begin(), "Host", request.url.authority());
  if (!request.authorization.empty()) headers.emplace_back("Authorization", request.authorization);
  if (!keeps_connection) headers.emplace_back("Connection", "close");
  if (request.body_bytes) headers.emplace_back("Content-Length", std::to_string(*request.body_bytes));
  std::string head = request.method + " " + request.url.path + (request.url.query.empty() ? "" : "?") +
                     request.url.query + " HTTP/1.1\r\n";
  for (const auto& [name, value] : headers) {
    if (value.find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos)
      return fail(Errc::config, "the value for the HTTP header " + name + " contains a line break");
    head.append(name).append(": ").append(value).append("\r\n");
  }
  return head + "\r\n";
}

std::unexpected<Error> network_failure(const Error& error) {
  return fail(error.code == Errc::cancelled || error.code == Errc::timeout ? error.code : Errc::unavailable,
              error.detail);
}

Result<std::vector<std::string>> look_up(const std::string& host, const cli::SocketWaits& waits,
                                         int millis_max = NameSources().wait_ms_max) {
  const auto left =
      std::chrono::duration_cast<std::chrono::milliseconds>(waits.deadline - std::chrono::steady_clock::now());
  return resolve_host(host, {.wait_ms_max = static_cast<int>(std::min<int64_t>(left.count(), millis_max)),
                             .cancelled = waits.cancelled});
}

bool is_redirect(int status) { return (status >= 301 && status <= 303) || status == 307 || status == 308; }

}  // namespace

Status HttpResponse::receive() {
  Bytes piece;
  resize_for_overwrite(piece, kReceiveBytes);
  const auto bytes = socket_.receive(piece, waits_);
  if (!bytes) return network_failure(bytes.error());
  if (*bytes > 0) {
    TRY_STATUS(parser_.feed(BytesView(piece).substr(0, *bytes)));
    if (kept_ && parser_.allows_reuse()) {
      *kept_ = std::exchange(socket_, {});
      socket_.set_peer(kept_->peer());
    }
    return {};
  }
  if (parser_.end_of_input()) return {};
  return fail(Errc::unavailable, socket_.peer() + " closed the connection " +
                                     (parser_.head() == nullptr ? "without responding" : "before the end of the file"));
}

Result<std::unique_ptr<HttpResponse>> HttpResponse::exchange(cli::ClientSocket socket, const HttpRequest& request,
                                                             cli::SocketWaits waits, KeptSocket kept) {
  TRY(std::string head, head_of(request, kept != nullptr));
  socket.set_nonblocking();
  std::unique_ptr<HttpResponse> response(new HttpResponse(std::move(socket), waits));
  uint64_t left = request.body_bytes.value_or(0);
  Status sent;
  if (left == 0 || left > kJoinedBodyBytesMax) sent = response->socket_.send_all(std::exchange(head, {}), waits);
  while (sent && left > 0) {
    TRY(Bytes piece, request.body());
    if (piece.empty() || piece.size() > left) return fail(Errc::io, "the file changed size while it was being sent");
    left -= piece.size();
    sent = response->socket_.send_all(piece.insert(0, std::exchange(head, {})), waits);
  }
  if (sent) response->kept_ = std::move(kept);
  // A server that rejects an upload may respond and close before the body has been sent.
  if (!sent && sent.error().code != Errc::io) return fail(sent.error());
  Status received;
  while (received && response->parser_.head() == nullptr) received = response->receive();
  if (!sent && (!received || response->head().status < 300)) return fail(Errc::unavailable, sent.error().detail);
  TRY_STATUS(received);
  return response;
}

Result<Bytes> HttpResponse::read() {
  while (true) {
    Bytes piece = parser_.take_body();
    if (!piece.empty() || parser_.is_complete()) return piece;
    TRY_STATUS(receive());
  }
}

Result<Bytes> HttpResponse::read_all(size_t bytes_max) {
  Bytes body;
  while (true) {
    TRY(const Bytes piece, read());
    if (piece.empty()) return body;
    if (body.size() + piece.size() > bytes_max)
      return fail(Errc::protocol, "the response of " + socket_.peer() + " is larger than " + byte_size(bytes_max));
    body += piece;
  }
}

// A host on the local network often has a link-local address beside its regular one.
Result<std::vector<std::string>> HttpClient::permitted(std::vector<std::string> addresses) const {
  if (options_.address_rule == nullptr) return addresses;
  const Status first = options_.address_rule(addresses.front());
  std::erase_if(addresses, [this](const std::string& address) { return !options_.address_rule(address); });
  if (addresses.empty()) return fail(first.error());
  return addresses;
}

Result<cli::ClientSocket> HttpClient::dial(const Url& url) const {
  const Proxy& proxy = options_.proxy;
  cli::SocketWaits waits = options_.waits;
  waits.silent_seconds_max = kConnectSecondsMax;
  if (!proxy.is_used_for(url.host)) {
    TRY(auto found, look_up(url.host, waits));
    TRY(const auto addresses, permitted(std::move(found)));
    auto socket = cli::ClientSocket::dial_any(url.host, addresses, url.port, waits);
    if (!socket)
      socket.error().detail =
          "cannot reach " + cli::join_host_port(url.host, url.port) + " (" + socket.error().detail + ")";
    return socket;
  }
  if (options_.address_rule != nullptr)
    for (const std::string& address :
         look_up(url.host, waits, kLookupBesideProxyMillis).value_or(std::vector{url.host}))
      TRY_STATUS(options_.address_rule(address));
  const auto addresses = look_up(proxy.host, waits);
  auto socket =
      addresses ? cli::ClientSocket::dial_any(proxy.host, *addresses, proxy.port, waits) : fail(addresses.error());
  if (!socket) return proxy.failed(socket.error());
  TRY_STATUS(open_tunnel(*socket, proxy, url.host, url.port, options_.waits));
  socket->set_peer(cli::join_host_port(url.host, url.port));
  return socket;
}

Status HttpClient::load_trust() {
  if (tls_) return {};
  const Result<std::string> roots = options_.ca_pem.empty() ? cli::system_roots() : options_.ca_pem;
  if (!roots) return fail(Errc::config, roots.error().detail + ", or name the server's CA with " + options_.ca_flag);
  TRY(tls_, TlsContext::make(TlsContext::Client{.authority = *roots,
                                                .own = {options_.certificate_pem, options_.key_pem},
                                                .session = std::make_shared<TlsSession>()}));
  return {};
}

Result<cli::ClientSocket> HttpClient::connect(const Url& url) {
  if (url.tls) TRY_STATUS(load_trust());
  auto socket = dial(url);
  if (!socket) return network_failure(socket.error());
  socket->count_at_close(closed_bytes_);
  if (options_.resets_connection) socket->reset_at_close();
  if (url.tls) TRY_STATUS(secure(*socket, url.host));
  return socket;
}

Status HttpClient::secure(cli::ClientSocket& socket, const std::string& host) {
  TRY_STATUS(load_trust());
  const Status secured =
      socket.secure(host, tls_, (options_.ca_flag + " specifies the CA to trust").c_str(), &options_.waits);
  if (!secured) return network_failure(secured.error());
  return {};
}

Result<std::unique_ptr<HttpResponse>> HttpClient::send_and_keep(HttpRequest request) {
  Bytes body;
  while (body.size() < request.body_bytes.value_or(0)) {
    TRY(const Bytes piece, request.body());
    MUST(!piece.empty());
    body += piece;
  }
  request.body = [&body]() -> Result<Bytes> { return body; };

  const KeptSocket former = std::exchange(kept_, std::make_shared<cli::ClientSocket>());
  if (std::exchange(kept_origin_, request.url).has_origin_of(request.url) && former && !former->has_ended()) {
    former->limit_unacknowledged(kKeptSilenceSecondsMax);
    auto response = HttpResponse::exchange(std::move(*former), request, options_.waits, kept_);
    if (response || response.error().code != Errc::unavailable) return response;
  }
  TRY(cli::ClientSocket socket, connect(request.url));
  return HttpResponse::exchange(std::move(socket), request, options_.waits, kept_);
}

Result<std::unique_ptr<HttpResponse>> HttpClient::send(const HttpRequest& request) {
  if (options_.keeps_connection) return send_and_keep(request);
  TRY(cli::ClientSocket socket, connect(request.url));
  return HttpResponse::exchange(std::move(socket), request, options_.waits);
}

Result<std::unique_ptr<HttpResponse>> HttpClient::send_and_follow(HttpRequest request) {
  MUST(!request.body_bytes);
  for (int redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    TRY(auto response, send(request));
    const std::string_view location = response->head().header("location");
    if (!is_redirect(response->head().status) || location.empty()) return response;
    auto next = redirected_url(request.url, location);
    if (!next) return fail(Errc::io, "the server's redirect cannot be followed: " + next.error().detail);
    if (!next->has_origin_of(request.url)) request.authorization.clear();
    request.url = *std::move(next);
  }
  return fail(Errc::io, "the server redirected more than " + std::to_string(kRedirectsMax) + " times");
}

}  // namespace ringlet::client
