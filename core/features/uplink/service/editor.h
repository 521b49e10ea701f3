// UplinkEditor: adds, changes and removes uplinks, one request at a time, and migrates a node's uplinks into the catalog. It is used on
// shard 0's executor.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/features/uplink/service/peers.h"

namespace ringlet {

class UplinkEditor {
 public:
  using Added = Uplinks::Added;
  UplinkEditor(UplinkNode& node, UplinkRegistry& registry, UplinkPeers& peers, PeriodicTask& background)
      : node_(node), registry_(registry), peers_(peers), background_(background) {}

  Task<Result<Added>> add(UplinkSettings settings);
  Task<Status> change(std::string name, Uplinks::Edit edit);
  Task<Status> remove(std::string name);
  Task<Status> migrate();

 private:
  using Plan = std::function<Result<std::optional<UplinkSettings>>(const std::vector<UplinkSettings>& entries)>;
  Task<Status> propose(std::string name, Plan plan);
  Task<Status> propose_to_all(std::string name, Plan plan);  // and waits for the nodes that respond

  UplinkNode& node_;
  UplinkRegistry& registry_;
  UplinkPeers& peers_;
  PeriodicTask& background_;
  Semaphore turn_{1};
};

}  // namespace ringlet
