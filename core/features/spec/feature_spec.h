// FeatureSpec: what a feature contributes to a node. Each feature defines one in its folder, and core/features/features.cc lists them.
#pragma once

#include "core/catalog/entry_kind.h"
#include "core/env/host_probe.h"
#include "core/features/health/health_monitor.h"
#include "core/features/spec/backup_share.h"
#include "core/features/spec/metric.h"
#include "core/features/stores/object_store.h"

namespace ringlet {
namespace alerts {
class Sender;
}
namespace ingest {
struct HeldSource;
}

class StoreThreads;
class UplinkTarget;
struct UplinkSettings;
struct FeatureSpec;

// What the services need from the machine.
struct ServiceOptions {
  HostProbe& probe;  // outlives the node
  bool telemetry = false;
  HealthMonitor::CertificateTeller certificate = {};  // empty: the node has no certificate
  OpenStore open_store = {};                          // for data sets and remote backups
  // An UplinkDialer. If it is empty, uplinks keep their backlog and send nothing.
  std::function<std::unique_ptr<UplinkTarget>(const UplinkSettings&, ShardId)> dial_uplink = {};
  StoreThreads* store_threads = nullptr;  // null: calls to stores block Env::asked
  std::shared_ptr<alerts::Sender> alert_sender = {};
  std::string update_key = {};       // the public key (PEM) that signs the firmware; empty: this is no gateway
  std::string hub_setup_key = {};    // the public key (PEM) that signs setups; empty: the site takes none from its hub
  std::string hub_offline_key = {};  // the public key (PEM) that may replace that one; empty: none may
  bool allows_hub_diagnosis = false;
  std::string shown_settings = {};  // of the process, without secrets, for a diagnosis
  std::function<Task<void>(Node&, ingest::HeldSource&)> broker_client = {};  // an ingest::BrokerClient
  std::optional<uint64_t> verify_every_seconds = {};  // 0: no background verification; nullopt: the default
};

struct FeatureContext {
  const ServiceOptions& options;          // valid only during the call
  std::span<const FeatureSpec> features;  // all of them; this and `entry_kinds` outlive the node
  EntryKinds entry_kinds;
};

// A passive node is a witness, or a node that only exports its rows.
struct FeatureSpec {
  // RingJobs, the HealthMonitor and the services of earlier features have been added.
  void (*add_services)(Node&, const FeatureContext&) = nullptr;
  void (*add_passive_services)(Node&, const FeatureContext&) = nullptr;  // called instead on a passive node
  std::vector<EntryKind> entry_kinds = {};
  FeatureHealth health = {};
  bool has_passive_health = false;  // a passive node looks for its findings too
  std::vector<MetricSection> metrics = {};
  BackupShare backup = {};
};

// Adds a part that is not a Service, but has `void start()` and `Task<void> stop()`.
template <class Part>
void add_part(Node& node, std::shared_ptr<Part> part) {
  const auto start = [part]() -> Task<Status> {
    part->start();
    co_return Status{};
  };
  node.services().add_steps(*part, {.start = start, .stop = [part] { return part->stop(); }});
}

// The admin API finds the part and reports it as idle.
template <class Part, class... Arguments>
Part& add_idle(Node& node, Arguments&&... arguments) {
  const auto part = std::make_shared<Part>(node, std::forward<Arguments>(arguments)...);
  node.services().add_steps(*part, {.stop = [part]() -> Task<void> { co_return; }});  // the step owns it
  return *part;
}

}  // namespace ringlet
