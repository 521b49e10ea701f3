#include "net/admin/network_settings.h"

#include <doctest/doctest.h>

#include "core/base/json.h"

namespace ringlet::http {
namespace {

bool makes_sense(const NetworkSettings& settings) { return check_network(settings).has_value(); }

TEST_SUITE("network settings") {
  TEST_CASE("what people write into network.txt is what the console shows of it") {
    const NetworkSettings read =
        read_network_text("# ours\r\nname = press-7\r\naddress=192.168.1.20/24 \n\nspeed = 9\n");
    CHECK_EQ(read, NetworkSettings{.name = "press-7", .address = "192.168.1.20/24"});
    CHECK_EQ(network_text(read), "name = press-7\naddress = 192.168.1.20/24\n");
    CHECK_EQ(read_network_json(network_json(read)).value(), read);
  }
  TEST_CASE("settings that would leave the gateway without a network are refused") {
    CHECK(makes_sense({}));
    CHECK(makes_sense(
        {.address = "10.1.2.3/8", .router = "10.9.9.9", .dns = "10.0.0.1 9.9.9.9", .time = "[fe80::1]:123,b"}));
    CHECK_FALSE(makes_sense({.address = "192.168.1.20"}));
    CHECK_FALSE(makes_sense({.address = "192.168.1.20/33"}));
    CHECK_FALSE(makes_sense({.address = "127.0.0.1/8"}));
    CHECK_FALSE(makes_sense({.address = "192.168.1.20/24", .router = "192.168.2.1"}));
    CHECK_FALSE(makes_sense({.name = "-a"}));
  }
  TEST_CASE("port and uplink are different interfaces in different subnets") {
    CHECK(makes_sense({.uplink = "ethernet2", .uplink_address = "10.1.0.2/24", .uplink_router = "10.1.0.1"}));
    CHECK(makes_sense({.uplink = "ethernet1", .wifi_name = "hall"}));
    CHECK_FALSE(makes_sense({.uplink = "ethernet1"}));
    CHECK_FALSE(makes_sense({.uplink = "eth1"}));
    CHECK_FALSE(makes_sense({.uplink = "wifi"}));
    CHECK_FALSE(makes_sense({.uplink_address = "10.1.0.2/24"}));
    CHECK_FALSE(makes_sense({.address = "10.0.0.2/8", .uplink = "modem", .uplink_address = "10.1.0.2/24"}));
  }
  TEST_CASE("the Wi-Fi password is never shown, and stays until the network's name changes") {
    const NetworkSettings stored = read_network_text("wifi_name = Hall 7\nWiFi-Password = a \"#secret=\n");
    CHECK_EQ(stored.wifi_password, "a \"#secret=");
    CHECK_FALSE(network_json(stored).dump().contains("secret"));
    CHECK_EQ(with_wifi_password(read_network_json(network_json(stored)).value(), stored).value(), stored);
    CHECK_FALSE(with_wifi_password({.wifi_name = "Hall 8"}, stored));
    CHECK_FALSE(makes_sense({.wifi_name = "Hall 7", .wifi_password = "short"}));
    CHECK_FALSE(makes_sense({.wifi_name = "a\nport = modem"}));
  }
  TEST_CASE("a typed file may quote its values and have the country in lower case") {
    const NetworkSettings meant{.wifi_name = "Hall 7", .wifi_password = "it's \"secret\"", .wifi_country = "DE"};
    for (const std::string name : {"Hall 7", "\"Hall 7\"", "'Hall 7'", "\u201cHall 7\u201d"})
      CHECK_EQ(read_typed_network_text("wifi_name=" + name + "\nwifi_password=it's \"secret\"\nwifi_country=de"),
               meant);
    // Quotes that belong to a value are written twice, and the stored text keeps them.
    const NetworkSettings quoted = read_typed_network_text("wifi_name = \"\"Hall 7\"\"");
    CHECK_EQ(quoted.wifi_name, "\"Hall 7\"");
    CHECK_EQ(read_network_text(network_text(quoted)), quoted);
    CHECK_EQ(read_network_json(network_request_json({.wifi_country = "de"})).value().wifi_country, "DE");
  }
  TEST_CASE("nothing that a shell would take for a command gets through") {
    for (const char* hostile : {"a;reboot", "$(reboot)", "a b", "a\nb", "`x`", "*"}) {
      CHECK_FALSE(makes_sense({.name = hostile}));
      CHECK_FALSE(makes_sense({.address = hostile}));
      CHECK_FALSE(makes_sense({.router = hostile}));
      CHECK_FALSE(makes_sense({.dns = hostile}));
      CHECK_FALSE(makes_sense({.time = hostile}));
    }
    CHECK_FALSE(makes_sense({.router = std::string("10.0.0.1\0$(reboot)", 18)}));
    CHECK_FALSE(read_network_json({{"name", 7}}));
    CHECK_FALSE(read_network_json({{"names", "a"}}));
  }
}

}  // namespace
}  // namespace ringlet::http
