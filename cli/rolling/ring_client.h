// RingClient: observes a ring and sends requests to its nodes, through the one node whose admin port was named (the contact node).
//
// Always holds
//   - the topology is read by requests that release 0.1.0 answers too, so the contact node may run either release
//   - every request has a timeout
//   - credentials go to another node directly only under TLS or over loopback
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/client/admin_client.h"
#include "core/replication/rules/restart_plan.h"

namespace ringlet::cli {

struct RingSurvey {
  std::vector<NodeCondition> nodes;   // by NodeIndex
  std::vector<std::string> programs;  // the same: the version, with the commit where it is known; may be empty
  std::optional<std::set<NodeId>> voters;
};

class RingClient {
 public:
  static Result<RingClient> connect(AdminAddress contact);

  const RingRef& ring() const { return ring_; }  // as it was at connect()
  NodeIndex contact() const { return contact_; }

  Result<ReplicationByKeyspace> keyspaces() const;  // users' keyspaces that have tables
  Result<RingSurvey> survey() const;                // Errc::invalid: the ring has other members now

  // When the node started, by its CQL port; nullopt if that port cannot be used from here. Works for every release.
  std::optional<int64_t> probe_start_time(NodeIndex node) const;

  // `path` is what follows /api/v1. Errc::not_found: the request cannot be relayed to that node, or it has no such route.
  Result<std::string> ask(NodeIndex node, const char* method, const std::string& path,
                          const std::string& body = {}) const;
  // The same, but a node to which nothing can be relayed is asked on its own admin port.
  Result<std::string> ask_any_release(NodeIndex node, const char* method, const std::string& path,
                                      const std::string& body = {}) const;

 private:
  bool may_log_in_at(const std::string& host) const;

  AdminAddress address_;
  RingRef ring_;
  NodeIndex contact_{};
};

}  // namespace ringlet::cli
