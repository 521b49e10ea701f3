// NetworkSettings: how a gateway is reached, as network.txt on its boot partition says it (firmware/image/boot/README.txt). Pure.
//
// As text, a line "name = press-7" for each that is said; as JSON, a member. What is not said comes from the network (DHCP). Shell scripts that run
// as root read them: only what check_network() has let through may get there.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace ringlet::http {

struct NetworkSettings {
  std::string name;     // of the host: a label of letters, digits and hyphens
  std::string address;  // 192.168.1.20/24
  std::string router;
  std::string dns;   // addresses, with blanks between them
  std::string time;  // hosts or HOST:PORT, with commas between them
  // Interfaces: ethernet1 to ethernet9, wifi or modem. The node advertises its address on `port`; `uplink` has the default route.
  std::string port, uplink;
  std::string uplink_address, uplink_router;
  std::string wifi_name, wifi_password, wifi_country;  // name and password are any text: scripts must quote them

  bool operator==(const NetworkSettings&) const = default;
};

Status check_network(const NetworkSettings& settings);  // Errc::invalid says which of them makes no sense

// Clients never see the Wi-Fi password, so they may omit it while the network's name stays. Errc::invalid: it is needed.
Result<NetworkSettings> with_wifi_password(NetworkSettings settings, const NetworkSettings& stored);

std::string network_text(const NetworkSettings& settings);
NetworkSettings read_network_text(std::string_view text);  // passes over lines that it does not know

// For a file that a person wrote: one pair of quotes around a value is not part of it, and the country may be in lower case.
NetworkSettings read_typed_network_text(std::string_view text);
nlohmann::ordered_json network_json(const NetworkSettings& settings);  // for display: without the password
// Only what is set, so that an older gateway accepts the settings that it knows.
nlohmann::ordered_json network_request_json(const NetworkSettings& settings);
Result<NetworkSettings> read_network_json(const nlohmann::ordered_json& json);  // checked

}  // namespace ringlet::http
