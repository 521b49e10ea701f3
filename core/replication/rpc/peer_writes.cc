// Each connection to a peer, data or bulk, is one destination of the batcher.
#include "core/replication/rpc/peer_writes.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/replication/replicas.h"
#include "core/replication/rpc/batcher.h"
#include "core/replication/rpc/earlier_releases.h"
#include "core/replication/rpc/row_questions.h"

namespace ringlet {
namespace {

struct WriteRoute {
  RingRef ring;
  NodeIndex peer{};
  Traffic traffic = Traffic::data;
  Instant deadline{};

  bool is_current(const Replicas& replicas) const { return ring->version() == replicas.ring()->version(); }
};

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

  // The batch of one write that may wait. `first_reply` is set if the write was left out of an earlier batch. That reply counts: by now
  // the peer would call the write late because of those that were sent after it.
  static void send_alone(Replicas& replicas, WriteRoute route, const Mutation& mutation,
                         std::optional<Timestamp> first_reply, std::shared_ptr<CopyWaiter> waiter,
                         SharedMessage* shared = nullptr, const std::optional<Uuid>& trace = {}) {
    auto batch = std::make_unique<Batch>(replicas);
    batch->begin(std::move(route));
    batch->waiters_.push_back(std::move(waiter));
    batch->first_reply_ = first_reply;
    const KnownVersions known = replicas.view().known();
    batch->is_version4_ = speaks_version4(replicas.context());
    const auto encode = [&] {
      return batch->is_version4_ ? encode_write(known, mutation) : with_trace(encode_one_write(known, mutation), trace);
    };
    batch->lone_message_ = shared != nullptr ? shared->get(encode) : std::make_shared<const Bytes>(encode());
    const auto run = [](std::unique_ptr<Batch> own) -> Task<void> { co_await own->run(); };
    replicas.behind().spawn(run(std::move(batch)));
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
    Result<WritesTaken> taken = co_await exchange();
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
  Task<Result<WritesTaken>> exchange() {
    if (!route_.is_current(replicas_)) co_return fail(Errc::stale_ring, "the ring has changed");
    const RingNode& peer = route_.ring->node(route_.peer);
    PeerClient& peers = replicas_.peers();
    if (is_version4_)
      co_return co_await send_version4_write(peers, peer, std::move(lone_message_), route_.deadline, route_.traffic);
    if (lone_message_)
      co_return co_await peers.call<WritesTaken>(peer, std::move(lone_message_), route_.deadline, route_.traffic);
    co_return co_await peers.call<WritesTaken>(peer, encode_writes(replicas_.view().known(), mutations_),
                                               route_.deadline, route_.traffic);
  }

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
        waiter->copied(route_.peer, first_reply_.value_or(remark.above));
      } else if (mutations_.empty()) {
        waiter->copied(route_.peer, unexpected_reply());
      } else {
        const auto mutation = decode_mutation(encoded);
        MUST(mutation.has_value());
        send_alone(replicas_, route_, *mutation, remark.above, std::move(waiter));
      }
    }
  }

  Replicas& replicas_;
  WriteRoute route_;  // with the latest of the deadlines
  Instant earliest_{};
  Bytes mutations_, scratch_;
  SharedBytes lone_message_;  // of send_alone(), instead of mutations_
  std::optional<Timestamp> first_reply_;
  bool is_version4_ = false;
  std::vector<std::shared_ptr<CopyWaiter>> waiters_;
};

PeerWrites::PeerWrites(Replicas& replicas)
    : replicas_(replicas), batcher_(std::make_unique<Batcher<Batch>>(replicas.behind(), replicas)) {}
PeerWrites::~PeerWrites() = default;

void PeerWrites::flush(NodeIndex peer) { batcher_->flush(2 * size_t{peer.raw}); }

void PeerWrites::send(NodeIndex peer, const Mutation& mutation, Instant deadline, Traffic traffic,
                      std::shared_ptr<CopyWaiter> waiter, SharedMessage* shared, const std::optional<Uuid>& trace) {
  MUST(traffic != Traffic::control);
  const size_t destination = 2 * size_t{peer.raw} + (traffic == Traffic::bulk ? 1 : 0);
  if (!is_small(mutation) || trace) {
    batcher_->flush(destination);
    return Batch::send_alone(replicas_, {replicas_.ring(), peer, traffic, deadline}, mutation, std::nullopt,
                             std::move(waiter), shared, trace);
  }
  Batch* batch = batcher_->find(destination);
  if (batch == nullptr || !batch->accepts(deadline)) {
    batch = &batcher_->open(destination);
    batch->begin({replicas_.ring(), peer, traffic, deadline});
  }
  batch->add(mutation, deadline, std::move(waiter));
}

}  // namespace ringlet
