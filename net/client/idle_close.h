// IdleClose: ends a connection that has not been used for a while, so that its keep-alive probes stop. On the stream's loop.
#pragma once

#include <memory>

#include "core/env/executor.h"
#include "net/transport/stream.h"

namespace ringlet::client {

class IdleClose {
 public:
  IdleClose(Stream& stream, Instant when);  // the stream outlives it
  IdleClose(const IdleClose&) = delete;
  ~IdleClose();  // does not wait
  bool has_closed() const { return *stream_ == nullptr; }

 private:
  const std::shared_ptr<Stream*> stream_;  // a timer that has fired may run after the destructor
  Executor& loop_;
  const std::coroutine_handle<> closing_;
  const TimerId timer_;
};

}  // namespace ringlet::client
