// NameSearch: looks for silent members at the addresses that their names resolve to.
//
// Always holds
//   - a name is resolved only while its member is silent, and nothing waits for the result
//   - a failed lookup changes nothing, and the member's last known addresses keep their turns, because DNS may be stale
// Used on shard 0's executor.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/catalog/ring.h"
#include "core/env/task_group.h"
#include "core/peer/guest_net.h"
#include "core/replication/rpc/peer_places.h"

namespace ringlet {

class NameSearch {
 public:
  NameSearch(const Clock& clock, GuestNet& net) : clock_(clock), net_(net) {}

  // Call it about once a second for a silent member. `seed` is a further HOST:PORT to try, or empty.
  void search(const RingNode& node, const std::string& name, const std::string& seed, PeerPlaces& places);
  // Ends the searches for all other members.
  void keep_only(const std::vector<NodeId>& silent);
  std::vector<std::string> resolved(const NodeId& node) const;  // HOST:PORT; empty: its name has not resolved
  Task<void> join() { return lookups_.join(); }

 private:
  struct Search {
    std::vector<std::string> resolved;
    std::string last_word;  // the address that the member last stated itself
    std::string tried;
    Instant resolve_at{INT64_MIN}, next_turn_at{INT64_MIN};
    bool is_resolving = false;
  };
  Task<void> look_up(Search& search, std::string name, uint16_t port);

  const Clock& clock_;
  GuestNet& net_;
  std::map<NodeId, Search> searches_;  // one stays while it is resolving
  TaskGroup lookups_;
};

}  // namespace ringlet
