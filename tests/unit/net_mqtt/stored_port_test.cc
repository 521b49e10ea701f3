// The stored form of the MQTT port.
#include "net/mqtt/stored_port.h"

#include <doctest/doctest.h>

namespace ringlet::mqtt {
namespace {

TEST_SUITE("stored port") {
  TEST_CASE("the bytes of the stored MQTT port are frozen") {
    CHECK_EQ(to_hex(encode_stored_port(1883)), "01875b");
    CHECK_EQ(decode_stored_port("\x01\x87\x5b").value(), 1883);
    for (const char* bytes : {"", "\x01\x87", "\x02\x87\x5b", "\x01\xc1\x01\x01"})
      CHECK_FALSE(decode_stored_port(bytes));
  }
}

}  // namespace
}  // namespace ringlet::mqtt
