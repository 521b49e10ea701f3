// The files through which a gateway's node reads the state of its firmware and asks for changes. All functions block.
//
// The node cannot write a slot or reboot. cli/gateway/orders.h runs as root, carries out the orders, and trusts an update only for its
// signature. The image mounts a tmpfs on firmware/, so all of this works on a full card.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "core/env/disk.h"

namespace ringlet {

inline constexpr const char *kFirmwareStatus = "firmware/status", *kFirmwareUpdate = "firmware/update",
                            *kFirmwareOrder = "firmware/order";

Status expect_gateway(Disk& disk);                                     // Errc::not_found on any other machine
Result<std::string> read_firmware_file(Disk& disk, const char* path);  // its first 4 KiB
// An object, or null on a machine that is no gateway. Errc::busy while the gateway starts.
Result<nlohmann::ordered_json> read_firmware_status(Disk& disk);
Status write_update_piece(Disk& disk, uint64_t at, BytesView piece);  // in order; a piece may be repeated
Status write_firmware_order(Disk& disk, const std::string& order);

}  // namespace ringlet
