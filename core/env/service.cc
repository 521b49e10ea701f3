// The list is indexed instead of iterated, because a service's start() may add further services.
#include "core/env/service.h"

#include "core/base/must.h"

namespace ringlet {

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
  Status first_error;
  for (size_t i = entries_.size(); i-- > 0;) {
    Status joined = co_await entries_[i].service->join();
    if (first_error && !joined) first_error = std::move(joined);
  }
  co_return first_error;
}

}  // namespace ringlet
