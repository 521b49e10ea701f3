// MqttListener: keeps the MQTT server on the port of --mqtt-port, or else on the one that an administrator has stored. On shard 0's loop.
//
// A stored port that cannot be opened never stops the node, because only a running node can change it.
#pragma once

#include "cli/serve/serve_config.h"
#include "core/env/task_group.h"
#include "net/admin/mqtt_listener_requests.h"
#include "net/mqtt/mqtt_server.h"

namespace ringlet::cli {

class MqttListener final : public http::MqttSwitch {
 public:
  // All of these outlive it.
  MqttListener(Node& node, LoopExecutor& loop, const ServeConfig& config, TlsServer& tls)
      : node_(node), loop_(loop), config_(config), tls_(tls) {}

  Status bind_configured();
  Task<void> run();  // after the node's other ports are bound, so that a stored port takes none of them
  Task<void> stop();
  Task<void> join();

  State state() const override;
  Task<Status> set_port(uint16_t port) override;

 private:
  bool takes_points() const;
  std::string why_fixed() const;
  Result<std::unique_ptr<mqtt::MqttServer>> open(uint16_t port);  // null for 0
  Task<Status> bind_stored();
  Task<Status> move_to(uint16_t port);
  void accept();

  Node& node_;
  LoopExecutor& loop_;
  const ServeConfig& config_;
  TlsServer& tls_;
  std::unique_ptr<mqtt::MqttServer> server_;  // null: off
  std::string trouble_;
  TaskGroup changing_;
  bool is_stopping_ = false;
};

}  // namespace ringlet::cli
