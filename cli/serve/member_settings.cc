// Names are compared in lower case. A short name matches an entry with that first label, if there is only one.
#include "cli/serve/member_settings.h"

#include <algorithm>

#include "cli/commands/password_file.h"
#include "core/base/ascii.h"
#include "core/catalog/member_names.h"
#include "core/membership/ring_secret.h"
#include "core/replication/rpc/peer_places.h"
#include "net/client/node_address.h"
#include "net/transport/own_hosts.h"
#include "net/transport/tcp.h"

namespace ringlet::cli {
namespace {

std::string host_in(const std::string& text) { return lower_case(parse_host_port(text).value_or(HostPort{}).host); }

std::string first_label(const std::string& host) {
  return is_numeric_address(host) ? host : host.substr(0, host.find('.'));
}

// The entries that have this node's peer port.
std::vector<std::string> possible_entries(const ServeConfig& config) {
  std::vector<std::string> hosts;
  for (const std::string& text : split_names(config.members))
    if (const auto member = parse_host_port(text);
        member && member->port.value_or(config.peer_port) == config.peer_port)
      hosts.push_back(lower_case(member->host));
  return hosts;
}

std::string matching_entry(std::vector<std::string> entries, const std::string& host) {
  if (std::ranges::count(entries, host) > 0) return host;
  std::erase_if(entries, [&host](const std::string& entry) { return first_label(entry) != first_label(host); });
  return entries.size() == 1 ? entries.front() : "";
}

}  // namespace

Result<MemberList> read_member_list(const ServeConfig& config) {
  if (!config.advertise_name.empty() && (host_in(config.advertise_name) != lower_case(config.advertise_name) ||
                                         config.advertise_name.size() > kHostNameBytesMax))
    return fail(Errc::config, "--advertise-name must be a host name without a port");
  MemberList list;
  if (config.export_only || (config.members.empty() && config.ring_secret_file.empty())) return list;
  for (const std::string& text : split_names(config.members)) {
    const auto member = parse_host_port(text);
    if (!member) return fail(Errc::config, "--members: " + member.error().detail);
    if (member->host.size() > kHostNameBytesMax || is_wildcard(member->host))
      return fail(Errc::config, "--members: '" + text + "' is not the name or address of a node");
    list.names.push_back(peer_address(lower_case(member->host), member->port.value_or(config.peer_port)));
  }
  if (list.names.empty() || config.ring_secret_file.empty())
    return fail(Errc::config, "--members and --ring-secret-file require each other: set both on every node");
  if (config.peer_port == 0) return fail(Errc::config, "--members needs the peer port: remove --peer-port 0");
  if (list.names.size() > kRingNodesMax)
    return fail(Errc::config, "--members: a ring can have at most " + std::to_string(kRingNodesMax) + " nodes");
  std::ranges::sort(list.names);
  if (const auto twice = std::ranges::adjacent_find(list.names); twice != list.names.end())
    return fail(Errc::config, "--members lists " + *twice + " twice");
  auto secret = read_password_file(config.ring_secret_file);
  if (!secret) return fail(Errc::config, "--ring-secret-file " + secret.error().detail);
  TRY_STATUS(check_ring_secret(*secret));
  list.secret = *std::move(secret);
  return list;
}

std::string advertised_name(const ServeConfig& config) {
  const std::string address = host_in(config.advertise.empty() ? config.listen : config.advertise);
  const std::string given = config.advertise_name.empty() ? address : lower_case(config.advertise_name);
  const std::vector<std::string> entries = possible_entries(config);
  std::vector<std::string> own{given, address};
  if (config.advertise_name.empty() && !entries.empty()) {
    for (const std::string& name : own_names()) own.push_back(lower_case(name));
    if (is_wildcard(address))
      for (const std::string& other : own_addresses()) own.push_back(other);
  }
  for (const std::string& host : own)
    if (std::string entry = matching_entry(entries, host); !entry.empty()) return entry;
  return is_numeric_address(given) || given == "localhost" ? "" : given;
}

Status check_is_listed(const ServeConfig& config) {
  if (config.members.empty() || config.export_only ||
      std::ranges::count(possible_entries(config), advertised_name(config)) > 0)
    return {};
  return fail(Errc::config, "--members does not list this node with its peer port " + std::to_string(config.peer_port) +
                                ": add it, or name its entry with --advertise-name");
}

}  // namespace ringlet::cli
