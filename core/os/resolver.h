// From a host's name to its addresses: the hosts file, then the name servers of resolv.conf, and for names in .local whoever answers on
// this network (mDNS). The C library's resolver loads libraries at run time, which a static program cannot.
//
// It follows the search list and the options ndots, timeout and attempts of resolv.conf(5).
// Blocks for NameSources::wait_ms_max at most: for programs that start or ask, never on a shard's thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace ringlet {

struct NameSources {  // tests have others
  std::string hosts_file = "/etc/hosts", servers_file = "/etc/resolv.conf";
  uint16_t port = 53;
  int wait_ms_max = 15'000;                      // for all name servers together
  const std::atomic<bool>* cancelled = nullptr;  // once set, no name server is waited for
};

// Addresses as text, never none of them, IPv4 first. An address is its own. Errc::not_found names the host and says what was asked.
Result<std::vector<std::string>> resolve_host(const std::string& host, const NameSources& sources = {});

// The pure halves.
std::vector<std::string> addresses_in_hosts(std::string_view hosts_text, std::string_view host);
struct NameServers {
  std::vector<std::string> addresses, search;  // search: domains to append to a name
  int ndots = 1, timeout_s = 5, attempts = 2;
};
NameServers name_servers_in(std::string_view resolv_text);
std::vector<std::string> names_to_query(const std::string& host, const NameServers& servers);  // in order
bool is_multicast_name(std::string_view host);  // NAME.local; longer ones, such as Kubernetes' *.cluster.local, are not

}  // namespace ringlet
