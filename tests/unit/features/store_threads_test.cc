// Which thread a use of a store gets.
#include "core/features/stores/store_threads.h"

#include <doctest/doctest.h>

#include <set>

namespace ringlet {
namespace {

struct UnusedExecutor final : Executor {
  void post(std::coroutine_handle<> /*next*/) override {}
  TimerId start_timer(Instant /*when*/, std::coroutine_handle<> /*next*/) override { return {}; }
  bool cancel_timer(TimerId /*id*/) override { return false; }
  bool yield_due() const override { return false; }
};

}  // namespace

TEST_CASE("a store that hangs keeps its thread to itself, and the threads are few") {
  size_t started = 0;
  StoreThreads threads([&started] {
    ++started;
    return std::make_unique<UnusedExecutor>();
  });
  CHECK(started == 0);
  const StoreThreads::Lease hung = threads.lease("hung");
  CHECK(threads.lease("hung") == hung);
  for (const char* name : {"a", "b", "c"}) CHECK(threads.lease(name) != hung);
  CHECK(started == 2);

  std::set<StoreThreads::Lease> in_use{hung};
  for (size_t i = 0; i < 3 * kStoreThreadsMax; ++i) in_use.insert(threads.lease(std::to_string(i)));
  CHECK((in_use.size() == kStoreThreadsMax && started == kStoreThreadsMax));
}

}  // namespace ringlet
