// NodeServices: the service list of one node. It also delivers catalog changes and peer messages to each NodeService in it.
//
// Always holds
//   - a NodeService receives both from the moment at which its start() is called
//   - no two services have the same message tag
// Used on shard 0's executor, except accepts() and answer().
#pragma once

#include <array>
#include <atomic>
#include <type_traits>

#include "core/env/executor.h"
#include "core/meta/node_service.h"

namespace ringlet {

class NodeServices : private ServiceList {
 public:
  explicit NodeServices(Executor& home) : home_(home) {}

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

  // From any shard's executor.
  bool accepts(const PeerRequest& request) const { return receiver_of(request) != nullptr; }
  Task<Bytes> answer(PeerRequest request);  // REQUIRES: accepts(request)

 private:
  void subscribe_at_start(NodeService& service);
  NodeService* receiver_of(const PeerRequest& request) const;

  Executor& home_;
  std::vector<NodeService*> subscribers_;
  std::array<std::atomic<NodeService*>, 256> by_tag_{};  // an element is set once
};

}  // namespace ringlet
