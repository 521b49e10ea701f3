// A running node can open the MQTT port. The other settings belong to its start, so a restore can only name those that differ.
#include "cli/serve/listener_share.h"

#include "core/features/backup/take_over.h"
#include "core/features/ingest/mqtt/mqtt_rule.h"
#include "core/node/node.h"
#include "core/storage/metadata/local_store.h"
#include "net/mqtt/stored_port.h"

namespace ringlet::cli {
namespace {

constexpr const char *kListenersEntry = "node/listeners", *kMqttSubject = "the MQTT listener";

std::map<std::string, std::string> listener_settings(const ServeConfig& config) {
  return {{"host-names", config.host_names},
          {"device-subnet", config.device_subnet},
          {"tls-cert", config.tls_cert},
          {"tls-client-ca", config.tls_client_ca},
          {"listen", is_guarded(config) ? config.listen : ""}};
}

// The stored port counts, because a job that continues after a restart may get here before the listener has opened.
Task<Status> save_listeners(const BackupSaving& backup, const ServeConfig& config) {
  SavedListeners saved{config.mqtt_port, listener_settings(config)};
  CO_TRY(const auto stored, co_await backup.node.local().setting(mqtt::kStoredPortSetting));
  if (stored && saved.mqtt_port == 0 && !is_given(config, "mqtt-port"))
    saved.mqtt_port = mqtt::decode_stored_port(*stored).value_or(0);
  if (backup.is_full) backup.saved[kListenersEntry] = encode_saved_listeners(saved);
  co_return Status{};
}

Task<Status> restore_listeners(BackupRestoring& restore, MqttListener* listener, const ServeConfig& config) {
  if (listener == nullptr) co_return fail(Errc::cancelled, "the node is shutting down");
  const uint16_t port = listener->state().port;
  const auto leave_off = [&restore](const std::string& why) {
    restore.unfinished.push_back(
        {kMqttSubject, "the MQTT listener is off, because " + why + ": turn it on in the console or with --mqtt-port"});
  };
  const auto entry = restore.saved.find(kListenersEntry);
  if (entry == restore.saved.end()) {
    if (port == 0 && !ingest::rules_in(restore.saved).empty())
      leave_off("the backup is of an earlier release, which did not save its port");
    co_return Status{};
  }
  CO_TRY(SavedListeners saved, decode_saved_listeners(entry->second));
  for (const auto& [name, value] : listener_settings(config))
    if (const std::string& old = saved.settings[name]; restore.is_foreign && value.empty() && !old.empty())
      restore.unfinished.push_back(
          {name, "the old box had the setting " + name + " = " + old + ": set it, and restart the node"});
  if (saved.mqtt_port == 0 || saved.mqtt_port == port) co_return Status{};
  const std::string old_port = std::to_string(saved.mqtt_port);
  if (!restore.takes_over) {
    if (port == 0) leave_off("only --take-over opens its port " + old_port);
  } else if (const Status opened = co_await listener->set_port(saved.mqtt_port); !opened) {
    restore.unfinished.push_back(
        {kMqttSubject + old_port, "the MQTT port " + old_port + " is closed: " + opened.error().detail});
  } else {
    restore.notes.push_back("opened the MQTT port " + old_port +
                            (restore.node.is_alone() ? "" : " on this node; each node of a ring has its own"));
  }
  co_return Status{};
}

}  // namespace

BackupShare listener_share(const std::unique_ptr<MqttListener>& listener, const ServeConfig& config) {
  const auto has_settled = [&listener, &config](Node&, std::string_view subject) {
    const uint16_t port = listener ? listener->state().port : 0;
    if (subject.starts_with(kMqttSubject))
      return port != 0 && (subject == kMqttSubject || subject == kMqttSubject + std::to_string(port));
    return !listener_settings(config)[std::string(subject)].empty();
  };
  return {.save = [&config](const BackupSaving& backup) { return save_listeners(backup, config); },
          .restore = [&listener,
                      &config](BackupRestoring& restore) { return restore_listeners(restore, listener.get(), config); },
          .has_settled = has_settled};
}

}  // namespace ringlet::cli
