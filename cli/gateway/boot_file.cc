// Each file is judged by the code that will read it later.
#include "cli/gateway/boot_file.h"

#include <unistd.h>

#include "cli/client/text_input.h"
#include "cli/commands/password_file.h"
#include "cli/gateway/device.h"
#include "cli/gateway/hub_order.h"
#include "cli/gateway/network_trial.h"
#include "cli/gateway/recovery_order.h"
#include "cli/gateway/stored_settings.h"
#include "cli/serve/data_directory.h"
#include "cli/serve/serve_settings.h"
#include "core/os/os_host_probe.h"
#include "net/admin/network_settings.h"
#include "net/transport/certificate.h"
#include "net/transport/tls_context.h"

namespace ringlet::cli {
namespace {

constexpr size_t kTextBytesMax = 64 << 10;

// The node would refuse these roles at every start, and say why only on the serial console.
Status check_role(const ServeConfig& config) {
  const bool is_new = !holds_node(config.data);
  if (config.export_only && is_new) return fail(Errc::invalid, "export-only is set, but this gateway has no data");
  if (!config.witness) return {};
  if (is_new && config.join.empty())
    return fail(Errc::invalid, "a witness needs join and token too: `ringlet invite` prints a token");
  if (access((config.data + "/certs/ca.key").c_str(), F_OK) == 0)  // a witness never has that key
    return fail(Errc::invalid, "this gateway is a data node. To erase it and make it a witness, add reset.txt");
  return {};
}

Status check_settings(const std::string& text, const std::string& name) {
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
  TRY_STATUS(check(config, OsHostProbe().read_now().memory_total_bytes));
  TRY(const NodeOptions options, node_options(config));
  return check_role(config);
}

Status check_own_certificate(const std::string& text) {
  const auto context = TlsContext::make(TlsContext::Server{{text, text}, {}, TlsContext::PeerCertificate::ignored});
  if (context) return {};
  return fail(
      Errc::invalid,
      context.error().detail + ": the file needs the gateway's certificate, its chain and its unencrypted key, in PEM");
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
    TRY_STATUS(check_settings(text, name));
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
