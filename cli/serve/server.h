// Server: connects a node to this machine's sockets and certificates. It adds them to the node's service list, so that one list has the
// whole order of start and shutdown. Used on shard 0's loop.
#pragma once

#include <memory>

#include "cli/serve/http_listeners.h"
#include "cli/serve/machine_peer_port.h"
#include "cli/serve/mqtt_listener.h"
#include "cli/serve/serve_config.h"
#include "cli/serve/uploads.h"
#include "core/membership/readmission.h"
#include "core/os/os_host_probe.h"
#include "net/cql/server.h"

namespace ringlet::cli {

class WaitingPort;

inline constexpr Duration kStopWithin = seconds(7);

class Server {
 public:
  // `machine` and `config` outlive the server. `is_migrated`: release 49c4b78 created the data directory.
  Server(Machine& machine, const ServeConfig& config, http::ProcessControl process, bool is_migrated);

  // After an error nothing runs. `waiting` has the HTTP port until the node can serve.
  Task<Status> start(NodeOptions options, WaitingPort* waiting = nullptr);
  Task<void> cancel_join();  // makes start() fail if it is waiting for the ring
  Task<Status> stop();       // flushes what it can within kStopWithin. REQUIRES: start() succeeded

  const ServeConfig& config() const { return config_; }
  Node& node() const { return *node_; }
  const CqlServer& cql() const { return *cql_; }
  const HttpListeners& http() const { return *http_; }

 private:
  Task<Status> set_directory_aside(NodeOptions options, Error cause, WaitingPort& waiting);
  Task<Status> start_services(const std::string& crash, WaitingPort* waiting);
  Task<Status> start_certificates();
  Status bind_ports();
  Task<void> let_others_join();
  Task<Status> accept_clients();
  Task<void> drain_clients();
  Task<void> close_cql(Duration grace);
  Task<void> follow_missed_node();
  Task<void> stop_cql();

  Machine& machine_;
  const ServeConfig& config_;
  const http::ProcessControl process_;
  const bool is_migrated_;
  client::Proxy proxy_;
  OsHostProbe probe_;
  LoginTicket ticket_;
  MachinePeerPort peer_port_;
  std::unique_ptr<TlsServer> tls_;
  std::unique_ptr<CertificateKeeper> certificates_;
  std::unique_ptr<Node> node_;
  std::unique_ptr<CqlServer> cql_;  // null on a witness
  std::unique_ptr<http::AdminApi> admin_;
  std::unique_ptr<HttpListeners> http_;
  std::unique_ptr<MqttListener> mqtt_;
  std::unique_ptr<Uploads> uploads_;    // null on a witness
  Readmission* readmission_ = nullptr;  // while start() waits for it
  bool is_joining_ = false, is_cql_closed_ = false;
  TaskGroup closing_cql_;  // while the node keeps running
};

}  // namespace ringlet::cli
