// Adds advice about nodes and the command's flags to the errors of a connection.
#include "cli/client/node_connection.h"

#include "net/client/interrupt.h"
#include "net/client/io/resolver.h"
#include "net/client/node_address.h"

namespace ringlet::cli {

Result<client::Connection> connect_to_node(const std::string& host, uint16_t port, const ClientTls& tls,
                                           int silent_seconds_max, std::shared_ptr<client::AsioLoop> loop) {
  if (!loop) {
    TRY(loop, client::AsioLoop::open(is_interrupting));
  }
  const client::SocketWaits waits{silent_seconds_max == 0 ? kGreetingSecondsMax : silent_seconds_max};
  TRY(const auto addresses, loop->run(resolve_host(*loop, host, {})));
  auto connection = loop->run(client::Connection::dial(loop, host, addresses, port, waits));
  if (!connection && connection.error().code == Errc::io)
    return fail(Errc::io, "cannot reach a node at " + join_host_port(host, port) + " (" + connection.error().detail +
                              "): start one with `ringlet serve`, or specify another host and port");
  if (!connection || !tls.on()) return connection;
  TRY(const auto context, client_context(tls));
  TRY_STATUS(loop->run(connection->secure(
      host, context,
      "--tls-ca specifies the CA to trust: the node's certs/ca.pem, or a copy of it, such as "
      "ca.pem on a gateway's boot partition. For a witness, use the certificate in its certs/node.pem. A "
      "node that waits for its --members has no valid certificate yet, and its log says why",
      waits)));
  return connection;
}

}  // namespace ringlet::cli
