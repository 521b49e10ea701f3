// Gives each uplink the loop, the resolver and the TLS context that its connections need.
#include "cli/serve/uplink_dialer.h"

#include "core/os/resolver.h"
#include "net/client/client_tls.h"
#include "net/client/cql_uplink.h"

namespace ringlet::cli {

// Without an authority of its own a target is known by those that this system trusts.
static Result<std::shared_ptr<const TlsContext>> trust(const UplinkSettings& settings) {
  TlsContext::Client client{settings.authority, {settings.certificate, settings.key}};
  if (client.authority.empty()) {
    auto roots = system_roots();
    if (!roots) return fail(Errc::config, roots.error().detail + "; or name the target's CA with --to-ca");
    client.authority = *std::move(roots);
  }
  auto context = TlsContext::make(client);
  if (!context && !settings.authority.empty()) context.error().detail += " (check --to-ca)";
  return context;
}

UplinkDialer uplink_dialer(Machine& machine, const Uuid& host_id, const client::Proxy& proxy) {
  return [&machine, host_id, &proxy](const UplinkSettings& settings, ShardId shard) {
    const auto find = [](const std::string& host) { return resolve_host(host); };
    client::CqlUplink::Means means{
        *machine.loops()[shard.raw], machine.names(), machine.handshakes(), host_id, find, trust, proxy};
    return std::make_unique<client::CqlUplink>(std::move(means), settings);
  };
}

}  // namespace ringlet::cli
