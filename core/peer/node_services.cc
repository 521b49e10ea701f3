// A subscription is a step of its own in the list, just before its service, so nothing can run between it and the service's start().
#include "core/peer/node_services.h"

#include "core/env/run_on.h"

namespace ringlet {
namespace {

class RouteToHome final : public PeerService {
 public:
  RouteToHome(Executor& home, NodeService& service) : home_(home), service_(service) {}
  Task<Bytes> answer(PeerRequest request) override {
    const auto ask = [&] { return service_.answer(std::move(request)); };
    co_return co_await run_on(home_, ask);
  }

 private:
  Executor& home_;
  NodeService& service_;
};

}  // namespace

void NodeServices::subscribe_at_start(NodeService& service) {
  add_steps({.start = [this, &service]() -> Task<Status> {
    subscribers_.push_back(&service);
    if (const std::optional<PeerTag> tag = service.message_tag())
      router_.add(*tag, *routes_.emplace_back(std::make_unique<RouteToHome>(home_, service)));
    co_return Status{};
  }});
}

Task<void> NodeServices::catalog_changed(const CatalogState& before, const CatalogState& after) {
  MUST(home_.is_current());
  for (size_t i = 0; i < subscribers_.size(); ++i)  // a service may start while a hook waits
    co_await subscribers_[i]->on_catalog_change(before, after);
}

}  // namespace ringlet
