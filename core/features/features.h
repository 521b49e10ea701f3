// The list of features, for `ringlet serve` and the simulator.
#pragma once

#include "core/catalog/entry_kind.h"
#include "core/env/host_probe.h"
#include "core/features/health/health_monitor.h"
#include "core/features/stores/object_store.h"
#include "core/features/uplink/target.h"
#include "core/node/node.h"
#include "core/node/node_options.h"

namespace ringlet {
namespace alerts {
class Sender;
}

// The kinds of catalog entry that backups take or that hold secrets, in the order in which they are restored.
EntryKinds entry_kinds();

// Node::start() with the features that take part in the start (core/node/early_feature.h).
Task<Result<std::unique_ptr<Node>>> start_node(Env& env, NodeOptions options);

// What the services need from the machine.
struct ServiceOptions {
  HostProbe& probe;  // outlives the node
  bool telemetry = false;
  HealthMonitor::CertificateTeller certificate = {};  // empty: the node has no certificate
  OpenStore open_store = {};                          // for data sets and remote backups
  UplinkDialer dial_uplink = {};                      // empty: uplinks keep their backlog and send nothing
  Executor* transfers = nullptr;  // blocks while a backup is uploaded or downloaded; null: Env::asked
  std::shared_ptr<alerts::Sender> alert_sender = {};
  std::string update_key = {};  // the public key (PEM) that signs the firmware; empty: this is no gateway
};

// Adds the services without starting them, so that the caller can first connect them to its routes. Then call node.services().start().
void add_services(Node& node, ServiceOptions options);

}  // namespace ringlet
