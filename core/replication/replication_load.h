// ReplicationLoad: accounts for the memory that one shard's replication holds beyond what its client requests were charged for.
//
// Every byte that is added is removed once, by the code that added it. Used only on the shard's executor.
#pragma once

#include <algorithm>
#include <array>
#include <map>

#include "core/env/byte_semaphore.h"
#include "core/replication/replica_page.h"
#include "core/replication/shard_context.h"

namespace ringlet {

class ReplicationLoad {
 public:
  explicit ReplicationLoad(const ShardContext& context) : large_requests_(context.member.large_requests) {}

  // Writes that a peer has not yet acknowledged although their clients have a response. kPeerLagBytesMax applies to each peer.
  const std::map<NodeId, size_t>& lag_bytes() const { return lag_bytes_; }
  void add_lag(const NodeId& peer, size_t bytes) { lag_bytes_[peer] += bytes; }
  void remove_lag(const NodeId& peer, size_t bytes) { subtract(lag_bytes_[peer], bytes); }

  // Read repairs in flight. kRepairBehindBytesMax applies to their sum.
  size_t repair_bytes() const { return repair_bytes_; }
  void add_repair(size_t bytes) { repair_bytes_ += bytes; }
  void remove_repair(size_t bytes) { subtract(repair_bytes_, bytes); }

  // A decaying maximum of the table's recent page sizes, or 0 before its first read. Tables may share an estimate.
  size_t expected_page_bytes(const TableId& table, bool one_partition) const {
    return page_bytes_[slot_of(table, one_partition)];
  }
  void record_page(const TableId& table, bool one_partition, size_t bytes) {
    size_t& expected = page_bytes_[slot_of(table, one_partition)];
    expected = std::max(bytes + 1, expected - expected / 8);
  }
  // A read of the partition may return as much as was written.
  void record_large_write(const TableId& table, size_t bytes) {
    size_t& expected = page_bytes_[slot_of(table, true)];
    expected = std::max(expected, bytes);
  }

  // A large write or page is in memory several times on its way between nodes, and needs a permit for those copies: a write once for each
  // peer, and a page from each replica that was asked, as merged, and as a repair. Errc::timeout at the deadline.
  static constexpr size_t kCopiesOfWrite = 2, kCopiesOfPage = 4;
  Task<Result<ByteSemaphore::Permit>> admit(ByteSemaphore::Claim claim, Instant deadline);
  // The copies stay in memory until the last replica has responded, so a permit is held this long for one that is slower than the quorum.
  static constexpr Duration kStragglerWait = seconds(2);

 private:
  static size_t slot_of(const TableId& table, bool one_partition) {
    return 2 * static_cast<size_t>(table.raw[3] ^ table.raw[15]) + (one_partition ? 1 : 0);
  }
  static void subtract(size_t& total, size_t bytes) {
    MUST(bytes <= total);
    total -= bytes;
  }

  std::map<NodeId, size_t> lag_bytes_;
  size_t repair_bytes_ = 0;
  std::array<size_t, 512> page_bytes_{};
  ByteSemaphore& large_requests_;
};

// The permit of a read that fetches one page after the other. A page's size is not known before it arrives, so the read is admitted for the
// expected size. Replicas::read() drops a page that is much larger and gives Errc::would_block, and the read is then admitted again.
class PagePermit {
 public:
  // `free_bytes`: pages that are expected to be no larger need no permit.
  PagePermit(ReplicationLoad& load, size_t free_bytes) : load_(load), free_bytes_(free_bytes) {}

  // Releases the last permit, and sets `bytes_max`. `owner` is that of ByteSemaphore::Claim.
  Task<Status> acquire(PageCommand& command, Instant deadline, const void* owner = nullptr);
  bool is_too_small(const Error& error);  // true: acquire() again, and repeat the command
  void record(const PageCommand& command, size_t page_bytes);
  void release() { permit_.release(); }

 private:
  ReplicationLoad& load_;
  const size_t free_bytes_;
  size_t admitted_bytes_ = 0, needed_bytes_ = 0;
  ByteSemaphore::Permit permit_;
};

}  // namespace ringlet
