// The files through which a gateway's node reads the state of its firmware and asks for changes. All functions block.
//
// The node cannot write a slot or reboot. cli/gateway/orders.h runs as root, carries out the orders, and trusts an update only for its
// signature. The image mounts a tmpfs on firmware/, so all of this works on a full card.
#pragma once

#include "core/env/disk.h"

namespace ringlet {

inline constexpr const char *kFirmwareStatus = "firmware/status", *kFirmwareUpdate = "firmware/update",
                            *kFirmwareOrder = "firmware/order";

// The parts of firmware/status that the node acts on.
struct RunningFirmware {
  std::string board;  // empty: the machine is no gateway
  uint64_t built_s = 0;
  bool is_kept = true, has_spare = false, has_fallen_back = false;
  std::string doing, trouble;
};

Result<RunningFirmware> read_running_firmware(Disk& disk);             // Errc::busy while the gateway starts
Status expect_gateway(Disk& disk);                                     // Errc::not_found on any other machine
Result<std::string> read_firmware_file(Disk& disk, const char* path);  // its first 4 KiB
Status write_update_piece(Disk& disk, uint64_t at, BytesView piece);   // in order; a piece may be repeated
Status write_firmware_order(Disk& disk, const std::string& order);

}  // namespace ringlet
