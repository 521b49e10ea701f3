// Both requests respond with the listener's state.
#include "net/admin/mqtt_listener_requests.h"

#include "core/base/json.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

Task<Response> switch_listener(const Call& call, MqttSwitch& listener) {
  if (call.request.method == "POST") {
    const auto port = call.body["port"].get<uint16_t>();
    if (const Status set = co_await listener.set_port(port); !set) co_return refuse(set.error());
  }
  const MqttSwitch::State state = listener.state();
  JsonBody json = JsonBody::object();
  json["port"] = state.port;
  json["address"] = state.address;
  json["requires_tls"] = state.requires_tls;
  json["device_subnet"] = state.device_subnet;
  json["fixed"] = state.fixed;
  json["trouble"] = state.trouble;
  co_return Response{.body = dump(json)};
}

}  // namespace

void add_mqtt_listener_requests(Routes& routes, MqttSwitch& listener) {
  const auto handler = [&listener](const Call& call) { return switch_listener(call, listener); };
  routes.add(
      RouteSpec("GET", "/api/v1/mqtt/listener", Need::login, "Shows how devices reach this node.")
          .returns("`port` (0: off), `address`, `requires_tls`, and three texts that may be empty: `device_subnet`, "
                   "`fixed` (why the port cannot be changed) and `trouble` (why it is not open)."),
      handler);
  routes.add(
      RouteSpec("POST", "/api/v1/mqtt/listener", Need::administrator,
                "Sets this node's MQTT port, now and for later starts. `--mqtt-port` overrides it.")
          .field("port", field::integer.required().between(0, UINT16_MAX), "Usually 1883; 0 turns the listener off.")
          .example(R"({"port": 1883})")
          .returns("The same as GET."),
      handler);
}

}  // namespace ringlet::http
