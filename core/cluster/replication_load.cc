// The capacity for large writes and pages, and the wait for it.
#include "core/cluster/replication_load.h"

#include "core/ring/quorum.h"

namespace ringlet {
namespace {

size_t capacity_of(const ShardContext& context) {
  constexpr size_t kShareOfMemory = 40;  // about an eighth of the memory for requests
  return context.member.info.memory_bytes / kShareOfMemory / context.shards.count();
}

Task<Result<ByteSemaphore::Permit>> admit(ByteSemaphore& memory, size_t bytes, const RequestContext& context) {
  if (bytes == 0 || context.memory == nullptr) co_return ByteSemaphore::Permit();
  if (auto permit = co_await memory.acquire({bytes}, context.deadline)) co_return permit;
  co_return timed_out(0, 1, "timed out waiting for earlier large requests");
}

}  // namespace

ReplicationLoad::ReplicationLoad(const ShardContext& context)
    : large_writes_(context.shard().executor, capacity_of(context)),
      large_pages_(context.shard().executor, capacity_of(context)) {}

Task<Result<ByteSemaphore::Permit>> ReplicationLoad::admit_write(size_t bytes, size_t copies,
                                                                 const RequestContext& context) {
  return admit(large_writes_, bytes > kSmallWriteBytesMax ? copies * bytes : 0, context);
}

Task<Result<ByteSemaphore::Permit>> ReplicationLoad::admit_page(size_t bytes, const RequestContext& context) {
  return admit(large_pages_, bytes > kSmallReadBytesMax ? bytes : 0, context);
}

}  // namespace ringlet
