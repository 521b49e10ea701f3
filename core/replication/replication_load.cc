// The wait for the memory of large writes and pages.
#include "core/replication/replication_load.h"

#include "core/replication/rules/quorum.h"

namespace ringlet {

Task<Result<ByteSemaphore::Permit>> ReplicationLoad::admit(ByteSemaphore::Claim claim, Instant deadline) {
  if (auto permit = co_await large_requests_.acquire(claim, deadline)) co_return permit;
  co_return timed_out(0, 1, "timed out waiting for earlier large requests");
}

Task<Status> PagePermit::acquire(PageCommand& command, Instant deadline, const void* owner) {
  permit_.release();
  const size_t recent_bytes = load_.expected_page_bytes(command.table, command.range.one_partition);
  const size_t bytes = std::max(recent_bytes == 0 ? kPeerPageBytes : recent_bytes, needed_bytes_);
  command.bytes_max = admitted_bytes_ = std::max(bytes + bytes / 4, kOrdinaryPageBytesMax);
  if (bytes <= free_bytes_) co_return Status{};
  const ByteSemaphore::Claim claim{.bytes = ReplicationLoad::kCopiesOfPage * bytes, .owner = owner};
  CO_TRY(permit_, co_await load_.admit(claim, deadline));
  co_return Status{};
}

// The claim grows with each attempt, even if smaller pages of other reads have lowered the estimate meanwhile.
bool PagePermit::is_too_small(const Error& error) {
  if (error.code != Errc::would_block) return false;
  needed_bytes_ = 2 * admitted_bytes_;
  return true;
}

void PagePermit::record(const PageCommand& command, size_t page_bytes) {
  load_.record_page(command.table, command.range.one_partition, page_bytes);
  needed_bytes_ = 0;
}

}  // namespace ringlet
