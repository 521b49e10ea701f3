// Which clients may connect without TLS.
#include "net/transport/subnet.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

bool admits_device(std::string_view subnet, std::string_view peer) {
  const PlainAccess access = plain_access(peer, parse_subnet(subnet).value());
  CHECK(access != PlainAccess::full);
  return access == PlainAccess::device_tokens;
}

TEST_SUITE("subnet") {
  TEST_CASE("the device subnet ends exactly at its first and last address") {
    CHECK_FALSE(admits_device("192.0.2.64/27", "192.0.2.63:1"));
    CHECK(admits_device("192.0.2.64/27", "192.0.2.64:1"));
    CHECK(admits_device("192.0.2.64/27", "192.0.2.95:1"));
    CHECK_FALSE(admits_device("192.0.2.64/27", "192.0.2.96:1"));
    CHECK(admits_device("192.0.2.7/32", "192.0.2.7:1"));
    CHECK_FALSE(admits_device("192.0.2.7/32", "192.0.2.70:1"));
    CHECK(admits_device("fd00:7::/63", "[fd00:7:0:1::9]:1"));
    CHECK_FALSE(admits_device("fd00:7::/63", "[fd00:7:0:2::]:1"));
    CHECK(admits_device("fe80::/64", "[fe80::9%eth0]:1"));
  }
  TEST_CASE("an IPv4 client is one on an IPv6 socket too, and the families never mix") {
    CHECK(admits_device("192.0.2.0/24", "[::ffff:192.0.2.9]:1"));
    CHECK_FALSE(admits_device("192.0.2.0/24", "[c000:200::]:1"));
    CHECK_FALSE(admits_device("::/8", "[::ffff:192.0.2.9]:1"));
    CHECK_FALSE(admits_device("192.0.2.0/24", ""));
  }
  TEST_CASE("without a subnet only loopback may omit TLS") {
    CHECK(plain_access("192.0.2.9:1", std::nullopt) == PlainAccess::none);
    for (const char* peer : {"127.0.0.2:1", "[::1]:1", "[::ffff:127.0.0.1]:1"})
      CHECK(plain_access(peer, std::nullopt) == PlainAccess::full);
  }
  TEST_CASE("a mistyped or unlimited subnet is rejected") {
    for (const std::string_view text :
         {"", "/", "192.0.2.0", "192.0.2.0/", "192.0.2.0/2", "192.0.2.9/24", "192.0.2.0/33", "192.0.2.0/-1",
          "192.0.2/24", "lan/24", "0.0.0.0/0", "::/0", "fd00::/129", "10.0.0.0/8,192.0.2.0/24"})
      CHECK_MESSAGE(!parse_subnet(text), text);
  }
}

}  // namespace
}  // namespace ringlet
