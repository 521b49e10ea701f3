// ClientEvents: connects the node to the server that holds its clients' connections. That server has one listener per shard.
//
// Always holds
//   - listeners are set before the node serves clients, and are called on their shard's executor
//   - an event may be announced from any shard's executor, and reaches the listeners of all shards in the background
#pragma once

#include <functional>
#include <vector>

#include "core/membership/ring_event.h"
#include "core/node/shard_tasks.h"
#include "core/query/result.h"
#include "core/query/system/system_tables.h"

namespace ringlet {

class ClientEvents {
 public:
  using SchemaListener = std::function<void(const SchemaChange&)>;
  using ClientLister = std::function<std::vector<ConnectedClient>(ShardId)>;

  ClientEvents(const Env& env, ShardTasks& tasks) : env_(env), tasks_(tasks), listeners_(env.shards.size()) {}

  void on_schema_change(ShardId shard, SchemaListener listener) { listeners_[shard.raw].schema = std::move(listener); }
  void on_ring_change(ShardId shard, RingListener listener) { listeners_[shard.raw].ring = std::move(listener); }
  // Called when existing logins may have become invalid.
  void on_access_change(ShardId shard, std::function<void()> listener) {
    listeners_[shard.raw].access = std::move(listener);
  }
  void on_list_clients(ClientLister lister) { list_clients_ = std::move(lister); }

  void announce(const SchemaChange& change);
  void announce(const RingEvent& event);
  void announce_access_change();
  std::vector<ConnectedClient> clients_of(ShardId shard) const;  // on that shard's executor

 private:
  struct Listeners {
    SchemaListener schema;
    RingListener ring;
    std::function<void()> access;
  };
  Task<void> deliver(std::function<void(const Listeners&)> call);

  const Env& env_;
  ShardTasks& tasks_;
  std::vector<Listeners> listeners_;
  ClientLister list_clients_;
};

}  // namespace ringlet
