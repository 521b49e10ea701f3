// A timer resumes a coroutine that frees itself. A Task would have to be joined, which the owners of connections cannot do.
#include "net/client/idle_close.h"
#include <algorithm>

namespace ringlet::client {
namespace {

struct Unstarted {
  struct promise_type {
    Unstarted get_return_object() { return {std::coroutine_handle<promise_type>::from_promise(*this)}; }
    std::suspend_always initial_suspend() noexcept { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() noexcept {}
  };
  std::coroutine_handle<> handle;
};

Unstarted run_unless_gone(std::weak_ptr<std::function<void()>> action) {
  if (const auto alive = action.lock()) (*alive)();
  co_return;
}

}  // namespace

IdleClose::IdleClose(Stream& stream, Instant when, Pings pings)
    : stream_(stream),
      when_(when),
      pings_(std::move(pings)),
      loop_(*Executor::current()),
      action_(std::make_shared<std::function<void()>>([this] { on_timer(); })) {
  start_timer();
}

IdleClose::~IdleClose() {
  if (!has_closed_ && loop_.cancel_timer(timer_)) waiting_.destroy();
}

void IdleClose::start_timer() {
  waiting_ = run_unless_gone(action_).handle;
  timer_ = loop_.start_timer(std::min(when_, pings_.next), waiting_);
}

void IdleClose::on_timer() {
  if (pings_.next < when_ && pings_.send()) {
    pings_.next = pings_.next + pings_.every;
    start_timer();
    return;
  }
  has_closed_ = true;
  stream_.keep_alive({});
  stream_.end_write();
}

}  // namespace ringlet::client
