// A request is identified by the address of its context.
#include "core/storage/sstable/large_blocks.h"

#include <algorithm>

#include "core/base/limits.h"

namespace ringlet {

Task<Status> admit_large_block(ByteSemaphore& memory, size_t bytes, const RequestContext& context,
                               ByteSemaphore::Permit& permit) {
  permit.release();
  const Instant deadline = std::min(context.deadline, context.clock.now() + seconds(kReadTurnSecondsMax));
  const ByteSemaphore::Claim claim{.bytes = bytes, .owner = &context, .skips_queue = context.holds_answer_memory()};
  permit = co_await memory.acquire(claim, deadline);
  if (permit) co_return Status{};
  co_return fail(Errc::overloaded, "concurrent reads of large rows are using all the memory for them: try again later");
}

}  // namespace ringlet
