// Each connection to a peer, data or bulk, is one destination of the batcher.
#include "core/cluster/rpc/peer_writes.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/cluster/replicas.h"
#include "core/cluster/rpc/batcher.h"
#include "core/cluster/rpc/row_questions.h"

namespace ringlet {
namespace {

struct WriteRoute {
  RingRef ring;
  NodeIndex peer{};
  Traffic traffic = Traffic::data;
  Instant deadline{};

  bool is_current(const Replicas& replicas) const { return ring->version() == replicas.ring()->version(); }
};

std::unexpected<Error> ring_has_changed() { return fail(Errc::stale_ring, "the ring has changed"); }

// `first_reply` is set for a write that was left out of its batch. That reply counts: by now the peer would call the write late because of
// those that were sent after it.
Task<void> send_unbatched(Replicas& replicas, WriteRoute route, Bytes message, std::optional<Timestamp> first_reply,
                          std::shared_ptr<CopyWaiter> waiter) {
  Result<std::variant<Done, Late>> reply;
  if (route.is_current(replicas))
    reply = co_await replicas.peers().call<Done, Late>(route.ring->node(route.peer), std::move(message), route.deadline,
                                                       route.traffic);
  else
    reply = ring_has_changed();
  if (!reply) {
    co_await Executor::current()->yield();  // the call may have failed without suspending
    co_return waiter->copied(route.peer, fail(std::move(reply).error()));
  }
  const Late* late = std::get_if<Late>(&*reply);
  waiter->copied(route.peer, first_reply.value_or(late != nullptr ? late->above : kNoTimestamp));
}

}  // namespace

class PeerWrites::Batch {
 public:
  using Owner = Replicas;
  explicit Batch(Replicas& replicas) : replicas_(replicas) {}

  void begin(WriteRoute route) {
    MUST(waiters_.empty());
    route_ = std::move(route);
    earliest_ = route_.deadline;
  }

  bool accepts(Instant deadline) const {
    return route_.ring == replicas_.ring() && waiters_.size() < kTripRequestsMax && mutations_.size() < kTripBytes &&
           std::max(route_.deadline, deadline) - std::min(earliest_, deadline) <= millis(kTripDeadlinesApartMillis);
  }

  void add(const Mutation& mutation, Instant deadline, std::shared_ptr<CopyWaiter> waiter) {
    earliest_ = std::min(earliest_, deadline);
    route_.deadline = std::max(route_.deadline, deadline);
    scratch_.clear();
    ByteWriter encoded(scratch_);
    encode_mutation(mutation, encoded);
    ByteWriter(mutations_).sized_bytes(scratch_);
    waiters_.push_back(std::move(waiter));
  }

  Task<void> run() {
    Result<WritesTaken> taken;
    if (route_.is_current(replicas_))
      taken = co_await replicas_.peers().call<WritesTaken>(route_.ring->node(route_.peer),
                                                           encode_writes(replicas_.view().known(), mutations_),
                                                           route_.deadline, route_.traffic);
    else
      taken = ring_has_changed();
    if (taken) {
      notify(taken->remarks);
    } else {
      co_await Executor::current()->yield();  // the call may have failed without suspending
      const Result<Timestamp> failed = fail(std::move(taken).error());
      for (const auto& waiter : waiters_) waiter->copied(route_.peer, failed);
    }
    waiters_.clear();
    mutations_.clear();
    if (mutations_.capacity() > kTripBytes / 2) Bytes().swap(mutations_);
  }

 private:
  void notify(std::span<const WriteRemark> remarks) {
    ByteReader mutations(mutations_);
    for (size_t number = 0; number < waiters_.size(); ++number) {
      const BytesView encoded = mutations.sized_bytes();
      WriteRemark remark;
      if (!remarks.empty() && remarks.front().number == number && !PLANTED(remark_on_write_ignored)) {
        remark = remarks.front();
        remarks = remarks.subspan(1);
      }
      std::shared_ptr<CopyWaiter> waiter = std::move(waiters_[number]);
      if (!remark.is_left_out) {
        waiter->copied(route_.peer, remark.above);
        continue;
      }
      const auto mutation = decode_mutation(encoded);
      MUST(mutation.has_value());
      replicas_.behind().spawn(send_unbatched(replicas_, route_, encode_write(replicas_.view().known(), *mutation),
                                              remark.above, std::move(waiter)));
    }
  }

  Replicas& replicas_;
  WriteRoute route_;  // with the latest of the deadlines
  Instant earliest_{};
  Bytes mutations_, scratch_;
  std::vector<std::shared_ptr<CopyWaiter>> waiters_;
};

PeerWrites::PeerWrites(Replicas& replicas)
    : replicas_(replicas), batcher_(std::make_unique<Batcher<Batch>>(replicas.behind(), replicas)) {}
PeerWrites::~PeerWrites() = default;

void PeerWrites::send(NodeIndex peer, const Mutation& mutation, Instant deadline, Traffic traffic,
                      std::shared_ptr<CopyWaiter> waiter) {
  MUST(traffic != Traffic::control);
  const size_t destination = 2 * size_t{peer.raw} + (traffic == Traffic::bulk ? 1 : 0);
  if (!is_small(mutation)) {
    batcher_->flush(destination);
    return replicas_.behind().spawn(send_unbatched(replicas_, {replicas_.ring(), peer, traffic, deadline},
                                                   encode_write(replicas_.view().known(), mutation), std::nullopt,
                                                   std::move(waiter)));
  }
  Batch* batch = batcher_->find(destination);
  if (batch == nullptr || !batch->accepts(deadline)) {
    batch = &batcher_->open(destination);
    batch->begin({replicas_.ring(), peer, traffic, deadline});
  }
  batch->add(mutation, deadline, std::move(waiter));
}

}  // namespace ringlet
