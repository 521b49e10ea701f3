// Standalone Asio without exceptions, and Race, with which a Task awaits its operations.
//
//   Race race(loop, deadline, cancelled, [&] { cancel_waits(socket); });
//   socket.async_wait(socket.wait_read, race.handler());
//   const std::error_code outcome = co_await race;
//
// Always holds: the task continues only after every handler has run, so no handler outlives what it refers to.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <system_error>
#include <tuple>

#include "net/client/io/asio_loop.h"

// Ringlet calls the forms that return an error code, and AsioLoop::open() checks what the constructors need.
template <class Exception>
void asio::detail::throw_exception(const Exception& exception ASIO_SOURCE_LOCATION_PARAM) {
  ringlet::must_failed(exception.what(), __FILE__, __LINE__);
}

namespace ringlet::client {

template <class Socket>
void cancel_waits(Socket& socket) {
  std::error_code ignored;  // a socket that is not open has no waits
  std::ignore = socket.cancel(ignored);
}

// Ends with the first of its operations, at the deadline, or when the flag is set. `cancel` must abort all of its operations.
class Race {
 public:
  Race(AsioLoop& loop, SteadyTime deadline, const std::atomic<bool>* cancelled, std::function<void()> cancel)
      : loop_(loop), timer_(loop.context()), deadline_(deadline), cancelled_(cancelled), cancel_(std::move(cancel)) {}
  Race(const Race&) = delete;

  // For one operation. It sets `has_succeeded` if the operation does, even after another one has ended the race.
  auto handler(bool* has_succeeded = nullptr) {
    ++operations_;
    return [this, has_succeeded](std::error_code error) {
      if (has_succeeded != nullptr) *has_succeeded = !error;
      --operations_;
      end(error);
    };
  }

  bool await_ready() const { return false; }
  void await_suspend(std::coroutine_handle<> waiter);
  // The first operation's result, asio::error::timed_out or asio::error::operation_aborted.
  std::error_code await_resume() const { return *outcome_; }

 private:
  void start_timer();
  void end(std::error_code outcome);

  AsioLoop& loop_;
  asio::steady_timer timer_;
  const SteadyTime deadline_;
  const std::atomic<bool>* const cancelled_;
  const std::function<void()> cancel_;
  size_t operations_ = 0;
  bool is_timing_ = false;
  std::optional<std::error_code> outcome_;
  std::coroutine_handle<> waiter_;
};

}  // namespace ringlet::client
