// A subscription is a step of its own in the list, just before its service, so nothing can run between it and the service's start().
#include "core/meta/node_services.h"

#include "core/env/run_on.h"

namespace ringlet {

void NodeServices::subscribe_at_start(NodeService& service) {
  add_steps({.start = [this, &service]() -> Task<Status> {
    subscribers_.push_back(&service);
    if (const std::optional<PeerTag> tag = service.message_tag()) {
      const NodeService* const earlier = by_tag_[static_cast<uint8_t>(*tag)].exchange(&service);
      MUST(earlier == nullptr);
    }
    co_return Status{};
  }});
}

Task<void> NodeServices::catalog_changed(const CatalogState& before, const CatalogState& after) {
  MUST(home_.is_current());
  for (size_t i = 0; i < subscribers_.size(); ++i)  // a service may start while a hook waits
    co_await subscribers_[i]->on_catalog_change(before, after);
}

NodeService* NodeServices::receiver_of(const PeerRequest& request) const {
  const std::optional<PeerTag> tag = tag_of(request.bytes);
  return tag ? by_tag_[static_cast<uint8_t>(*tag)].load(std::memory_order_acquire) : nullptr;
}

Task<Bytes> NodeServices::answer(PeerRequest request) {
  NodeService* const receiver = receiver_of(request);
  MUST(receiver != nullptr);
  const auto ask = [&] { return receiver->answer(std::move(request)); };
  co_return co_await run_on(home_, ask);
}

}  // namespace ringlet
