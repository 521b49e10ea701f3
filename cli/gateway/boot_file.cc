// Each file is judged by the code that will read it later.
#include "cli/gateway/boot_file.h"

#include <sys/stat.h>
#include <unistd.h>

#include "cli/client/setup_files.h"
#include "cli/client/text_input.h"
#include "cli/commands/password_file.h"
#include "cli/gateway/device.h"
#include "cli/gateway/hub_order.h"
#include "cli/gateway/network_trial.h"
#include "cli/gateway/recovery_order.h"
#include "cli/gateway/stored_settings.h"
#include "cli/serve/data_directory.h"
#include "cli/serve/member_settings.h"
#include "cli/serve/serve_settings.h"
#include "core/membership/ring_secret.h"
#include "core/os/os_host_probe.h"
#include "net/admin/network_settings.h"
#include "net/transport/certificate.h"
#include "net/transport/tls_context.h"

namespace ringlet::cli {
namespace {

constexpr size_t kTextBytesMax = 64 << 10;
constexpr const char* kGatewayRingSecret = "/data/ring-secret.txt";

// The node would refuse these roles at every start, and say why only on the serial console.
Status check_role(const ServeConfig& config) {
  const bool is_new = !holds_node(config.data);
  if (config.export_only && is_new) return fail(Errc::invalid, "export-only is set, but this gateway has no data");
  if (!config.witness) return {};
  if (is_new && config.join.empty() && config.members.empty())
    return fail(Errc::invalid, "a witness needs members, or join and token: `ringlet invite` prints a token");
  if (access((config.data + "/certs/ca.key").c_str(), F_OK) == 0)  // a witness never has that key
    return fail(Errc::invalid, "this gateway is a data node. To erase it and make it a witness, add reset.txt");
  return {};
}

// Adds the name and the address that image/root/etc/node will pass, which the later checks need too.
Status check_gateway_is_listed(ServeConfig& config) {
  if (const http::NetworkSettings network = network_in_use(); config.advertise.empty()) {
    config.advertise = network.address.substr(0, network.address.find('/'));
    if (config.advertise_name.empty()) config.advertise_name = network.name + ".local";
  }
  if (check_is_listed(config)) return {};
  return fail(Errc::invalid,
              "members does not list this gateway: set its name in network.txt, and list it as NAME.local");
}

Status add_ring_secret(ServeConfig& config, std::string& text) {
  if (!config.ring_secret_file.empty())
    return fail(Errc::invalid, "a gateway has no ring-secret-file: put the secret in ring-secret.txt");
  if (config.members.empty()) return {};
  if (chmod(kGatewayRingSecret, 0640) != 0)  // store_setting() leaves a mode that the node rejects
    return fail(Errc::invalid, "members needs the ring's secret: add ring-secret.txt");
  config.ring_secret_file = kGatewayRingSecret;
  text.insert(0, "ring-secret-file = \"" + config.ring_secret_file + "\"\n");
  return check_gateway_is_listed(config);
}

// Returns the text to store.
Result<std::string> checked_settings(std::string text, const std::string& name) {
  ServeConfig config{.data = "/data/ringlet", .memory = "64M"};
  TRY_STATUS(read_settings(text, name, config));
  // An address may change, and the self-test asks on loopback.
  for (const std::string& address : {config.listen, http_address(config)})
    if (address != "0.0.0.0" && address != "::" && address != "127.0.0.1")
      return fail(Errc::invalid, "a gateway must listen on 0.0.0.0, :: or 127.0.0.1, not on " + address +
                                     ": set its address in network.txt");
  for (const std::string& file : {config.tls_cert, config.tls_key, config.tls_client_ca}) {
    if (file.starts_with("/boot/"))
      return fail(Errc::invalid, "the database cannot read files on the boot partition: " + file);
    if (!file.empty()) TRY_STATUS(read_settings_text(file));
  }
  if (!config.proxy_password_file.empty())
    return fail(Errc::invalid, "a gateway has no proxy-password-file: write proxy = \"USER:PASSWORD@HOST:PORT\"");
  TRY_STATUS(add_ring_secret(config, text));
  TRY_STATUS(check(config, OsHostProbe().read_now().memory_total_bytes));
  TRY(const NodeOptions options, node_options(config));
  TRY_STATUS(check_role(config));
  return text;
}

Status check_own_certificate(const std::string& text) {
  const auto context = TlsContext::make(TlsContext::Server{{text, text}, {}, TlsContext::PeerCertificate::ignored});
  if (context) return {};
  return fail(
      Errc::invalid,
      context.error().detail + ": the file needs the gateway's certificate, its chain and its unencrypted key, in PEM");
}

// A bad file is stored too, so that the node reports it. What an earlier one has set up still holds.
Status take_setup_file(const std::string& path, const std::string& name) {
  TRY(const std::string text, read_setup_text(path));
  TRY_STATUS(store_setting(name, text));
  TRY_STATUS(http::read_setup_template(text));
  return {};
}

}  // namespace

Result<std::string> read_settings_text(const std::string& path) {
  TRY(const auto input, TextInput::open(path, Encoding::utf8));
  for (std::string text; text.size() <= kTextBytesMax;) {
    TRY(const Bytes piece, input->read());
    std::erase(text += piece, '\r');
    if (piece.empty()) return text;
  }
  return fail(Errc::invalid, "the file is too large");
}

Status check_network_text(std::string_view text) {
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    const size_t first = line.find_first_not_of(" \t"), last = line.find_last_not_of(" \t");
    if (first == std::string_view::npos || line[first] == '#' || line.find('=') == last) continue;
    if (http::read_network_text(line) == http::NetworkSettings{})
      return fail(Errc::invalid, "the line '" + std::string(line.substr(0, line.find_first_of(" \t=:", first))) +
                                     " ...' is not NAME = VALUE with a setting that the gateway's README.txt lists");
  }
  return http::check_network(http::read_typed_network_text(text));
}

Status take_boot_file(const std::string& path, const std::string& name) {
  if (name == "setup.toml") return take_setup_file(path, name);
  TRY(std::string text, read_settings_text(path));
  if (name == "recover-ring.txt") {
    TRY(const std::string flags, recovery_flags(text));
    return replace_file("/run/recover-ring", flags);  // in memory, so that no later boot repeats it
  }
  if (name == "network.txt") {
    TRY_STATUS(check_network_text(text));
    TRY(const auto settings, http::with_wifi_password(http::read_typed_network_text(text), network_in_use()));
    text = http::network_text(settings);
  } else if (name == "ringlet.toml") {
    TRY(text, checked_settings(text, name));
  } else if (name == "ring-secret.txt") {
    TRY(text, password_in(text, name));
    TRY_STATUS(check_ring_secret(text));
  } else if (name == kHubOrderFile) {
    TRY_STATUS(read_hub_order(text));
  } else if (name == "admin-password.txt") {
    TRY(text, password_in(text, name));
  } else if (name == "certificate.pem" && !text.empty()) {
    TRY_STATUS(check_own_certificate(text));
  } else if (const auto read = read_certificate(text); !text.empty() && !read) {
    return fail(Errc::invalid,
                text.contains("BEGIN CERTIFICATE") ? read.error().detail : "the file contains no PEM certificate");
  }
  if (name != "admin-password.txt" && name != kHubOrderFile) return store_setting(name, text);
  TRY_STATUS(replace_file("/data/" + name, text));
  sync();
  return {};
}

}  // namespace ringlet::cli
