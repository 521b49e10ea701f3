// One table names the settings, for text and JSON alike.
#include "net/admin/network_settings.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "core/base/ascii.h"
#include "core/base/blanks.h"
#include "core/base/json.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

struct NetworkField {
  std::string_view name;
  std::string NetworkSettings::* value;
};
constexpr NetworkField kFields[] = {{"name", &NetworkSettings::name},
                                    {"address", &NetworkSettings::address},
                                    {"router", &NetworkSettings::router},
                                    {"dns", &NetworkSettings::dns},
                                    {"time", &NetworkSettings::time},
                                    {"port", &NetworkSettings::port},
                                    {"uplink", &NetworkSettings::uplink},
                                    {"uplink_address", &NetworkSettings::uplink_address},
                                    {"uplink_router", &NetworkSettings::uplink_router},
                                    {"wifi_name", &NetworkSettings::wifi_name},
                                    {"wifi_password", &NetworkSettings::wifi_password},
                                    {"wifi_country", &NetworkSettings::wifi_country}};
constexpr size_t kLabelBytesMax = 63, kValueBytesMax = 255;

// Word processors replace straight quotes by typographic ones.
std::string_view unquoted(std::string_view text) {
  constexpr std::pair<std::string_view, std::string_view> kQuotes[] = {
      {"\"", "\""}, {"'", "'"}, {"\u201c", "\u201d"}, {"\u201e", "\u201c"}, {"\u2018", "\u2019"}};
  for (const auto& [open, close] : kQuotes)
    if (text.size() >= open.size() + close.size() && text.starts_with(open) && text.ends_with(close))
      return text.substr(open.size(), text.size() - open.size() - close.size());
  return text;
}

// One that a machine can have: not of this one alone, nor of many.
std::optional<uint32_t> host_address(std::string_view text) {
  in_addr parsed{};
  // inet_pton() reads no further than a NUL.
  if (text.contains('\0') || inet_pton(AF_INET, std::string(text).c_str(), &parsed) != 1) return std::nullopt;
  const uint32_t address = ntohl(parsed.s_addr), first = address >> 24;
  if (first == 0 || first == 127 || first >= 224) return std::nullopt;
  return address;
}

struct Subnet {
  uint32_t address = 0, mask = 0;
};
std::optional<Subnet> read_subnet(std::string_view text) {
  const size_t slash = std::min(text.find('/'), text.size());
  const std::string_view length = text.substr(std::min(slash + 1, text.size()));
  unsigned bits = 0;
  const auto [end, error] = std::from_chars(length.data(), length.data() + length.size(), bits);
  const auto address = host_address(text.substr(0, slash));
  if (!address || error != std::errc() || end != length.data() + length.size() || bits < 1 || bits > 30)
    return std::nullopt;
  return Subnet{*address, ~uint32_t{0} << (32 - bits)};
}

bool is_letter_or_digit(char c) { return (c >= '0' && c <= '9') || (to_lower(c) >= 'a' && to_lower(c) <= 'z'); }

bool is_label(std::string_view name) {
  return name.size() <= kLabelBytesMax && !name.starts_with('-') && !name.ends_with('-') &&
         std::ranges::all_of(name, [](char c) { return is_letter_or_digit(c) || c == '-'; });
}

bool are_addresses(std::string_view text) {
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find(' ', at), text.size());
    if (end > at && !host_address(text.substr(at, end - at))) return false;
    at = end + 1;
  }
  return true;
}

std::unexpected<Error> refuse(const std::string& what, const std::string& value, const char* like) {
  return fail(Errc::invalid, what + " '" + value + "' is invalid: expected a value such as " + like);
}

Status check_route(const std::string& whose, const std::string& address, const std::string& router_text) {
  const auto subnet = read_subnet(address);
  if (!address.empty() && !subnet) return refuse(whose + " address", address, "192.168.1.20/24");
  if (router_text.empty()) return {};
  const auto router = host_address(router_text);
  const Subnet within = subnet.value_or(Subnet{});  // without an address of its own any will do
  if (!router || ((*router ^ within.address) & within.mask) != 0)
    return refuse(whose + " router", router_text, "192.168.1.1, in the same subnet as the address");
  return {};
}

Status check_interfaces(const NetworkSettings& s) {
  for (const std::string& name : {s.port, s.uplink}) {
    const bool is_wired = name.size() == 9 && name.starts_with("ethernet") && name[8] >= '1' && name[8] <= '9';
    if (!name.empty() && !is_wired && name != "wifi" && name != "modem")
      return refuse("the interface", name, "ethernet1, ethernet2, wifi or modem");
    if (name == "wifi" && s.wifi_name.empty()) return fail(Errc::invalid, "the interface wifi needs a wifi_name");
  }
  const bool wifi_is_free = !s.wifi_name.empty() && s.uplink != "wifi";
  const std::string port = !s.port.empty() ? s.port : wifi_is_free ? "wifi" : "ethernet1";
  if (port == s.uplink)
    return fail(Errc::invalid, "port and uplink are both " + port + ": set one to another interface");
  if (wifi_is_free && port != "wifi") return fail(Errc::invalid, "wifi_name is set, so port or uplink must be wifi");
  if (s.uplink.empty() && !(s.uplink_address + s.uplink_router).empty())
    return fail(Errc::invalid, "uplink_address and uplink_router need an interface, such as uplink = ethernet2");
  const auto local = read_subnet(s.address), remote = read_subnet(s.uplink_address);
  if (local && remote && ((local->address ^ remote->address) & local->mask & remote->mask) == 0)
    return fail(Errc::invalid, "address and uplink_address must be in different subnets");
  return {};
}

// No message repeats the password.
Status check_wifi(const NetworkSettings& s) {
  const auto is_text = [](const std::string& text, size_t least, size_t most) {
    return text.empty() || (text.size() >= least && text.size() <= most && std::ranges::none_of(text, [](char c) {
                              return static_cast<uint8_t>(c) < ' ' || c == 127;
                            }));
  };
  if (!is_text(s.wifi_name, 1, 32)) return fail(Errc::invalid, "wifi_name must be one line of at most 32 bytes");
  if (!is_text(s.wifi_password, 8, 63)) return fail(Errc::invalid, "wifi_password must be one line of 8 to 63 bytes");
  if (s.wifi_name.empty() && !s.wifi_password.empty()) return fail(Errc::invalid, "wifi_password needs a wifi_name");
  if (!is_text(s.wifi_country, 2, 2) ||
      !std::ranges::all_of(s.wifi_country, [](char c) { return c >= 'A' && c <= 'Z'; }))
    return refuse("the Wi-Fi country", s.wifi_country, "DE or US");
  return {};
}

}  // namespace

Status check_network(const NetworkSettings& s) {
  if (!is_label(s.name)) return refuse("the name", s.name, "press-7");
  TRY_STATUS(check_route("the", s.address, s.router));
  TRY_STATUS(check_route("the uplink's", s.uplink_address, s.uplink_router));
  TRY_STATUS(check_interfaces(s));
  TRY_STATUS(check_wifi(s));
  if (s.dns.size() > kValueBytesMax || !are_addresses(s.dns))
    return refuse("the DNS server", s.dns, "192.168.1.1, or several separated by spaces");
  const auto of_host = [](char c) { return is_letter_or_digit(c) || std::string_view(".:-[],").contains(c); };
  if (s.time.size() > kValueBytesMax || !std::ranges::all_of(s.time, of_host))
    return refuse("the time server", s.time, "time.example.com, or several separated by commas");
  return {};
}

Result<NetworkSettings> with_wifi_password(NetworkSettings settings, const NetworkSettings& stored) {
  if (settings.wifi_name.empty() || !settings.wifi_password.empty()) return settings;
  if (settings.wifi_name != stored.wifi_name)
    return fail(Errc::invalid, "wifi_password is missing: a gateway joins only networks with WPA2 or WPA3");
  settings.wifi_password = stored.wifi_password;
  return settings;
}

std::string network_text(const NetworkSettings& settings) {
  std::string text;
  for (const NetworkField& field : kFields)
    if (const std::string& value = settings.*field.value; !value.empty())
      text += std::string(field.name) + " = " + value + "\n";
  return text;
}

NetworkSettings read_network_text(std::string_view text) {
  NetworkSettings settings;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const size_t equals = line.find('=');
    if (equals == std::string_view::npos) continue;
    std::string name(without_blanks(line.substr(0, equals), " \t\r"));
    for (char& c : name) c = c == '-' ? '_' : to_lower(c);
    const auto field = std::ranges::find(kFields, std::string_view(name), &NetworkField::name);
    if (field != std::end(kFields)) settings.*field->value = without_blanks(line.substr(equals + 1), " \t\r");
  }
  return settings;
}

NetworkSettings read_typed_network_text(std::string_view text) {
  NetworkSettings settings = read_network_text(text);
  for (const NetworkField& field : kFields)
    settings.*field.value = std::string(without_blanks(unquoted(settings.*field.value), " \t\r"));
  settings.wifi_country = upper_case(settings.wifi_country);
  return settings;
}

Json network_json(const NetworkSettings& settings) {
  Json json = Json::object();
  for (const NetworkField& field : kFields) json[std::string(field.name)] = settings.*field.value;
  json["wifi_password"] = "";
  return json;
}

Json network_request_json(const NetworkSettings& settings) {
  Json json = Json::object();
  for (const NetworkField& field : kFields)
    if (const std::string& value = settings.*field.value; !value.empty()) json[std::string(field.name)] = value;
  return json;
}

Result<NetworkSettings> read_network_json(const Json& json) {
  NetworkSettings settings;
  if (!json.is_object()) return fail(Errc::invalid, "\"network\" must be an object with the network settings");
  for (const auto& [name, value] : json.items()) {
    const auto field = std::ranges::find(kFields, std::string_view(name), &NetworkField::name);
    if (field == std::end(kFields) || !value.is_string())
      return fail(Errc::invalid, "the network setting '" + name + "' is unknown or is not a string");
    settings.*field->value = without_blanks(value.get_ref<const std::string&>(), " \t\r");
  }
  settings.wifi_country = upper_case(settings.wifi_country);
  TRY_STATUS(check_network(settings));
  return settings;
}

}  // namespace ringlet::http
