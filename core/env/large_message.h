// LargeMessage: the memory of one request from a peer, if the request or its reply is large. The transport reserves it before it reads a
// large request. The service reserves it through RequestContext::large_rows before it loads a large row for the reply.
//
// Always holds
//   - a request has at most one permit, which the transport keeps until the reply has been sent
//   - the permit is acquired and released on the executor that created this object
#pragma once

#include "core/env/byte_semaphore.h"
#include "core/env/request_context.h"

namespace ringlet {

class LargeMessage final : public LargeRowGate {
 public:
  // `memory` is null if there is no limit. `permit` is that of a large request.
  LargeMessage(ByteSemaphore* memory, ByteSemaphore::Permit permit)
      : memory_(memory), home_(*Executor::current()), permit_(std::move(permit)) {}

  Task<Status> admit(size_t row_bytes, const RequestContext& context) override;
  ByteSemaphore::Permit take_permit() { return std::move(permit_); }

 private:
  ByteSemaphore* const memory_;
  Executor& home_;
  ByteSemaphore::Permit permit_;
};

// Rejects every large row with Errc::would_block, for work that holds a lock or shares a message and therefore must not wait.
class NoLargeRows final : public LargeRowGate {
 public:
  Task<Status> admit(size_t row_bytes, const RequestContext& context) override;
  size_t rejected_bytes() const { return rejected_bytes_; }  // 0: no large row was met

 private:
  size_t rejected_bytes_ = 0;
};

}  // namespace ringlet
