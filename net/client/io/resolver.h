// From a host's name to its addresses: the hosts file, then for NAME.local whoever answers on this network (mDNS), then the name servers
// of resolv.conf. The C library's resolver loads libraries at run time, which a static program cannot.
//
// Always holds
//   - a lookup ends within NameSources::wait_ms_max
//   - a search domain that does not answer never keeps the name itself from being asked, and is never passed over for a later domain
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/env/task.h"

namespace ringlet {
namespace client {
class AsioLoop;
}

struct NameSources {  // tests have others
  std::string hosts_file = "/etc/hosts", servers_file = "/etc/resolv.conf";
  uint16_t port = 53;
  int wait_ms_max = 15'000;                      // for all name servers together
  const std::atomic<bool>* cancelled = nullptr;  // once set, no name server is waited for
};

// At least one address as text, IPv4 first. An address is its own. Errc::not_found names the host and says what was asked.
Task<Result<std::vector<std::string>>> resolve_host(client::AsioLoop& loop, std::string host, NameSources sources);
// The same for a thread that may block, so never for a shard's.
Result<std::vector<std::string>> resolve_host(const std::string& host, const NameSources& sources = {});

// The pure parts.
std::vector<std::string> addresses_in_hosts(std::string_view hosts_text, std::string_view host);
struct SearchList {
  std::vector<std::string> domains;  // to append to a name
  int ndots = 1;
};
SearchList search_list_in(std::string_view resolv_text);
std::vector<std::string> names_to_query(const std::string& host, const SearchList& search);  // in order
bool is_multicast_name(std::string_view host);  // NAME.local; longer ones, such as Kubernetes' *.cluster.local, are not

}  // namespace ringlet
