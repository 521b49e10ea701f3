// The socket is non-blocking, and waits are short polls, so that a node can stop while a server is silent.
#include "net/client/http_client.h"

#include <mbedtls/base64.h>
#include <poll.h>

#include "core/base/must.h"
#include "core/base/numbers.h"
#include "net/client/interrupt.h"

namespace ringlet::client {
namespace {

constexpr int kPollMillis = 100;
constexpr int kConnectSecondsMax = 5;  // cannot be cancelled, and a node has ten seconds to stop
constexpr size_t kReceiveBytes = size_t{64} << 10;

Result<std::string> head_of(const HttpRequest& request) {
  HttpHeaders headers = request.headers;
  headers.emplace(headers.begin(), "Host", request.url.authority());
  if (!request.authorization.empty()) headers.emplace_back("Authorization", request.authorization);
  headers.emplace_back("Connection", "close");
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

bool is_redirect(int status) { return (status >= 301 && status <= 303) || status == 307 || status == 308; }

}  // namespace

Status HttpResponse::wait_for(short events) {
  for (int waited = 0; waits_.silent_seconds_max == 0 || waited < waits_.silent_seconds_max * 1000;) {
    pollfd watched{socket_.fd(), events, 0};
    const int ready = ::poll(&watched, 1, kPollMillis);
    if (ready > 0) return {};
    if (ready < 0 && cli::was_interrupted()) return fail(Errc::cancelled, "interrupted");
    if (waits_.cancelled != nullptr && *waits_.cancelled) return fail(Errc::cancelled, "the transfer was cancelled");
    if (waits_.silent_seconds_max != 0) waited += kPollMillis;
  }
  return socket_.silent();
}

Status HttpResponse::send(BytesView bytes) {
  while (!bytes.empty()) {
    TRY(const size_t sent, socket_.try_send(bytes));
    if (sent == 0) TRY_STATUS(wait_for(POLLOUT));
    bytes.remove_prefix(sent);
  }
  return {};
}

Status HttpResponse::receive() {
  Bytes piece;
  resize_for_overwrite(piece, kReceiveBytes);
  while (true) {
    if (waits_.cancelled != nullptr && *waits_.cancelled) return fail(Errc::cancelled, "the transfer was cancelled");
    bool ended = false;
    const auto bytes = socket_.try_receive(piece, ended);
    if (!bytes) return fail(Errc::unavailable, bytes.error().detail);
    if (*bytes > 0) return parser_.feed(BytesView(piece).substr(0, *bytes));
    if (ended && parser_.end_of_input()) return {};
    if (ended)
      return fail(Errc::unavailable,
                  socket_.peer() + " closed the connection " +
                      (parser_.head() == nullptr ? "without responding" : "before the end of the file"));
    TRY_STATUS(wait_for(POLLIN));
  }
}

Result<std::unique_ptr<HttpResponse>> HttpResponse::exchange(cli::ClientSocket socket, const HttpRequest& request,
                                                             HttpWaits waits) {
  TRY(const std::string head, head_of(request));
  socket.set_nonblocking();
  std::unique_ptr<HttpResponse> response(new HttpResponse(std::move(socket), waits));
  Status sent = response->send(head);
  for (uint64_t left = request.body_bytes.value_or(0); sent && left > 0;) {
    TRY(const Bytes piece, request.body());
    if (piece.empty() || piece.size() > left) return fail(Errc::io, "the file changed size while it was being sent");
    left -= piece.size();
    sent = response->send(piece);
  }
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

Result<cli::ClientSocket> HttpClient::connect(const Url& url) {
  if (url.tls && !tls_) {
    const Result<std::string> roots = ca_pem_.empty() ? cli::system_roots() : ca_pem_;
    if (!roots) return fail(Errc::config, roots.error().detail + ", or name the server's CA with --store-ca");
    TRY(tls_, TlsContext::make(TlsContext::Client{*roots, {}}));
  }
  auto socket = cli::ClientSocket::dial(url.host, url.port, kConnectSecondsMax);
  if (!socket) return fail(Errc::unavailable, socket.error().detail);
  if (!url.tls) return socket;
  const Status secured = socket->secure(url.host, tls_, "--store-ca specifies the CA to trust");
  if (!secured) return fail(Errc::unavailable, secured.error().detail);
  return socket;
}

Result<std::unique_ptr<HttpResponse>> HttpClient::send(const HttpRequest& request) {
  TRY(cli::ClientSocket socket, connect(request.url));
  return HttpResponse::exchange(std::move(socket), request, waits_);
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

std::string basic_authorization(const std::string& user, const std::string& password) {
  const std::string both = user + ":" + password;
  std::string encoded(both.size() / 3 * 4 + 5, '\0');
  size_t bytes = 0;
  MUST(mbedtls_base64_encode(reinterpret_cast<unsigned char*>(encoded.data()), encoded.size(), &bytes,
                             reinterpret_cast<const unsigned char*>(both.data()), both.size()) == 0);
  return "Basic " + encoded.substr(0, bytes);
}

}  // namespace ringlet::client
