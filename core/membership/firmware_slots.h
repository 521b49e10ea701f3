// FirmwareSlots: the two firmware slots of the gateway that a node runs on, as far as finalizing an upgrade needs them. Calls block.
#pragma once

#include "core/env/disk.h"

namespace ringlet {

class FirmwareSlots {
 public:
  enum class State : uint8_t {
    no_way_back,    // the machine is no gateway, or it has kept its running slot and the other one is disabled
    can_roll_back,  // it has kept its running slot, and the other one can still start
    on_trial,       // it has not kept its running slot, or is working on its firmware
  };
  virtual ~FirmwareSlots() = default;
  virtual Result<State> state(Disk& disk) = 0;
  virtual Status request_disabling(Disk& disk) = 0;  // of the other slot; state() reports when that is done
};

}  // namespace ringlet
