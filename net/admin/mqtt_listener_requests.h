// /api/v1/mqtt/listener: turns this node's MQTT port on and off while it runs.
#pragma once

#include "net/admin/routes.h"

namespace ringlet::http {

class MqttSwitch {
 public:
  struct State {
    uint16_t port = 0;  // 0: off
    std::string address, device_subnet;
    std::string fixed;    // why set_port() is refused; empty if it is not
    std::string trouble;  // why the stored port is not open
    bool requires_tls = false;
  };

  virtual State state() const = 0;
  virtual Task<Status> set_port(uint16_t port) = 0;  // lasts across restarts; after an error the listener is unchanged

 protected:
  ~MqttSwitch() = default;
};

void add_mqtt_listener_requests(Routes& routes, MqttSwitch& listener);

}  // namespace ringlet::http
