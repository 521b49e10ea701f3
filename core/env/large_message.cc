// The wait for the memory of a large reply.
#include "core/env/large_message.h"

namespace ringlet {

Task<Status> LargeMessage::admit(size_t row_bytes, const RequestContext& context) {
  if (memory_ == nullptr || permit_) co_return Status{};
  Executor& caller = *Executor::current();
  co_await home_.hop();
  permit_ = co_await memory_->acquire({row_bytes}, context.deadline);
  co_await caller.hop();
  if (permit_) co_return Status{};
  co_return fail(Errc::overloaded, "timed out waiting for earlier large messages between nodes: try again later");
}

Task<Status> NoLargeRows::admit(size_t row_bytes, const RequestContext& /*context*/) {
  MUST(row_bytes > 0);
  rejected_bytes_ = row_bytes;
  co_return fail(Errc::would_block, "the row is large");
}

}  // namespace ringlet
