// Task<T>: a lazy coroutine. It starts when awaited, and hands control straight to whoever awaits it when it ends
// (symmetric transfer: a million nested awaits use one stack frame).
//
// Always holds
//   - a Task has one owner; destroying it destroys the suspended frame and everything in it
//   - no exception leaves a Task: core/ has none, and a library's ends the process
//   - a Task that nobody awaits never runs; to run one beside you, give it to a TaskGroup
// Name what you pass into a co_await expression: GCC 12 destroys unnamed capturing lambdas and braced temporaries there
// twice, and named arguments read better anyway.
#pragma once

#include <coroutine>
#include <cstddef>
#include <new>
#include <optional>
#include <utility>

#include "core/base/must.h"
#include "core/base/result.h"
#include "core/env/frame_pool.h"

namespace ringlet {

template <class T = void>
class Task;

namespace task_detail {

// The parts that do not depend on T are not templates, so a translation unit compiles them once.
struct PromiseBase {
  std::coroutine_handle<> continuation = std::noop_coroutine();

  struct FinalAwaiter {
    std::coroutine_handle<> continuation;
    bool await_ready() noexcept { return false; }
    std::coroutine_handle<> await_suspend(std::coroutine_handle<>) noexcept { return continuation; }
    void await_resume() noexcept {}
  };
  std::suspend_always initial_suspend() noexcept { return {}; }
  FinalAwaiter final_suspend() noexcept { return {continuation}; }
  [[noreturn]] void unhandled_exception() noexcept { must_failed("no exception leaves a Task", __FILE__, __LINE__); }

  static void* operator new(size_t bytes) { return frame_allocate(bytes); }
  static void operator delete(void* frame, size_t bytes) { frame_release(frame, bytes); }
};

// A coroutine returns at most once. With std::optional, every co_return would also hold code to destroy an earlier value.
template <class T>
struct Promise : PromiseBase {
  union {
    T value;
  };
  bool has_value = false;

  Promise() {}
  Promise(const Promise&) = delete;
  ~Promise() {
    if (has_value) value.~T();
  }

  Task<T> get_return_object();
  template <class U>
  void return_value(U&& v) {
    ::new (static_cast<void*>(&value)) T(std::forward<U>(v));
    has_value = true;
  }
  [[gnu::cold, gnu::noinline]] void return_value(PropagatedError from) { return_value(fail(std::move(from.error))); }
  T take() { return std::move(value); }
};

template <>
struct Promise<void> : PromiseBase {
  Task<void> get_return_object();
  void return_void() {}
  void take() {}
};

}  // namespace task_detail

template <class T>
class [[nodiscard]] Task {
 public:
  using promise_type = task_detail::Promise<T>;
  using Handle = std::coroutine_handle<promise_type>;

  Task() = default;
  explicit Task(Handle handle) : handle_(handle) {}
  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, {})) {}
  Task& operator=(Task&& other) noexcept {
    if (this != &other) {
      if (handle_) handle_.destroy();
      handle_ = std::exchange(other.handle_, {});
    }
    return *this;
  }
  ~Task() {
    if (handle_) handle_.destroy();
  }

  struct Awaiter {
    Handle handle;
    bool await_ready() noexcept { return false; }
    std::coroutine_handle<> await_suspend(std::coroutine_handle<> caller) noexcept {
      handle.promise().continuation = caller;
      return handle;
    }
    T await_resume() { return handle.promise().take(); }
  };
  Awaiter operator co_await() const& noexcept { return Awaiter{handle_}; }
  Awaiter operator co_await() && noexcept { return Awaiter{handle_}; }

 private:
  Handle handle_;
};

namespace task_detail {
template <class T>
Task<T> Promise<T>::get_return_object() {
  return Task<T>{std::coroutine_handle<Promise<T>>::from_promise(*this)};
}
inline Task<void> Promise<void>::get_return_object() {
  return Task<void>{std::coroutine_handle<Promise<void>>::from_promise(*this)};
}
}  // namespace task_detail

}  // namespace ringlet
