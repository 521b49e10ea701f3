// AsioLoop: the event loop of the outgoing connections that do not run on a shard.
//
// Always holds
//   - one thread at a time runs it: either the caller of run(), or an AsioThread
//   - it is no Executor, so its tasks await only sockets and other such tasks
#pragma once

#include <atomic>
#include <chrono>
#include <coroutine>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "core/env/task.h"

namespace asio {
class io_context;
}

namespace ringlet::client {

using SteadyTime = std::chrono::steady_clock::time_point;

class AsioLoop {
 public:
  // While `is_interrupted` returns true, waits end as if they were cancelled. Errc::unavailable: no file descriptors are left.
  static Result<std::shared_ptr<AsioLoop>> open(bool (*is_interrupted)() = nullptr);
  ~AsioLoop();
  AsioLoop(const AsioLoop&) = delete;

  // Runs the loop on the calling thread until the task has ended.
  void run(Task<void> task);
  template <class T>
  T run(Task<T> task) {
    std::optional<T> result;
    run(keep(std::move(task), result));
    return std::move(*result);
  }

  asio::io_context& context() const { return *context_; }
  bool is_cancelled(const std::atomic<bool>* flag) const {
    return (flag != nullptr && *flag) || (is_interrupted_ != nullptr && is_interrupted_());
  }

 private:
  explicit AsioLoop(bool (*is_interrupted)());
  template <class T>
  static Task<void> keep(Task<T> task, std::optional<T>& result) {
    result.emplace(co_await task);
  }

  const std::unique_ptr<asio::io_context> context_;
  bool (*const is_interrupted_)();
};

// A thread that runs a loop. Its tasks must have left it before it is destroyed.
class AsioThread {
 public:
  // All callers on one thread share the result, which ends with its last owner. So each shard has at most one.
  static Result<std::shared_ptr<AsioThread>> of_caller();
  explicit AsioThread(std::shared_ptr<AsioLoop> loop);
  ~AsioThread();
  AsioThread(const AsioThread&) = delete;

  const std::shared_ptr<AsioLoop>& loop() const { return loop_; }

  // `co_await thread.hop()` continues on this thread, and Executor::hop() leads back.
  struct Hop {
    AsioLoop& to;
    bool await_ready() const { return false; }
    void await_suspend(std::coroutine_handle<> next) const;
    void await_resume() const {}
  };
  Hop hop() const { return {*loop_}; }

 private:
  const std::shared_ptr<AsioLoop> loop_;
  std::thread thread_;
};

}  // namespace ringlet::client
