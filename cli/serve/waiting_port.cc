// The ring has no CA yet, so TLS uses a self-signed certificate that is never stored. Probes do not verify it.
#include "cli/serve/waiting_port.h"

#include "cli/serve/http_listeners.h"
#include "core/base/json.h"
#include "core/env/run_on.h"
#include "core/os/run_and_wait.h"
#include "net/admin/answers.h"
#include "net/transport/certificate.h"

namespace ringlet::cli {

WaitingPort::WaitingPort(const ServeConfig& config, Log& log)
    : tls_(clock_, log, loop_, {&loop_}), thread_([this] { loop_.run(); }) {
  run_and_wait(loop_, open(config));
}

WaitingPort::~WaitingPort() {
  run_and_wait(loop_, close());
  loop_.stop();
  thread_.join();
}

Task<void> WaitingPort::open(const ServeConfig& config) {
  if (const auto own = make_certificate({}, {{"localhost"}, "", kNoEnd}))
    if (auto context = TlsContext::make(TlsContext::Server{*own, {}, TlsContext::PeerCertificate::ignored}))
      tls_.use(*std::move(context));
  const auto handler = [this](const http::Request& request) { return respond(request); };
  for (const std::string& host : HttpListeners::addresses_of(config))
    if (auto server = http::HttpServer::open(loop_, host, config.http_port, handler, &tls_))
      servers_.emplace_back(*std::move(server))->run();
  co_return;
}

Task<void> WaitingPort::close() {
  const auto close_here = [this]() -> Task<void> {
    for (const auto& server : servers_) server->stop();
    for (const auto& server : servers_) co_await server->join();
    servers_.clear();
  };
  co_await run_on(loop_, close_here);
}

void WaitingPort::set_reason(std::string reason) {
  const std::lock_guard lock(mutex_);
  reason_ = std::move(reason);
}

std::string WaitingPort::reason() const {
  const std::lock_guard lock(mutex_);
  return reason_;
}

Task<http::Response> WaitingPort::respond(const http::Request& request) const {
  using Json = nlohmann::ordered_json;
  if (request.path == "/livez") co_return http::Response{.body = http::dump(Json{{"alive", true}})};
  const std::string why = "waiting for the ring: " + reason();
  const Json body{{request.path == "/healthz" ? "healthy" : "ready", false},
                  {"why", why},
                  {"todo", "The node continues by itself when the cause has ended."},
                  {"error", why}};
  co_return http::Response{.status = 503, .body = http::dump(body)};
}

}  // namespace ringlet::cli
