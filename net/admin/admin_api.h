// The admin port: puts together what /api/v1, /metrics and the page at / answer. Each group of requests has a file of its own:
// status_requests.h, health_requests.h, file_commands.h, clock_requests.h, snapshot_requests.h, web_page.h. A new one is added in admin_api.cc.
//
// Requests and answers are JSON; an error is {"error": "..."} with a status of 4xx or 5xx.
#pragma once

#include "core/features/dataset/data_sets.h"
#include "core/features/health/health_monitor.h"
#include "net/admin/file_commands.h"
#include "net/admin/gate.h"
#include "net/admin/mqtt_listener_requests.h"
#include "net/admin/node_report.h"
#include "net/admin/relay.h"
#include "net/admin/restart_requests.h"
#include "net/admin/routes.h"
#include "net/admin/snapshot_requests.h"
#include "net/transport/certificate_keeper.h"

namespace ringlet {
class Rollups;
}

namespace ringlet::http {

class AdminApi {
 public:
  // Everything outlives it. On shard 0's executor, as is all below.
  AdminApi(Node& node, HostProbe& probe, HealthMonitor& health, Reporter::CqlCounter cql,
           CertificateKeeper& certificates, DataSets& data_sets, Rollups& rollups, MqttSwitch& mqtt,
           ProcessControl process);

  Routes& routes() { return routes_; }  // for those that only the program around the node can serve
  void accept_ticket(Gate::TicketHolder holder) { gate_.accept_ticket(std::move(holder)); }
  void know_hosts(std::vector<std::string> names) { routes_.know_hosts(std::move(names)); }
  Task<Response> handle(const Request& request, Exposure exposure) const { return routes_.handle(request, exposure); }
  bool is_streamed(const Request& head) const { return routes_.is_streamed(head); }
  bool is_for_devices(const Request& request) const { return routes_.is_for_devices(request); }
  PeerService& relay() { return relay_; }  // serves the requests that other nodes relay
  void stop() { commands_.stop(); }        // long work ends at its next step
  Task<void> join();                       // after the node has stopped

 private:
  Reporter reporter_;
  Gate gate_;
  FileCommands commands_;
  SnapshotRequests snapshots_;
  const ProcessControl process_;
  Relay relay_;
  Routes routes_;
};

}  // namespace ringlet::http
