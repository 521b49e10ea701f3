// TargetCheck: compares an uplink's tables with its target's for an operator, on a connection of its own. It is used on shard 0's executor.
#pragma once

#include <vector>

#include "core/features/uplink/service/running_uplink.h"
#include "core/features/uplink/uplinks.h"

namespace ringlet {

class TargetCheck {
 public:
  using TableCheck = Uplinks::TableCheck;
  explicit TargetCheck(UplinkNode& node) : node_(node) {}

  Task<Result<std::vector<TableCheck>>> check(RunningUplinkRef uplink, bool creates);
  void stop();

 private:
  Task<Status> check_table(UplinkTarget& target, const UplinkSettings& settings, TableCheck& check, bool creates);

  UplinkNode& node_;
  std::vector<UplinkTarget*> checking_;
};

}  // namespace ringlet
