// An empty variable counts as an absent one, as in Cassandra's image.
#include "cli/serve/test_defaults.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cstdlib>
#include <cstring>
#include <string>

namespace ringlet::cli {
namespace {

// Some drivers connect to the address that a node reports, so other containers must be able to reach it.
std::string first_interface_address() {
  std::array<char, INET_ADDRSTRLEN> text{"127.0.0.1"};
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return text.data();
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    if ((one->ifa_flags & IFF_UP) == 0 || (one->ifa_flags & IFF_LOOPBACK) != 0) continue;
    sockaddr_in address{};
    std::memcpy(&address, one->ifa_addr, sizeof address);
    inet_ntop(AF_INET, &address.sin_addr, text.data(), text.size());
    break;
  }
  freeifaddrs(all);
  return text.data();
}

}  // namespace

void apply_test_defaults(ServeConfig& config) {
  const auto take = [&config](const char* setting, const char* variable, std::string& into) {
    const char* const value = std::getenv(variable);
    if (value != nullptr && *value != '\0' && !is_given(config, setting)) into = value;
  };
  if (!is_given(config, "cluster-name")) config.cluster_name = "Test Cluster";
  take("cluster-name", "CASSANDRA_CLUSTER_NAME", config.cluster_name);
  take("dc", "CASSANDRA_DC", config.dc);
  take("rack", "CASSANDRA_RACK", config.rack);
  if (!is_given(config, "auto-snapshot-hours")) config.auto_snapshot_hours = 0;
  if (!is_given(config, "telemetry")) config.telemetry = false;
  if (config.advertise.empty() && config.members.empty() && is_wildcard(config.listen))
    config.advertise = first_interface_address();
}

}  // namespace ringlet::cli
