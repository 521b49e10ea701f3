#include "cli/gateway/recovery_order.h"

#include <doctest/doctest.h>

namespace ringlet::cli {
namespace {

TEST_SUITE("gateway recovery order") {
  TEST_CASE("a ring is recovered only if the file confirms it") {
    CHECK_EQ(recovery_flags("").value_or("rejected"), "");
    CHECK_EQ(recovery_flags("# confirm = yes\nconfirm = no").value_or("rejected"), "");
    CHECK_EQ(
        recovery_flags("survivors = 10.0.0.7, [::1]:7000\r\n\r\naccept_data_loss=yes\r\n Confirm = YES ").value_or(""),
        " --survivors 10.0.0.7,[::1]:7000 --accept-data-loss --yes");
  }
  TEST_CASE("a file with an unclear line is rejected") {
    for (const char* text : {"yes", "confirm", "confirm = maybe", "confirm = yes\nconfirm = no",
                             "survivors =", "survivors = --yes", "survivors = 10.0.0.7 10.0.0.8", "survivors = a;b"})
      CHECK_FALSE(recovery_flags(text).has_value());
  }
}

}  // namespace
}  // namespace ringlet::cli
