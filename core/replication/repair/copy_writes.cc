// Sends the mutations a bounded number at a time. The first failure ends the sending, and finish() returns that failure.
#include "core/replication/repair/copy_writes.h"

#include "core/replication/stamp_gossip.h"

#include "core/base/ring_limits.h"

namespace ringlet {

struct CopyWrites::Told final : CopyWaiter {
  explicit Told(CopyWrites& of) : writes(of) {}
  void copied(NodeIndex, const Result<Timestamp>& written) override {
    if (!written && writes.problem_) writes.problem_ = fail(written.error());
    writes.under_way_.leave();
  }
  CopyWrites& writes;
};

Task<void> CopyWrites::send(const RingNode& to, std::vector<Mutation> mutations) {
  if (mutations.empty()) co_return;
  if (Status known = co_await replicas_.view().wait_for_peer_schema(deadline_); !known) problem_ = std::move(known);
  if (const CopyObserver& observe = replicas_.member().before_copy; observe && traffic_ == Traffic::bulk)
    co_await observe(to.id, mutations);
  const auto told = std::make_shared<Told>(*this);
  for (Mutation& mutation : mutations) {
    if (under_way_.running() >= kCopyWritesAtOnce) co_await under_way_.join();
    if (!problem_) co_return;
    mark_clock_stamps(replicas_.context(), mutation);
    const auto peer = replicas_.is_self(to) ? std::nullopt : replicas_.ring()->find(to.id);
    if (peer) {
      under_way_.enter();
      replicas_.peer_writes().send(*peer, std::exchange(mutation, {}), deadline_, traffic_, told);
    } else {
      under_way_.spawn(write(to, std::move(mutation)));
    }
  }
}

Task<void> CopyWrites::write(const RingNode& to, Mutation mutation) {
  const Status written = co_await replicas_.write(to, mutation, deadline_, traffic_);
  if (!written && problem_) problem_ = fail(written.error());
}

Task<Status> CopyWrites::finish() {
  co_await under_way_.join();
  co_return problem_;
}

}  // namespace ringlet
