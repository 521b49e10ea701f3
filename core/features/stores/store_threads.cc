// A lease owns nothing: its count of references only says whether the thread is in use.
#include "core/features/stores/store_threads.h"

#include <algorithm>

namespace ringlet {
namespace {

StoreThreads::Lease borrowed_executor(Executor& executor) {
  return {&executor, [](Executor* /*not_owned*/) {}};
}

}  // namespace

StoreThreads::Lease StoreThreads::lease(const std::string& name) {
  for (const Thread& thread : threads_)
    if (Lease shared = thread.name == name ? thread.use.lock() : nullptr) return shared;
  const auto users = [](const Thread& thread) { return thread.use.use_count(); };
  auto chosen = std::ranges::min_element(threads_, {}, users);
  if (chosen == threads_.end() || (users(*chosen) > 0 && threads_.size() < kStoreThreadsMax))
    chosen = threads_.insert(threads_.end(), Thread{start_()});
  if (Lease shared = chosen->use.lock()) return shared;
  Lease first = borrowed_executor(*chosen->executor);
  chosen->name = name;
  chosen->use = first;
  return first;
}

StoreThreads::Lease lease_store_thread(StoreThreads* threads, const std::string& name, Executor& otherwise) {
  return threads != nullptr ? threads->lease(name) : borrowed_executor(otherwise);
}

}  // namespace ringlet
