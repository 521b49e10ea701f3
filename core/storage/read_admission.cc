// The time limit and the errors of a read that waits for memory.
#include "core/storage/read_admission.h"

#include <algorithm>

#include "core/base/limits.h"

namespace ringlet {

Task<Result<ByteSemaphore::Permit>> admit_read(ByteSemaphore& memory, size_t bytes, size_t files,
                                               const RequestContext& context, uint64_t& rejected) {
  if (bytes > kReadAloneTimes * memory.capacity()) {
    ++rejected;
    co_return fail(
        Errc::overloaded,
        "the read needs " + std::to_string(files) +
            " files open at once, which exceeds the available memory: compact the table, or increase --memory");
  }
  const Instant deadline = std::min(context.deadline, context.clock.now() + seconds(kReadTurnSecondsMax));
  if (auto permit = co_await memory.acquire({bytes}, deadline)) co_return permit;
  ++rejected;
  co_return fail(Errc::overloaded, "concurrent reads are using all the memory for reads: try again later");
}

}  // namespace ringlet
