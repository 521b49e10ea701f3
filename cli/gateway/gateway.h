// Gateway: the firmware of the machine that this program runs on. Its two slots, which one is next, and the data partition.
//
// firmware/image makes the names below /dev and /etc that this knows. Everything here needs root. A power cut at any moment leaves one slot
// that starts: a slot that is being written is nobody's spare until all of it was read back.
#pragma once

#include <functional>
#include <string>

#include "cli/gateway/slot_state.h"
#include "core/features/fleet/updates/update_file.h"

namespace ringlet::cli {

struct Firmware {
  char running_slot = 'a';
  std::string board, version;
  uint64_t built_s = 0;
  SlotState state;
};

Result<Firmware> read_firmware();  // Errc::not_found: this machine was not started from such an image

// Writes the update to the slot that does not run, reads it back, and makes it next. Bytes done are told as they are.
Status install(const Firmware& firmware, const std::string& path,
               const std::function<void(uint64_t, uint64_t)>& progress);
Status roll_back(const Firmware& firmware);  // Errc::invalid: the other slot holds nothing whole
Status reset();                              // at the next start all data is erased (image/root/etc/start)
Status keep(const Firmware& firmware);       // what runs is good
bool is_kept(const Firmware& firmware);      // since this start, and no other slot is next
Status disable_spare(
    const Firmware& firmware);  // the other slot never starts again. Errc::invalid: the running one is not kept

// All of the data partition but its first 4 KiB, where the start keeps its mark; not while it is mounted. It goes on behind a block that
// cannot be written, and tells of the first such.
Status erase_data();
Status grow_data(const std::string& mount_point);  // the file system there becomes as large as its partition

}  // namespace ringlet::cli
