// Gives each uplink the loop, the resolver and the TLS context that its connections need.
#include "cli/serve/uplink_dialer.h"

#include "core/features/uplink/url/url_target.h"
#include "core/replication/rules/node_info.h"
#include "net/client/client_tls.h"
#include "net/client/cql_uplink.h"
#include "net/client/io/resolver.h"
#include "net/client/url_poster.h"
#include "net/transport/tls_session.h"

namespace ringlet::cli {

// Without an authority of its own a target is known by those that this system trusts.
static Result<std::shared_ptr<const TlsContext>> trust(const UplinkSettings& settings,
                                                       std::shared_ptr<TlsSession> session) {
  TlsContext::Client client{settings.authority, {settings.certificate, settings.key}};
  client.session = std::move(session);
  if (client.authority.empty()) {
    auto roots = system_roots();
    if (!roots) return fail(Errc::config, roots.error().detail + "; or name the target's CA with --to-ca");
    client.authority = *std::move(roots);
  }
  auto context = TlsContext::make(client);
  if (!context && !settings.authority.empty()) context.error().detail += " (check --to-ca)";
  return context;
}

UplinkDialer uplink_dialer(Machine& machine, Node& node, const client::Proxy& proxy) {
  return [&machine, &node, host_id = node.info().host_id, &proxy](const UplinkSettings& settings,
                                                                  ShardId shard) -> std::unique_ptr<UplinkTarget> {
    if (const Clock& clock = node.env().clock; settings.format != UplinkFormat::cql)
      return std::make_unique<UrlTarget>(settings, client::make_url_poster(settings, clock, proxy), node, shard);
    const auto resume = [session = std::make_shared<TlsSession>()](const UplinkSettings& of) {
      return trust(of, session);
    };
    const auto find = [](const std::string& host) { return resolve_host(host); };
    client::CqlUplink::Means means{
        *machine.loops()[shard.raw], machine.names(), machine.handshakes(), host_id, find, resume, proxy};
    return std::make_unique<client::CqlUplink>(std::move(means), settings);
  };
}

}  // namespace ringlet::cli
