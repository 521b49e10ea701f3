// Delivery bypasses the shards' bounded mailboxes: a driver that missed an event would keep a wrong schema or ring.
#include "core/node/client_events.h"

#include "core/env/run_on.h"

namespace ringlet {

Task<void> ClientEvents::deliver(std::function<void(const Listeners&)> call) {
  for (size_t shard = 0; shard < listeners_.size(); ++shard) {
    const auto call_there = [&] { call(listeners_[shard]); };
    co_await run_on(*env_.shards[shard], call_there);
  }
}

void ClientEvents::announce(const SchemaChange& change) {
  tasks_.spawn(deliver([change](const Listeners& listeners) {
    if (listeners.schema) listeners.schema(change);
  }));
}

void ClientEvents::announce(const RingEvent& event) {
  tasks_.spawn(deliver([event](const Listeners& listeners) {
    if (listeners.ring) listeners.ring(event);
  }));
}

void ClientEvents::announce_access_change() {
  tasks_.spawn(deliver([](const Listeners& listeners) {
    if (listeners.access) listeners.access();
  }));
}

std::vector<ConnectedClient> ClientEvents::clients_of(ShardId shard) const {
  return list_clients_ ? list_clients_(shard) : std::vector<ConnectedClient>{};
}

}  // namespace ringlet
