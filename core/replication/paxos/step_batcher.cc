// A pending step lives in the frame of its sender, which the batch resumes.
#include "core/replication/paxos/step_batcher.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/replication/rpc/batcher.h"
#include "core/replication/rpc/earlier_releases.h"

namespace ringlet {
namespace {

constexpr size_t kStepBatchBytes = size_t{32} << 10;  // a batch ends with the step that reaches this

}  // namespace

struct StepBatcher::Pending {
  const RingNode& peer;
  const ReplicatedRequest& step;
  Instant deadline;
  bool alone = false;
  std::coroutine_handle<> sender{};
  Result<paxos::Answer>* outcome = nullptr;  // valid while the batch resumes the sender

  bool await_ready() const { return false; }
  void await_suspend(std::coroutine_handle<> handle) { sender = handle; }
  Result<paxos::Answer> await_resume() const { return std::move(*outcome); }
};

struct StepBatcher::Batch {
  using Owner = PeerClient;
  explicit Batch(PeerClient& owner) : peers(owner) {}
  bool takes(const Pending& next) const;
  Bytes encode() const;
  PeerCall<PaxosAnswers> call();
  Task<void> run();

  PeerClient& peers;
  std::vector<Pending*> steps;
  size_t bytes = 0;
  Instant earliest, latest;  // of the deadlines
};

bool StepBatcher::Batch::takes(const Pending& next) const {
  return !next.alone && steps.size() < kPaxosStepsMax && bytes < kStepBatchBytes &&
         next.step.known == steps.front()->step.known &&
         std::max(latest, next.deadline) - std::min(earliest, next.deadline) <= kStepDeadlinesApart;
}

Bytes StepBatcher::Batch::encode() const {
  const ReplicatedRequest& first = steps.front()->step;
  MUST(!first.step.empty() || steps.size() == 1);
  if (first.step.empty()) return encode_lone_paxos_step(first.known, first.request);
  std::vector<BytesView> all;
  all.reserve(steps.size());
  for (const Pending* pending : steps) all.emplace_back(pending->step.step);
  return encode_paxos_steps(first.known, all);
}

PeerCall<PaxosAnswers> StepBatcher::Batch::call() {
  const Pending& first = *steps.front();
  if (!first.step.step.empty())
    return peers.call<PaxosAnswers>(first.peer, with_trace(encode(), first.step.trace), latest);
  return peers.call<PaxosAnswers>(
      first.peer, first.step.large_message.get([&] { return with_trace(encode(), first.step.trace); }), latest);
}

Task<void> StepBatcher::Batch::run() {
  MUST(!steps.empty());
  auto reply = co_await call();
  if (reply && reply->answers.size() != steps.size()) reply = unexpected_reply();
  if (!reply) {
    co_await Executor::current()->yield();  // the call may have failed before a sender has suspended
    reply = PaxosAnswers{std::vector<Result<paxos::Answer>>(steps.size(), fail(reply.error()))};
  }
  for (size_t i = 0; i < steps.size(); ++i) {
    MUST(steps[i]->sender != nullptr);
    steps[i]->outcome = &reply->answers[PLANTED(paxos_answers_swapped) ? steps.size() - 1 - i : i];
    std::exchange(steps[i]->sender, nullptr).resume();
  }
  steps.clear();
  bytes = 0;
}

StepBatcher::StepBatcher(ShardContext& context, PeerClient& peers)
    : context_(context), peers_(peers), batches_(std::make_unique<Batcher<Batch>>(context.background, peers)) {}
StepBatcher::~StepBatcher() = default;

bool StepBatcher::is_enabled() const { return !speaks_version4(context_); }

Task<Result<paxos::Answer>> StepBatcher::send(const RingNode& peer, const ReplicatedRequest& step, Instant deadline) {
  if (!is_enabled()) co_return co_await send_version4_step(peers_, peer, step.known, step.request, deadline);
  const paxos::Request::Kind kind = step.request.kind;
  if (step.step.empty() && step.request.proposal.update.bytes() <= kLargeRequestBytes)
    step.step = encode_paxos_step(step.request);
  const bool is_large = step.step.empty() || step.step.size() > paxos::kSmallBytes;
  Lane& lane = lanes_.try_emplace({peer.id, paxos::Request::is_of_acceptors(kind)}, Lane{lanes_.size()}).first->second;
  if (lane.steps >= kPeerRequestsMax)
    co_return fail(Errc::overloaded, "too many requests in flight to " + peer.address);
  for (Pending pending{peer, step, deadline, is_large || step.trace.has_value()};; pending.alone = true) {
    ++lane.steps;
    add(lane.destination, pending);
    Result<paxos::Answer> outcome = co_await pending;
    --lane.steps;
    if (outcome) co_return outcome;
    Errc& code = outcome.error().code;
    // A ring change cancels the whole batch, and a commit can be repeated under the new ring.
    if (code == Errc::cancelled && kind >= paxos::Request::Kind::commit) code = Errc::stale_ring;
    if (code != Errc::would_block) co_return outcome;
    if (pending.alone) co_return unexpected_reply();
  }
}

void StepBatcher::add(size_t destination, Pending& pending) {
  Batch* batch = batches_->find(destination);
  if (batch == nullptr || !batch->takes(pending)) {
    batch = &batches_->open(destination);
    batch->earliest = batch->latest = pending.deadline;
  }
  batch->steps.push_back(&pending);
  batch->bytes += pending.step.step.size();
  batch->earliest = std::min(batch->earliest, pending.deadline);
  batch->latest = std::max(batch->latest, pending.deadline);
  if (pending.alone) batches_->flush(destination);
}

}  // namespace ringlet
