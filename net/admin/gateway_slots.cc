// A status without "kept" was written by release 0.1.0, before the running slot has started its self-test.
#include "net/admin/gateway_slots.h"

#include "core/features/fleet/updates/firmware_files.h"

namespace ringlet::http {

Result<FirmwareSlots::State> GatewaySlots::state(Disk& disk) {
  TRY(const RunningFirmware firmware, read_running_firmware(disk));
  if (!firmware.doing.empty() || !firmware.is_kept) return State::on_trial;
  return firmware.has_spare ? State::can_roll_back : State::no_way_back;
}

Status GatewaySlots::request_disabling(Disk& disk) { return write_firmware_order(disk, kDisableSpareOrder); }

}  // namespace ringlet::http
