// An address that is not this machine's may be right behind NAT, or stale. Only --advertise can ask for one, and the watch corrects it.
#include "cli/serve/own_address.h"

#include <algorithm>
#include <chrono>

#include "cli/serve/data_directory.h"
#include "cli/serve/machine.h"
#include "cli/serve/member_settings.h"
#include "core/node/offline/listed_address.h"
#include "core/os/run_and_wait.h"
#include "net/client/io/resolver.h"
#include "net/client/node_address.h"
#include "net/transport/tcp.h"

namespace ringlet::cli {
namespace {

constexpr std::chrono::seconds kAddressCheckPause{2}, kAddressCheckPauseBehindNat{300};
// Debian's hosts file maps the machine's own name to this address, which no other machine can use.
constexpr std::string_view kOwnNamePlaceholder = "127.0.1.1";
constexpr int kQuickAddressLookups = 150;

bool is_own_address(const std::string& address, const std::string& listen) {
  if (is_numeric_address(listen) && !is_wildcard(listen)) return address == listen;
  return can_listen(address, 0).has_value();
}

// The setting that the node's address comes from.
std::string address_setting(const ServeConfig& config) {
  if (!config.advertise.empty()) return config.advertise;
  const bool listens_everywhere = is_wildcard(parse_host_port(config.listen).value_or(HostPort{}).host);
  return listens_everywhere && !config.members.empty() ? advertised_name(config) : config.listen;
}

Result<std::string> resolve_preferring_own(const std::string& host, const std::string& listen,
                                           const std::atomic<bool>* cancelled) {
  TRY(std::vector<std::string> found, resolve_host(host, {.cancelled = cancelled}));
  if (is_wildcard(listen) && found.back() != kOwnNamePlaceholder) std::erase(found, kOwnNamePlaceholder);
  if (found.front() == kOwnNamePlaceholder && is_wildcard(listen))
    found = resolve_host(host, {.hosts_file = "", .cancelled = cancelled}).value_or(found);
  const auto is_own = [&](const std::string& address) {
    return address.contains(':') == found.front().contains(':') && is_own_address(address, listen);
  };
  const auto own = found.size() > 1 ? std::ranges::find_if(found, is_own) : found.end();
  return own == found.end() ? found.front() : *own;
}

Result<std::string> last_address(const ServeConfig& config) {
  TRY(const auto machine, Machine::open(config.data, 1, {}));
  return run_and_wait(*machine->loops().front(),
                      read_listed_address(machine->env(), config.advertise_name, config.peer_port));
}

// The node's address, when `name` has resolved to `found`.
Result<std::string> choose_own_address(const ServeConfig& config, const std::string& name, Result<std::string> found,
                                       bool may_be_foreign, bool may_open_data) {
  const bool is_placeholder = found && *found == kOwnNamePlaceholder && is_wildcard(config.listen);
  if (is_numeric_address(name) || (found && !is_placeholder && is_own_address(*found, config.listen))) return found;
  if (may_open_data && holds_node(config.data))
    if (auto last = last_address(config); last && is_own_address(*last, config.listen)) return last;
  if (config.members.empty() || config.export_only || (found && may_be_foreign && !is_placeholder)) return found;
  const std::string problem =
      !found ? "does not resolve yet"
             : "resolves to " + *found +
                   (is_placeholder ? ", which other machines cannot reach" : ", which this machine does not have");
  return fail(Errc::not_found, "this node's own name " + name + " " + problem +
                                   ". Correct DNS or /etc/hosts, or give its address with --advertise");
}

}  // namespace

Result<ServeConfig> resolve_addresses(ServeConfig config, bool may_open_data, const std::atomic<bool>* cancelled) {
  const std::string own = address_setting(config);
  if (std::string name = advertised_name(config); !name.empty()) config.advertise_name = std::move(name);
  const bool may_be_foreign = !config.advertise.empty();
  if (own != config.listen) config.advertise = own;
  const auto add_host_name = [&config](const std::string& name) {
    if (std::ranges::count(split_names(config.host_names), name) == 0) config.host_names += "," + name;
  };
  for (std::string* address : {&config.listen, &config.advertise, &config.http_listen}) {
    if (address->empty()) continue;
    TRY(const HostPort named, parse_host_port(*address));
    auto found = resolve_preferring_own(named.host, address == &config.advertise ? config.listen : "", cancelled);
    if (*address == own)
      found = choose_own_address(config, named.host, std::move(found), may_be_foreign, may_open_data);
    TRY(*address, std::move(found));
    if (*address != named.host) add_host_name(named.host);
    if (named.port && address == &config.listen) config.cql_port = *named.port;
    if (named.port && address == &config.http_listen) config.http_port = *named.port;
  }
  if (!config.advertise_name.empty() && !is_numeric_address(config.advertise_name))
    add_host_name(config.advertise_name);
  return config;
}

AddressWatch::AddressWatch(const ServeConfig& given, const ServeConfig& resolved,
                           std::function<void(const std::string&)> on_move)
    : on_move_(std::move(on_move)) {
  const std::string name = parse_host_port(address_setting(given)).value_or(HostPort{}).host;
  if (name.empty() || name == "localhost" || is_numeric_address(name)) return;
  thread_ = std::thread(&AddressWatch::watch, this, name, address_setting(resolved),
                        parse_host_port(given.listen).value_or(HostPort{}).host);
}

AddressWatch::~AddressWatch() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
  }
  stopped_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void AddressWatch::watch(const std::string& name, const std::string& address, const std::string& listen) {
  bool was_own = false;
  for (int lookups = 0; !is_stopped_;) {
    if (is_own_address(address, listen)) {
      was_own = true;
    } else {
      lookups = std::min(lookups + 1, kQuickAddressLookups);
      const std::string found = resolve_preferring_own(name, listen, &is_stopped_).value_or(address);
      if (found != address && is_loopback(found) == is_loopback(address) && is_own_address(found, listen))
        return on_move_("the address of " + name + " has changed from " + address + " to " + found +
                        ", so this node restarts");
    }
    const auto pause = was_own || lookups < kQuickAddressLookups ? kAddressCheckPause : kAddressCheckPauseBehindNat;
    std::unique_lock lock(mutex_);
    stopped_.wait_for(lock, pause, [this] { return is_stopped_.load(); });
  }
}

}  // namespace ringlet::cli
