// The list is indexed instead of iterated, because a service's start() may add further services.
#include "core/env/service.h"

#include "core/base/must.h"

namespace ringlet {
namespace {

class StepService final : public Service {
 public:
  explicit StepService(ServiceSteps steps) : steps_(std::move(steps)) {}
  Task<Status> start() override { return steps_.start ? steps_.start() : Service::start(); }
  Task<void> stop() override { return steps_.stop ? steps_.stop() : Service::stop(); }
  Task<Status> join() override { return steps_.join ? steps_.join() : Service::join(); }

 private:
  const ServiceSteps steps_;  // a coroutine lambda reads its captures from here while it runs
};

}  // namespace

Task<Status> Service::start() { co_return Status{}; }
Task<void> Service::stop() { co_return; }
Task<Status> Service::join() { co_return Status{}; }

ServiceList::~ServiceList() {
  MUST(is_stopped_ || entries_.empty());
  while (!entries_.empty()) entries_.pop_back();
}

void ServiceList::append(Entry entry) {
  MUST(entry.service != nullptr && !is_stopped_);
  entries_.push_back(std::move(entry));
}

void ServiceList::append(ServiceSteps steps, const char* type, void* as_type) {
  auto owned = std::make_unique<StepService>(std::move(steps));
  Service* const service = owned.get();
  append({std::move(owned), service, type, as_type});
}

void* ServiceList::lookup(const char* type) const {
  for (size_t i = entries_.size(); i-- > 0;)
    if (entries_[i].type == type) return entries_[i].as_type;
  return nullptr;
}

Task<Status> ServiceList::start() {
  MUST(!is_stopped_);
  while (started_ < entries_.size()) CO_TRY_STATUS(co_await entries_[started_++].service->start());
  co_return Status{};
}

Task<Status> ServiceList::stop() {
  MUST(!is_stopped_);
  is_stopped_ = true;
  for (size_t i = entries_.size(); i-- > 0;) co_await entries_[i].service->stop();
  for (size_t i = entries_.size(); i-- > 0;) {
    Status joined = co_await entries_[i].service->join();
    if (first_error_ && !joined) first_error_ = std::move(joined);
  }
  co_return first_error_;
}

}  // namespace ringlet
