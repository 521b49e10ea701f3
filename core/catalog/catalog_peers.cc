// The catalog's side that other members of the ring see: time for Raft, and its messages. Each is a request whose answer is only a receipt,
// since Raft answers with messages of its own; what is lost or late does no harm.
//
// A node hears only those whom its ring names, and gives others no receipt. One that was away while the leader joined would never learn of
// the leader, or of anything since: so a leader that gets no receipt hands its leadership to another voter.
#include <vector>

#include "core/base/ring_limits.h"
#include "core/catalog/catalog.h"
#include "core/env/run_on.h"

namespace ringlet {
namespace {

constexpr const char* kReceipt = "\1";
constexpr int64_t kHandOverEverySeconds = 4;
constexpr uint64_t kTicksBetweenPings = 20, kTicksBetweenCalmPings = 600, kTicksBetweenHistoryWrites = 10;
constexpr Duration kTickOverdueAfter = millis(700);
constexpr const char* kPing = "?";  // no Raft message, so it only gets a receipt

// Each of the other voters in turn, since one may be dead, or as new as this node. None for most of the time, in which the ring can work.
std::optional<NodeId> heir_at(Instant now, const raft::Members& members, const NodeId& self, const NodeId& behind) {
  std::vector<NodeId> others(members.voters.begin(), members.voters.end());
  std::erase(others, self);
  std::erase(others, behind);
  const int64_t second = now.nanos / seconds(1).nanos;
  if (others.empty() || second % kHandOverEverySeconds != 0) return std::nullopt;
  return others[static_cast<size_t>(second / kHandOverEverySeconds) % others.size()];
}

}  // namespace

void Catalog::begin() { behind_.spawn(keep_time()); }

Task<void> Catalog::stop() {
  stopping_ = true;
  pace_.notify_all();
  news_.notify_all();
  co_await steps_.acquire();  // a step that is under way may still have something to send
  steps_.release();
  co_await behind_.join();
}

// A node that is alone needs no time: it is woken when somebody else becomes a member.
Task<void> Catalog::keep_time() {
  for (uint64_t ticks = 0; !stopping_; ++ticks) {
    const bool is_calm = calm_ && calm_() == RaftCalm::calm;
    // Followers send each other nothing until an election, and opening a connection to a distant witness would then take too long.
    if (ticks % (is_calm ? kTicksBetweenCalmPings : kTicksBetweenPings) == 0 && state_.ring && state_.ring->witness() &&
        !leads())
      for (const NodeId& voter : members_.voters)
        if (voter != self_ && voter != leader_ && (!may_send_ || may_send_(voter)))
          behind_.spawn(deliver(voter, kPing));
    if (raft_ && raft_->is_alone()) {
      co_await pace_.wait();
      continue;
    }
    const bool woken = co_await pace_.wait_until(env_.clock.now() + millis(kRaftTickMillis));
    // A leader goes on with its heartbeats until the followers have had time to see that they may rest.
    const bool rests = calm_ && !is_frozen() && calm_() >= (leads() ? RaftCalm::calm : RaftCalm::settled);
    if (!woken) std::ignore = co_await take(rests ? raft::Input(raft::Rest{}) : raft::Input(raft::Tick{}));
    ticked_at_ = env_.clock.now();
    if (ticks % kTicksBetweenHistoryWrites == 0 && history_stored_through_ != history_.newest().applied.index)
      behind_.spawn(store_history());
  }
}

bool Catalog::leads_and_ticks() const { return leads() && env_.clock.now() - ticked_at_ < kTickOverdueAfter; }

// After a failure the next entry tries again. Until then, a restart only forgets some positions that could have shown a divergence.
Task<void> Catalog::store_history() {
  history_stored_through_ = history_.newest().applied.index;
  std::ignore = co_await local_.set_setting(kHistorySetting, history_.encode());
}

Task<Status> Catalog::take(raft::Input input) {
  co_await steps_.acquire();
  Status done = co_await step(std::move(input));
  steps_.release();
  if (in_force_.schema != state_.schema && !is_carrying_out_) behind_.spawn(carry_out_committed());
  co_return done;
}

Task<Bytes> Catalog::hear(PeerRequest request) {
  bool is_readable = true;
  const auto receive = [&]() -> Task<void> {
    auto message = raft::decode_message(request.bytes);
    is_readable = !message || filter_ == nullptr || filter_->after_receive(*message);
    if (message && is_readable && !stopping_ && heard_ < kRaftHeardMax) {
      ++heard_;
      (void)co_await take(raft::Received{request.from, *std::move(message)});
      --heard_;
    }
  };
  co_await run_on(owner_, receive);
  co_return is_readable ? Bytes(kReceipt) : Bytes();
}

Task<void> Catalog::wait_for_news(Instant deadline) { (void)co_await news_.wait_until(deadline); }

Task<Status> Catalog::change_members(raft::Members members) {
  co_return co_await take(raft::ChangeMembers{std::move(members)});
}

void Catalog::post(raft::Outgoing outgoing) {
  if (may_send_ && !may_send_(outgoing.to)) return;
  if (auto* snapshot = std::get_if<raft::Snapshot>(&outgoing.message.body)) {
    ByteWriter state(snapshot->state);
    encode_catalog_snapshot(state_, state);
  }
  if (filter_ != nullptr && !filter_->before_send(outgoing.to, state_, outgoing.message)) return;
  Bytes bytes;
  ByteWriter out(bytes);
  encode_message(outgoing.message, out);
  behind_.spawn(deliver(outgoing.to, std::move(bytes)));
}

Task<void> Catalog::deliver(NodeId to, Bytes message) {
  const auto whole_mebibytes = static_cast<int64_t>(message.size() >> 20);  // of a large snapshot
  const Instant deadline = env_.clock.now() + millis(kRaftMessageMillisMax * (1 + whole_mebibytes));
  const auto answer = co_await env_.net.call(to, Traffic::control, std::move(message), deadline);
  if (!answer || *answer == kReceipt || !leads() || stopping_) co_return;
  if (const auto heir = heir_at(env_.clock.now(), members_, self_, to)) (void)co_await take(raft::HandOver{*heir});
}

}  // namespace ringlet
