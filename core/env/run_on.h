// run_on(): do a piece of work on another executor, and go on where the caller was, however the work returns.
//
//   const auto measure = [&] { return env.disk.space(); };
//   CO_TRY(const DiskSpace space, co_await run_on(env.background, measure));
//
// Always holds
//   - the work is called on `executor`; a Task that it returns is awaited and destroyed there, too
//   - nothing is queued where the caller is on `executor` already
//   - the work is not copied: it has a name, and outlives the call
// A Task is lazy: work that returns one without being a coroutine itself must not pass it a temporary by reference.
#pragma once

#include <type_traits>

#include "core/base/must.h"
#include "core/env/executor.h"
#include "core/env/task.h"

namespace ringlet {
namespace run_on_detail {

template <class Returned>
struct Awaited {
  using Value = Returned;
};
template <class T>
struct Awaited<Task<T>> {
  using Value = T;
};

// The work's own type is erased: the binary has one coroutine for each type of result, not one for each caller.
template <class Returned, class Value = typename Awaited<Returned>::Value>
Task<Value> there_and_back(Executor& executor, Returned (*call)(const void*), const void* work) {
  constexpr bool kIsTask = !std::is_same_v<Returned, Value>;
  Executor* const home = Executor::current();
  MUST(home != nullptr);
  co_await executor.hop();
  if constexpr (std::is_void_v<Value>) {
    if constexpr (kIsTask)
      co_await call(work);
    else
      call(work);
    co_await home->hop();
  } else if constexpr (kIsTask) {
    Value value = co_await call(work);
    co_await home->hop();
    co_return value;
  } else {
    Value value = call(work);
    co_await home->hop();
    co_return value;
  }
}

}  // namespace run_on_detail

// A Task<T>, where `work()` returns T or Task<T>.
template <class Work>
auto run_on(Executor& executor, const Work& work) {
  const auto call = [](const void* erased) { return (*static_cast<const Work*>(erased))(); };
  return run_on_detail::there_and_back(executor, +call, &work);
}
template <class Work>
void run_on(Executor& executor, const Work&& work) = delete;  // a temporary might end before the Task begins

}  // namespace ringlet
