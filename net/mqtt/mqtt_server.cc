// Accepts connections. One timer checks the deadlines and logins of all of them.
#include "net/mqtt/mqtt_server.h"

#include <algorithm>

#include "core/node/node.h"
#include "core/replication/rules/node_info.h"
#include "net/mqtt/limits.h"

namespace ringlet::mqtt {

MqttServer::MqttServer(Node& node, LoopExecutor& loop, std::unique_ptr<TcpListener> listener, TlsServer& tls)
    : loop_(loop),
      listener_(std::move(listener)),
      connections_max_(std::min(node.info().memory_bytes / kMemoryBytesPerConnection, kMqttConnectionsMax)),
      host_{node, node.service<ingest::MqttIngest>(), tls} {}

Result<std::unique_ptr<MqttServer>> MqttServer::open(Node& node, LoopExecutor& loop, const std::string& host,
                                                     uint16_t port, TlsServer& tls) {
  TRY(auto listener, TcpListener::open(loop, host, port));
  return std::unique_ptr<MqttServer>(new MqttServer(node, loop, std::move(listener), tls));
}

void MqttServer::run() {
  host_.messages.listener().port = port();
  tasks_.spawn(accept_connections());
  tasks_.spawn(check_deadlines());
}

Task<void> MqttServer::stop() {
  stopping_ = true;
  host_.messages.listener().port.reset();
  listener_->stop();
  stopped_.notify_all();
  for (Connection& connection : connections_) connection.end(Reason::shutting_down);
  const Instant deadline = loop_.clock().now() + kStopWithin;
  while (!connections_.empty() && co_await host_.connection_ended.wait_until(deadline)) continue;
  for (Connection& connection : connections_) connection.abandon();
}

Task<void> MqttServer::accept_connections() {
  while (!stopping_) {
    Result<Socket> socket = co_await listener_->accept();
    if (!socket && socket.error().code == Errc::cancelled) break;
    if (!socket)
      co_await stopped_.wait_until(loop_.clock().now() + millis(100));  // the system is out of descriptors
    else if (!stopping_ && make_room())
      tasks_.spawn(serve(*std::move(socket)));
    co_await loop_.yield();  // lets a connection that was closed for this one end
  }
}

bool MqttServer::make_room() {
  if (connections_.size() < connections_max_) return true;
  const auto stranger = std::ranges::find(connections_, false, &Connection::is_logged_in);
  if (stranger != connections_.end() && connections_.size() < connections_max_ + kClosingConnectionsMax) {
    stranger->abandon();
    connections_.splice(connections_.end(), connections_, stranger);
    return true;
  }
  if (host_.warnings.may(loop_.clock().now()))
    host_.node.env().log.warning(
        "mqtt", "closed a new connection, because the limit with this --memory is " + std::to_string(connections_max_));
  return false;
}

Task<void> MqttServer::serve(Socket socket) {
  const auto at =
      connections_.emplace(connections_.end(), host_, host_.tls.guard(make_tcp_stream(loop_, std::move(socket))));
  ++host_.messages.listener().connections;
  co_await at->run();
  --host_.messages.listener().connections;
  connections_.erase(at);
  host_.connection_ended.notify_all();
}

Task<void> MqttServer::check_deadlines() {
  while (!stopping_) {
    co_await stopped_.wait_until(loop_.clock().now() + seconds(1));
    for (Connection& connection : connections_) connection.check_deadlines();
  }
}

}  // namespace ringlet::mqtt
