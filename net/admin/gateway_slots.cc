// A status without "kept" was written by release 0.1.0, before the running slot has started its self-test.
#include "net/admin/gateway_slots.h"

#include "core/base/json.h"
#include "net/admin/firmware_requests.h"

namespace ringlet::http {

Result<FirmwareSlots::State> GatewaySlots::state(Disk& disk) {
  TRY(auto status, read_firmware_status(disk));
  if (!status.is_object()) return State::no_way_back;
  if (status["doing"] != "" || status["kept"] != true) return State::on_trial;
  return status["spare"] == "none" ? State::no_way_back : State::can_roll_back;
}

Status GatewaySlots::request_disabling(Disk& disk) { return write_firmware_order(disk, kDisableSpareOrder); }

}  // namespace ringlet::http
