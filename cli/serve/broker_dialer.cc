// Only the TCP handshake cannot be cancelled, so its limit is short enough for a shutdown.
#include "cli/serve/broker_dialer.h"

#include <memory>
#include <string>
#include <utility>

#include "core/env/task_group.h"
#include "net/client/address_rule.h"
#include "net/client/client_tls.h"
#include "net/client/io/resolver.h"
#include "net/client/proxy_tunnel.h"
#include "net/mqtt/broker_client.h"
#include "net/transport/tcp.h"
#include "net/transport/tls_client.h"
#include "net/transport/tls_session.h"

namespace ringlet::cli {
namespace {

constexpr Duration kBrokerAcceptsWithin = seconds(5), kBrokerHandshakeWithin = seconds(30),
                   kBrokerProbeAfter = seconds(120);

class BrokerDialer {
 public:
  using Dialled = Result<std::unique_ptr<Stream>>;

  BrokerDialer(Machine& machine, const client::Proxy& proxy, ingest::HeldSource& held)
      : machine_(machine),
        loop_(*machine.loops().front()),
        proxy_(proxy),
        held_(held),
        settings_(held.source.settings),
        is_proxied_(proxy.is_used_for(settings_.broker.host)) {}

  Task<Dialled> dial() {
    CO_TRY_STATUS(client::check_destination_address(settings_.broker.host));
    Dialled stream = co_await connect();
    if (!stream) co_return is_proxied_ ? proxy_.failed(stream.error()) : fail(stream.error());
    (*stream)->keep_alive(kBrokerProbeAfter);  // this lifts the handshake's limit on silence
    std::shared_ptr<const TlsContext> context;
    if (settings_.broker.tls) {
      co_await machine_.handshakes().hop();
      auto made = tls_context();
      co_await loop_.hop();
      CO_TRY(context, std::move(made));
    }
    opening_ = stream->get();
    TaskGroup watching;
    watching.spawn(cancel_when_ending());
    stream = co_await open(*std::move(stream), std::move(context));
    opening_ = nullptr;
    held_.changed.notify_all();
    co_await watching.join();
    co_return stream;
  }

 private:
  Task<Dialled> connect() {
    co_await machine_.names().hop();
    const auto addresses =
        resolve_host(is_proxied_ ? proxy_.host : settings_.broker.host, {.cancelled = &held_.is_ending});
    co_await loop_.hop();
    if (!addresses) co_return fail(addresses.error());
    if (!is_proxied_)
      for (const std::string& address : *addresses) CO_TRY_STATUS(client::check_destination_address(address));
    Dialled stream = fail(Errc::cancelled, "the source is stopping");
    for (size_t i = 0; !stream && i < addresses->size() && !held_.is_ending; ++i) {
      Dialled next = co_await tcp_connect(loop_, (*addresses)[i], is_proxied_ ? proxy_.port : settings_.broker.port,
                                          kBrokerAcceptsWithin);
      if (next || i == 0) stream = std::move(next);
    }
    co_return stream;
  }

  Result<std::shared_ptr<const TlsContext>> tls_context() const {
    const Result<std::string> roots = settings_.ca.empty() ? system_roots() : settings_.ca;
    if (!roots) return fail(Errc::config, roots.error().detail + "; or name the broker's CA with --ca");
    return TlsContext::make(TlsContext::Client{
        .authority = *roots, .own = {settings_.cert, settings_.cert_key}, .session = session_, .alpn = settings_.alpn});
  }

  Task<Dialled> open(std::unique_ptr<Stream> stream, std::shared_ptr<const TlsContext> context) {
    const ingest::BrokerAddress& broker = settings_.broker;
    const Instant deadline = loop_.clock().now() + kBrokerHandshakeWithin;
    if (is_proxied_)
      CO_TRY_STATUS(co_await client::open_tunnel(*stream, proxy_, broker.host, broker.port, loop_.clock(), deadline));
    if (!context) co_return stream;
    Dialled secure = co_await begin_tls(std::move(stream), std::move(context), broker.host, machine_.handshakes(),
                                        scratch_, loop_.clock(), deadline);
    if (!secure) secure.error().detail += ". Check the URL, --ca and this node's clock";
    co_return secure;
  }

  Task<void> cancel_when_ending() {
    while (opening_ != nullptr && !held_.is_ending) co_await held_.changed.wait();
    if (opening_ != nullptr) opening_->stop();
  }

  Machine& machine_;
  LoopExecutor& loop_;
  const client::Proxy& proxy_;
  ingest::HeldSource& held_;
  const ingest::SourceSettings& settings_;
  const bool is_proxied_;
  const std::shared_ptr<TlsSession> session_ = std::make_shared<TlsSession>();
  TlsScratch scratch_;
  Stream* opening_ = nullptr;  // during open(), which owns it
};

Task<void> subscribe_by_network(Machine& machine, const client::Proxy& proxy, Node& node, ingest::HeldSource& held) {
  BrokerDialer dialer(machine, proxy, held);
  co_await mqtt::keep_connected(node, held, [&dialer] { return dialer.dial(); });
}

}  // namespace

ingest::BrokerClient network_broker_client(Machine& machine, const client::Proxy& proxy) {
  return [&machine, &proxy](Node& node, ingest::HeldSource& held) {
    return subscribe_by_network(machine, proxy, node, held);
  };
}

}  // namespace ringlet::cli
