// IdleClose: ends a connection that has not been used for a while, so that its keep-alive probes stop. Until then it can
// send pings. On the stream's loop.
#pragma once

#include <memory>

#include <functional>
#include "core/env/executor.h"
#include "net/transport/stream.h"

namespace ringlet::client {

class IdleClose {
 public:
  struct Pings {
    Instant next;
    Duration every;
    std::function<bool()> send;  // false: the connection cannot be used any more
  };

  IdleClose(Stream& stream, Instant when, Pings pings = {kNever, {}, {}});  // the stream outlives it
  IdleClose(const IdleClose&) = delete;
  ~IdleClose();  // does not wait
  bool has_closed() const { return has_closed_; }

 private:
  void start_timer();
  void on_timer();

  Stream& stream_;
  const Instant when_;
  Pings pings_;
  Executor& loop_;
  const std::shared_ptr<std::function<void()>> action_;  // a timer that has fired may run after the destructor
  std::coroutine_handle<> waiting_;
  TimerId timer_{};
  bool has_closed_ = false;
};

}  // namespace ringlet::client
