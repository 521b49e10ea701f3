// A cancellation is a flag that any thread or a signal handler may set, so a wait looks at it ten times a second.
#include "net/client/io/asio_loop.h"

#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <string>

#include "core/env/task_group.h"
#include "core/os/crash_report.h"
#include "net/client/io/asio.h"

namespace ringlet::client {
namespace {

constexpr std::chrono::milliseconds kCancelCheckInterval{100};

// Asio can report a lack of descriptors for its reactor only by an exception. It needs three, and other threads may take some meanwhile.
Status check_spare_descriptors() {
  std::array<int, 8> spare{};
  int error = 0;
  for (int& descriptor : spare) {
    descriptor = ::eventfd(0, EFD_CLOEXEC);
    if (descriptor < 0) error = errno;
  }
  for (const int descriptor : spare)
    if (descriptor >= 0) ::close(descriptor);
  if (error == 0) return {};
  return fail(Errc::unavailable,
              std::string("cannot open a connection (") + std::strerror(error) + "): raise the limit of open files");
}

}  // namespace

Result<std::shared_ptr<AsioLoop>> AsioLoop::open(bool (*is_interrupted)()) {
  TRY_STATUS(check_spare_descriptors());
  return std::shared_ptr<AsioLoop>(new AsioLoop(is_interrupted));
}

AsioLoop::AsioLoop(bool (*is_interrupted)())
    : context_(std::make_unique<asio::io_context>(1)), is_interrupted_(is_interrupted) {
  const asio::steady_timer creates_reactor(*context_);
}

AsioLoop::~AsioLoop() = default;

void AsioLoop::run(Task<void> task) {
  TaskGroup group;
  group.spawn(std::move(task));
  if (group.running() == 0) return;
  context_->restart();
  context_->run();
}

Result<std::shared_ptr<AsioThread>> AsioThread::of_caller() {
  thread_local std::weak_ptr<AsioThread> shared;
  if (std::shared_ptr<AsioThread> running = shared.lock()) return running;
  TRY(std::shared_ptr<AsioLoop> loop, AsioLoop::open());
  auto started = std::make_shared<AsioThread>(std::move(loop));
  shared = started;
  return started;
}

AsioThread::AsioThread(std::shared_ptr<AsioLoop> loop)
    : loop_(std::move(loop)), thread_([&context = loop_->context()] {
        pthread_setname_np(pthread_self(), "outgoing");
        const SignalStack signal_stack;
        const auto stays_when_idle = asio::make_work_guard(context);
        context.run();
      }) {}

AsioThread::~AsioThread() {
  loop_->context().stop();
  thread_.join();
}

void AsioThread::Hop::await_suspend(std::coroutine_handle<> next) const {
  asio::post(to.context(), [next] { next.resume(); });
}

void Race::await_suspend(std::coroutine_handle<> waiter) {
  waiter_ = waiter;
  start_timer();
}

void Race::start_timer() {
  is_timing_ = true;
  timer_.expires_at(std::min(deadline_, std::chrono::steady_clock::now() + kCancelCheckInterval));
  timer_.async_wait([this](std::error_code) {
    is_timing_ = false;
    if (outcome_ || loop_.is_cancelled(cancelled_))
      end(asio::error::operation_aborted);
    else if (std::chrono::steady_clock::now() >= deadline_)
      end(asio::error::timed_out);
    else
      start_timer();
  });
}

void Race::end(std::error_code outcome) {
  if (!outcome_) {
    outcome_ = outcome;
    timer_.cancel();
    if (operations_ > 0) cancel_();
  }
  if (operations_ == 0 && !is_timing_) waiter_.resume();
}

}  // namespace ringlet::client
