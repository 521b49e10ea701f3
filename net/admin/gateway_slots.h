// GatewaySlots: a gateway's firmware slots as its node sees them, through the status and order files of firmware_requests.h.
//
// The node cannot write the slots itself. `ringlet gateway obey` runs as root, and checks again that the running slot is kept.
#pragma once

#include "core/membership/firmware_slots.h"

namespace ringlet::http {

inline constexpr const char* kDisableSpareOrder = "disable-spare";  // no route accepts it

class GatewaySlots final : public FirmwareSlots {
 public:
  Result<State> state(Disk& disk) override;
  Status request_disabling(Disk& disk) override;
};

}  // namespace ringlet::http
