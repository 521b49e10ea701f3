// A timer resumes a coroutine that frees itself. A Task would have to be joined, which the owners of connections cannot do.
#include "net/client/idle_close.h"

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

Unstarted close_stream(std::shared_ptr<Stream*> shared) {
  Stream* const stream = std::exchange(*shared, nullptr);
  if (stream == nullptr) co_return;
  stream->keep_alive({});
  stream->end_write();
}

}  // namespace

IdleClose::IdleClose(Stream& stream, Instant when)
    : stream_(std::make_shared<Stream*>(&stream)),
      loop_(*Executor::current()),
      closing_(close_stream(stream_).handle),
      timer_(loop_.start_timer(when, closing_)) {}

IdleClose::~IdleClose() {
  if (std::exchange(*stream_, nullptr) != nullptr && loop_.cancel_timer(timer_)) closing_.destroy();
}

}  // namespace ringlet::client
