#include "cli/gateway/slot_state.h"

#include <doctest/doctest.h>

namespace ringlet::cli {
namespace {

TEST_SUITE("the firmware's slots") {
  TEST_CASE("their state survives its bytes, which are U-Boot's") {
    const SlotState state{'b', 3, Spare::whole};
    const Bytes block = encode(state);
    CHECK_EQ(block.size(), kSlotStateBytes);
    CHECK_EQ(block.substr(4, 24), Bytes("slot=b\0tries=3\0spare=yes", 24));
    CHECK_EQ(to_hex(block.substr(0, 4)), "10563675");  // mkenvimage -p 0 -s 0x1000 writes the same
    CHECK_EQ(decode_slot_state(block), state);
    CHECK_EQ(decode_slot_state(encode({'a', 9, Spare::failed})), SlotState{'a', 9, Spare::failed});
  }
  TEST_CASE("a copy whose write was cut is told from a whole one") {
    Bytes block = encode({'a', 9, Spare::none});
    block.replace(2048, 2048, Bytes(2048, '\xFF'));
    CHECK_EQ(decode_slot_state(block).error().code, Errc::corrupt);
    CHECK_FALSE(decode_slot_state(Bytes(kSlotStateBytes, '\0')));
    CHECK_FALSE(decode_slot_state(""));
  }
}

}  // namespace
}  // namespace ringlet::cli
