// SlotState: which of a gateway's two firmware slots U-Boot starts, and how many starts that slot has left to show that it works.
//
// The bytes are an environment of U-Boot: a CRC, then "name=value" strings, 4 KiB in all. Two copies lie on the disk, written one after
// the other, so that a cut leaves one that is whole. firmware/image/boot.cmd reads and writes them, too.
#pragma once

#include <cstdint>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet::cli {

enum class Spare : uint8_t {  // what the other slot is good for
  none,                       // nothing whole is in it
  whole,                      // it can take over
  failed,                     // it had its tries, and this slot took over; without a better one it gets its turn again
};

struct SlotState {
  char slot = 'a';         // or 'b'
  uint8_t tries_left = 0;  // each start takes one; at 0 the other slot's turn comes, if there is anything in it
  Spare spare = Spare::none;

  bool operator==(const SlotState&) const = default;
};

inline constexpr uint8_t kTriesOfNewSlot = 3;   // an update that fails so often is taken back
inline constexpr uint8_t kTriesOfGoodSlot = 9;  // switches that flicker do not undo a system that has worked
inline constexpr size_t kSlotStateBytes = 4096;
inline constexpr uint64_t kSlotStateOffsets[] = {0x7000 * 512, 0x7008 * 512};  // on the disk

Bytes encode(const SlotState& state);
Result<SlotState> decode_slot_state(BytesView block);  // Errc::corrupt: this copy's write was cut

constexpr char other_slot(char slot) { return slot == 'a' ? 'b' : 'a'; }

}  // namespace ringlet::cli
