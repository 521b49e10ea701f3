// Every wait can be cancelled, so that a node can stop while a server is silent.
#include "net/client/http_client.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/numbers.h"
#include "net/client/client_tls.h"
#include "net/client/io/resolver.h"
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

Task<Result<std::vector<std::string>>> look_up(AsioLoop& loop, const std::string& host, const SocketWaits& waits,
                                               int millis_max = NameSources().wait_ms_max) {
  const auto left =
      std::chrono::duration_cast<std::chrono::milliseconds>(waits.deadline - std::chrono::steady_clock::now());
  return resolve_host(
      loop, host,
      {.wait_ms_max = static_cast<int>(std::min<int64_t>(left.count(), millis_max)), .cancelled = waits.cancelled});
}

bool is_redirect(int status) { return (status >= 301 && status <= 303) || status == 307 || status == 308; }

}  // namespace

Task<Status> HttpResponse::receive() {
  Bytes piece;
  resize_for_overwrite(piece, kReceiveBytes);
  if (waits_.least_bytes > 0 && waited_ > std::chrono::seconds(waits_.silent_seconds_max))
    co_return fail(Errc::io, peer_ + " has sent only " + byte_size(received_) + " in " +
                                 std::to_string(waits_.silent_seconds_max) +
                                 " s: check that server and the link to it");
  const SteadyTime began = std::chrono::steady_clock::now();
  const auto bytes = co_await connection_.receive(piece, waits_);
  if (!bytes) co_return network_failure(bytes.error());
  waited_ += std::chrono::steady_clock::now() - began;
  received_ += *bytes;
  if (received_ >= waits_.least_bytes) {
    waited_ = {};
    received_ = 0;
  }
  if (*bytes > 0) {
    CO_TRY_STATUS(parser_.feed(BytesView(piece).substr(0, *bytes)));
    if (kept_ && parser_.allows_reuse()) *kept_ = std::exchange(connection_, {});
    co_return Status{};
  }
  if (parser_.end_of_input()) co_return Status{};
  co_return fail(Errc::unavailable,
                 peer_ + " closed the connection " +
                     (parser_.head() == nullptr ? "without responding" : "before the end of the file"));
}

Task<Result<std::unique_ptr<HttpResponse>>> HttpResponse::exchange(Connection connection, const HttpRequest& request,
                                                                   SocketWaits waits, KeptConnection kept) {
  CO_TRY(std::string head, head_of(request, kept != nullptr));
  std::unique_ptr<HttpResponse> response(new HttpResponse(std::move(connection), waits));
  uint64_t left = request.body_bytes.value_or(0);
  Status sent;
  const bool is_joined = left > 0 && left <= kJoinedBodyBytesMax;
  if (!is_joined) sent = co_await response->connection_.send_all(head, waits);
  while (sent && left > 0) {
    CO_TRY(Bytes piece, request.body());
    if (piece.empty() || piece.size() > left) co_return fail(Errc::io, "the file changed size while it was being sent");
    left -= piece.size();
    if (is_joined) piece.insert(0, std::exchange(head, {}));
    sent = co_await response->connection_.send_all(piece, waits);
  }
  if (sent) response->kept_ = std::move(kept);
  // A server that rejects an upload may respond and close before the body has been sent.
  if (!sent && sent.error().code != Errc::io) co_return fail(sent.error());
  Status received;
  while (received && response->parser_.head() == nullptr) received = co_await response->receive();
  if (!sent && (!received || response->head().status < 300)) co_return fail(Errc::unavailable, sent.error().detail);
  CO_TRY_STATUS(received);
  co_return response;
}

Task<Result<Bytes>> HttpResponse::read() {
  while (true) {
    Bytes piece = parser_.take_body();
    if (!piece.empty() || parser_.is_complete()) co_return piece;
    CO_TRY_STATUS(co_await receive());
  }
}

Task<Result<Bytes>> HttpResponse::read_all(size_t bytes_max) {
  Bytes body;
  while (true) {
    CO_TRY(const Bytes piece, co_await read());
    if (piece.empty()) co_return body;
    if (body.size() + piece.size() > bytes_max)
      co_return fail(Errc::protocol, "the response of " + peer_ + " is larger than " + byte_size(bytes_max));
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

Task<Result<Connection>> HttpClient::dial(const Url& url) const {
  const Proxy& proxy = options_.proxy;
  SocketWaits waits = options_.waits;
  waits.silent_seconds_max = kConnectSecondsMax;
  if (!proxy.is_used_for(url.host)) {
    CO_TRY(auto found, co_await look_up(*loop_, url.host, waits));
    CO_TRY(const auto addresses, permitted(std::move(found)));
    auto connection = co_await Connection::dial(loop_, url.host, addresses, url.port, waits);
    if (!connection)
      connection.error().detail =
          "cannot reach " + cli::join_host_port(url.host, url.port) + " (" + connection.error().detail + ")";
    co_return connection;
  }
  if (options_.address_rule != nullptr) {
    const auto known = co_await look_up(*loop_, url.host, waits, kLookupBesideProxyMillis);
    for (const std::string& address : known.value_or(std::vector{url.host}))
      CO_TRY_STATUS(options_.address_rule(address));
  }
  const auto addresses = co_await look_up(*loop_, proxy.host, waits);
  if (!addresses) co_return proxy.failed(addresses.error());
  auto connection = co_await Connection::dial(loop_, proxy.host, *addresses, proxy.port, waits);
  if (!connection) co_return proxy.failed(connection.error());
  CO_TRY_STATUS(co_await open_tunnel(*connection, proxy, url.host, url.port, options_.waits));
  connection->set_peer(cli::join_host_port(url.host, url.port));
  co_return connection;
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

Task<Result<Connection>> HttpClient::connect(const Url& url) {
  if (url.tls) CO_TRY_STATUS(load_trust());
  auto connection = co_await dial(url);
  if (!connection) co_return network_failure(connection.error());
  connection->count_at_close(closed_bytes_);
  if (options_.resets_connection) connection->reset_at_close();
  if (url.tls) CO_TRY_STATUS(co_await secure(*connection, url.host));
  co_return connection;
}

Task<Status> HttpClient::secure(Connection& connection, const std::string& host) {
  CO_TRY_STATUS(load_trust());
  const Status secured =
      co_await connection.secure(host, tls_, options_.ca_flag + " specifies the CA to trust", options_.waits);
  if (!secured) co_return network_failure(secured.error());
  co_return Status{};
}

Task<Result<std::unique_ptr<HttpResponse>>> HttpClient::send_and_keep(HttpRequest request) {
  Bytes body;
  while (body.size() < request.body_bytes.value_or(0)) {
    CO_TRY(const Bytes piece, request.body());
    MUST(!piece.empty());
    body += piece;
  }
  request.body = [&body]() -> Result<Bytes> { return body; };

  const KeptConnection former = std::exchange(kept_, std::make_shared<Connection>());
  if (std::exchange(kept_origin_, request.url).has_origin_of(request.url) && former && !former->has_ended()) {
    former->limit_unacknowledged(kKeptSilenceSecondsMax);
    auto response = co_await HttpResponse::exchange(std::move(*former), request, options_.waits, kept_);
    if (response || response.error().code != Errc::unavailable) co_return response;
  }
  CO_TRY(Connection connection, co_await connect(request.url));
  co_return co_await HttpResponse::exchange(std::move(connection), request, options_.waits, kept_);
}

Task<Result<std::unique_ptr<HttpResponse>>> HttpClient::send(const HttpRequest& request) {
  if (options_.keeps_connection) co_return co_await send_and_keep(request);
  CO_TRY(Connection connection, co_await connect(request.url));
  co_return co_await HttpResponse::exchange(std::move(connection), request, options_.waits);
}

Task<Result<std::unique_ptr<HttpResponse>>> HttpClient::send_and_follow(HttpRequest request) {
  MUST(!request.body_bytes);
  for (int redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    CO_TRY(auto response, co_await send(request));
    const std::string_view location = response->head().header("location");
    if (!is_redirect(response->head().status) || location.empty()) co_return response;
    auto next = redirected_url(request.url, location);
    if (!next) co_return fail(Errc::io, "the server's redirect cannot be followed: " + next.error().detail);
    if (!next->has_origin_of(request.url)) request.authorization.clear();
    request.url = *std::move(next);
  }
  co_return fail(Errc::io, "the server redirected more than " + std::to_string(kRedirectsMax) + " times");
}

}  // namespace ringlet::client
