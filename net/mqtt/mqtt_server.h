// MqttServer: the MQTT port. It takes messages from publishers and forwards nothing. On shard 0's loop.
//
// At the limit of connections, a new one replaces the oldest that has not logged in, or is closed if all have.
#pragma once

#include <list>

#include "net/mqtt/connection.h"
#include "net/transport/tcp.h"

namespace ringlet::mqtt {

inline constexpr Duration kStopWithin = millis(500);

class MqttServer {
 public:
  // The node has the services of core/features/ingest. Errc::locked if the port is taken.
  static Result<std::unique_ptr<MqttServer>> open(Node& node, LoopExecutor& loop, const std::string& host,
                                                  uint16_t port, TlsServer& tls);
  uint16_t port() const { return listener_->port(); }
  void run();
  Task<void> stop();  // gives the connections a moment to store and acknowledge what has arrived
  Task<void> join() { return tasks_.join(); }

 private:
  MqttServer(Node& node, LoopExecutor& loop, std::unique_ptr<TcpListener> listener, TlsServer& tls);
  Task<void> accept_connections();
  bool make_room();
  Task<void> serve(Socket socket);
  Task<void> check_deadlines();

  LoopExecutor& loop_;
  const std::unique_ptr<TcpListener> listener_;
  const size_t connections_max_;
  ConnectionHost host_;
  std::list<Connection> connections_;  // oldest first
  bool stopping_ = false;
  Event stopped_;
  TaskGroup tasks_;
};

}  // namespace ringlet::mqtt
