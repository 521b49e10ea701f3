// NodeServices: the service list of one node. It also delivers catalog changes and peer messages to each NodeService in it.
//
// Always holds
//   - a NodeService receives both from the moment at which its start() is called
// Used on shard 0's executor.
#pragma once

#include <type_traits>

#include "core/env/executor.h"
#include "core/peer/node_service.h"
#include "core/peer/peer_router.h"

namespace ringlet {

class NodeServices : private ServiceList {
 public:
  NodeServices(Executor& home, PeerRouter& router) : home_(home), router_(router) {}

  template <class T>
  T& add(std::unique_ptr<T> service) {
    if constexpr (std::is_base_of_v<NodeService, T>) subscribe_at_start(*service);
    return ServiceList::add(std::move(service));
  }
  template <class T>
  T& add_unowned(T& service) {
    if constexpr (std::is_base_of_v<NodeService, T>) subscribe_at_start(service);
    return ServiceList::add_unowned(service);
  }
  using ServiceList::add_steps;
  using ServiceList::find;
  using ServiceList::has_failed;
  using ServiceList::start;
  using ServiceList::stop;

  // Calls each service's hook, oldest service first.
  Task<void> catalog_changed(const CatalogState& before, const CatalogState& after);

 private:
  void subscribe_at_start(NodeService& service);

  Executor& home_;
  PeerRouter& router_;
  std::vector<NodeService*> subscribers_;
  std::vector<std::unique_ptr<PeerService>> routes_;
};

}  // namespace ringlet
