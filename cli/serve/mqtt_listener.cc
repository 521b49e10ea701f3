// A change binds the new port and stores it before it closes the old one.
#include "cli/serve/mqtt_listener.h"

#include "core/catalog/catalog.h"
#include "core/node/node.h"
#include "core/storage/metadata/local_store.h"
#include "net/client/node_address.h"
#include "net/mqtt/stored_port.h"

namespace ringlet::cli {

bool MqttListener::takes_points() const { return !node_.info().is_witness && !config_.export_only; }

std::string MqttListener::why_fixed() const {
  if (!takes_points()) return "this node stores no points: use a data node";
  if (config_.mqtt_port == 0 && !is_given(config_, "mqtt-port")) return {};
  return "the node was started with the setting mqtt-port: change or remove that, and restart the node";
}

Result<std::unique_ptr<mqtt::MqttServer>> MqttListener::open(uint16_t port) {
  if (port == 0 || !takes_points()) return nullptr;
  return mqtt::MqttServer::open(node_, loop_, config_.listen, port, tls_);
}

Status MqttListener::bind_configured() {
  TRY(server_, open(config_.mqtt_port));
  return {};
}

Task<Status> MqttListener::bind_stored() {
  CO_TRY(const auto stored, co_await node_.local().setting(mqtt::kStoredPortSetting));
  if (!stored) co_return Status{};
  CO_TRY(const uint16_t port, mqtt::decode_stored_port(*stored));
  CO_TRY(server_, open(port));
  co_return Status{};
}

Task<void> MqttListener::run() {
  co_await changing_.join();
  if (server_ && why_fixed().empty()) co_return;  // a restore has opened it already
  Status bound;
  if (why_fixed().empty()) bound = co_await bind_stored();
  if (!bound) {
    trouble_ = bound.error().detail;
    node_.env().log.warning("mqtt", "the listener is off: " + trouble_ + "; turn it on again in the console");
  }
  accept();
}

void MqttListener::accept() {
  if (!server_) return;
  server_->run();
  node_.env().log.info("mqtt", "listening for MQTT publishers on " + join_host_port(config_.listen, server_->port()));
}

Task<void> MqttListener::stop() {
  is_stopping_ = true;
  if (server_) co_await server_->stop();
}

Task<void> MqttListener::join() {
  co_await changing_.join();
  if (server_) co_await server_->join();
}

MqttListener::State MqttListener::state() const {
  return {server_ ? server_->port() : uint16_t{0},
          config_.listen,
          config_.device_subnet,
          why_fixed(),
          trouble_,
          is_guarded(config_)};
}

Task<Status> MqttListener::set_port(uint16_t port) {
  if (const std::string why = why_fixed(); !why.empty())
    co_return fail(Errc::invalid, "cannot change the MQTT port, because " + why);
  CO_TRY_STATUS(require_format(node_.catalog().format(), mqtt::kStoredPortFormat, "a stored MQTT port"));
  if (changing_.running() > 0 || is_stopping_)
    co_return fail(Errc::overloaded, "the MQTT listener is changing or shutting down: try again later");
  if (server_ && server_->port() == port) co_return Status{};
  changing_.enter();
  Status moved = co_await move_to(port);
  changing_.leave();
  co_return moved;
}

Task<Status> MqttListener::move_to(uint16_t port) {
  auto opened = open(port);
  if (!opened) co_return fail(Errc::invalid, opened.error().detail);
  CO_TRY_STATUS(co_await node_.local().set_setting(mqtt::kStoredPortSetting, mqtt::encode_stored_port(port)));
  if (is_stopping_) co_return Status{};
  trouble_.clear();
  if (const auto old = std::exchange(server_, nullptr)) {
    co_await old->stop();
    co_await old->join();
  }
  if (is_stopping_) co_return Status{};
  server_ = *std::move(opened);
  accept();
  co_return Status{};
}

}  // namespace ringlet::cli
