// Chooses the addresses of the HTTP port, and how much of the API each client reaches.
#include "cli/serve/http_listeners.h"

#include "net/transport/peer_host.h"
#include "net/transport/tcp.h"

namespace ringlet::cli {
namespace {

bool is_open_on_listen_address(const ServeConfig& config) {
  return config.http_listen.empty() && !is_loopback(config.listen) && config.insecure_listen == kAcceptRisk;
}

bool is_local_client(const http::Request& request) {
  const std::string host = host_of(request.peer);
  return is_loopback(host) || host.starts_with("::ffff:127.");
}

}  // namespace

// A wildcard address includes loopback, and cannot share its port with a second socket there. Loopback alone is then the fallback.
std::vector<std::string> HttpListeners::addresses_of(const ServeConfig& config) {
  if (!is_open_on_listen_address(config)) return {http_address(config)};
  return {config.listen, http_address(config)};
}

Status HttpListeners::check_available(const ServeConfig& config) {
  Status available;
  for (const std::string& host : addresses_of(config)) {
    available = can_listen(host, config.http_port);
    if (available) break;
  }
  return available;
}

Result<std::unique_ptr<HttpListeners>> HttpListeners::open(LoopExecutor& loop, const ServeConfig& config,
                                                           http::AdminApi& api, http::Exposure remote, TlsServer& tls,
                                                           Log& log) {
  if (!is_open_on_listen_address(config)) remote = http::Exposure::everything;
  const auto handler = [&api, remote](const http::Request& request) {
    return api.handle(request, is_local_client(request) ? http::Exposure::everything : remote);
  };
  auto listeners = std::make_unique<HttpListeners>();
  Status failure;
  for (const std::string& host : addresses_of(config)) {
    const uint16_t port = listeners->servers_.empty() ? config.http_port : listeners->port();
    auto server = http::HttpServer::open(loop, host, port, handler, &tls);
    if (!server) {
      failure = fail(server.error());
      continue;
    }
    (*server)->stream_bodies([&api](const http::Request& head) { return api.is_streamed(head); });
    (*server)->admit_devices([&api](const http::Request& request) { return api.is_for_devices(request); });
    listeners->servers_.push_back(*std::move(server));
    const bool covers_loopback = is_open_on_listen_address(config) && is_wildcard(host);
    listeners->host_ = covers_loopback ? http_address(config) : host;
    if (covers_loopback) break;
  }
  if (listeners->servers_.empty()) return fail(failure.error());
  if (!failure)
    log.warning("node", "the HTTP port is open only on " + listeners->host_ + ": " + failure.error().detail);
  return listeners;
}

void HttpListeners::run() {
  for (const auto& server : servers_) server->run();
}

void HttpListeners::stop() {
  for (const auto& server : servers_) server->stop();
}

Task<void> HttpListeners::join() {
  for (const auto& server : servers_) co_await server->join();
}

}  // namespace ringlet::cli
