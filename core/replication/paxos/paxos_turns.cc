// A round asks the nearest quorum of the acceptors, and the others if one of those fails, refuses or is slow. A round belongs to its
// tasks, since the slowest may outlive the request.
#include "core/replication/paxos/paxos_turns.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"
#include "core/replication/page_merge.h"
#include "core/replication/quorum_page.h"
#include "core/replication/replica_trace.h"
#include "core/replication/stalled_nodes.h"

namespace ringlet {

constexpr Duration kSlowAcceptor = millis(50), kSlowAcceptorOfLarge = seconds(1);

struct PaxosTurns::Round {
  PlacementRef placement;
  Quorum quorum;
  ReplicatedRequest what;
  Instant deadline;
  std::vector<paxos::Acceptor> agreed{};
  std::optional<FragmentPage> rows{};  // if all who agreed sent the same
  bool has_failure = false;
  Timestamp stamp{0};
  paxos::Ballot highest{};
  size_t asking = 0;
  bool is_asking_self = false;
  size_t unanswered = 0, refused = 0;  // unanswered: they may have agreed
  std::string problem{};               // the first
  Event told{};
};

// The acceptor has done nothing.
static bool was_not_heard(Errc code) {
  return code == Errc::unavailable || code == Errc::stale_ring || code == Errc::overloaded || code == Errc::invalid;
}

PaxosTurns::PaxosTurns(Replicas& replicas, Mutation partition, Consistency serial,
                       std::optional<int64_t> client_default, const RequestContext& context)
    : replicas_(replicas),
      partition_(std::move(partition)),
      serial_(serial),
      client_default_(client_default),
      context_(context),
      deadline_(std::min(context.deadline, replicas.now() + seconds(kPeerSecondsMax))) {}

PaxosTurns::~PaxosTurns() {
  if (place_) replicas_.behind().spawn(leave(replicas_, *std::move(place_)));
}

Task<void> PaxosTurns::leave(Replicas& replicas, Place place) {
  const Ring& ring = place.placement->ring();
  const auto what = replicas.prepare({paxos::Request::Kind::leave, std::move(place.who), {}}, ring);
  (void)co_await replicas.ask(ring.node(place.keeper), what, replicas.now() + millis(kTurnMillisMax));
}

Status PaxosTurns::update_placement() {
  placement_ = replicas_.placement_of(partition_.table);
  return placement_ ? Status{} : fail(Errc::invalid, "the table was dropped or truncated");
}

size_t PaxosTurns::expected_bytes() const {
  return std::max(update_bytes_, replicas_.load().expected_page_bytes(partition_.table, true));
}

Task<Status> PaxosTurns::admit(size_t bytes) {
  const ByteSemaphore::Claim claim{.bytes = ReplicationLoad::kCopiesOfPage * bytes, .owner = &context_};
  auto permit = co_await replicas_.load().admit(claim, deadline_);
  if (!permit) co_return give_up(0, std::move(permit.error().detail));
  permit_ = *std::move(permit);
  co_return Status{};
}

// At the first replica that is not known to be silent, nor stalled if there is a choice: the same for all, as far as they know the same.
Task<Status> PaxosTurns::wait_in_line() {
  CO_TRY_STATUS(update_placement());
  const ReplicaNodes nodes = placement_->replicas_of(partition_.token);
  const Ring& ring = placement_->ring();
  const auto keeps_line = [&, quorum = acceptors(nodes)](NodeIndex node) {
    return quorum.counts(node) && !replicas_.health().is_silent(ring.node(node).id);
  };
  const auto is_prompt = [&](NodeIndex node) {
    return keeps_line(node) && !is_stalled(replicas_.context(), ring, node);
  };
  auto keeper = std::ranges::find_if(nodes.owners, is_prompt);
  if (keeper == nodes.owners.end()) keeper = std::ranges::find_if(nodes.owners, keeps_line);
  if (keeper == nodes.owners.end()) co_return Status{};
  const paxos::Ballot who = replicas_.ballots().next_above({});
  place_ = {placement_, *keeper, {{who, who}, partition_}};
  const ReplicatedRequest what = replicas_.prepare({paxos::Request::Kind::wait, place_->who, {}}, ring);
  while (replicas_.now() < deadline_) {
    const Instant patience = std::min(deadline_, replicas_.now() + millis(kTurnMillisMax));
    const auto answer = co_await replicas_.ask(ring.node(*keeper), what, patience);
    if (!answer && replicas_.now() >= patience && patience < deadline_) note_stalled(replicas_.context(), *keeper);
    if (!answer || answer->agrees) co_return Status{};
  }
  co_return give_up(0, "timed out waiting for earlier conditional writes to this partition");
}

Consistency PaxosTurns::read_level() const {
  return serial_ == Consistency::local_serial ? Consistency::local_quorum : Consistency::quorum;
}

Task<void> PaxosTurns::ask_one(Replicas& replicas, RoundRef round, NodeIndex from) {
  ++round->unanswered;
  ++round->asking;
  round->quorum.asked(from);
  const RingNode& acceptor = round->placement->ring().node(from);
  const bool is_self = replicas.is_self(acceptor);
  round->is_asking_self |= is_self;
  auto answer = co_await replicas.ask(acceptor, round->what, round->deadline);
  if (is_self) round->is_asking_self = false;
  MUST(round->unanswered > 0 && round->asking > 0);
  --round->asking;
  if (answer || was_not_heard(answer.error().code)) --round->unanswered;
  if (answer && answer->agrees) {
    round->stamp = std::max({round->stamp, answer->stamp, Timestamp{answer->acceptor.written.raw + 1}});
    if (round->agreed.empty())
      round->rows = std::move(answer->rows);
    else if (round->rows != answer->rows && !PLANTED(promised_rows_not_compared))
      round->rows.reset();
    if (const auto& accepted = answer->acceptor.accepted; accepted && !is_small(accepted->update))
      replicas.load().record_large_write(accepted->update.table, accepted->update.bytes());
    round->agreed.push_back(std::move(answer->acceptor));
    round->quorum.answered(from);
  } else {
    const Errc code =
        answer ? Errc::stale_ring : answer.error().code;  // stale_ring, cancelled: one of us knows a newer ring
    const bool is_newcomer =
        round->placement->ring().node(from).state == RingNode::State::joining;  // who is let off soon
    const bool may_agree_later = code == Errc::stale_ring || code == Errc::cancelled || is_newcomer ||
                                 !replicas.view().is_current(*round->placement) ||
                                 round->placement->ring().token_mover() != nullptr;
    if (may_agree_later) ++round->refused;
    if (answer) round->highest = std::max(round->highest, answer->acceptor.promised);
    if (!answer && round->problem.empty()) round->problem = answer.error().detail;
    const bool cannot_vouch =
        !answer && answer.error().payload.get<CannotVouch>() != nullptr;  // it did respond in time
    round->quorum.failed(from, cannot_vouch ? Errc::busy : code);
    round->has_failure = true;
  }
  if (round->has_failure || round->quorum.verdict() != Quorum::Verdict::wait) round->told.notify_all();
}

Task<Result<PaxosTurns::RoundRef>> PaxosTurns::ask(paxos::Request request) {
  const ReplicaNodes nodes = placement_->replicas_of(partition_.token);
  Quorum quorum = acceptors(nodes);
  const Status alive = quorum.check_alive(replicas_.health().alive(placement_->ring()));
  const bool asks_later = !alive && waits_for_newcomer(replicas_, *placement_, nodes, serial_);
  if (!alive && !asks_later) co_return fail(alive.error());
  ReplicatedRequest what = replicas_.prepare(std::move(request), placement_->ring());
  what.trace = traced_session(replicas_, &context_);
  const auto round = std::make_shared<Round>(placement_, std::move(quorum), std::move(what), deadline_);
  if (asks_later) co_return round;
  std::vector<NodeIndex> order = replicas_.in_order(placement_->ring(), nodes.owners);
  order.insert(order.end(), nodes.joining.begin(), nodes.joining.end());
  std::erase_if(order, [&](NodeIndex node) { return !round->quorum.counts(node); });
  round->agreed.reserve(order.size());
  const auto is_open = [&] { return round->quorum.verdict() == Quorum::Verdict::wait; };
  const bool is_large = std::max(expected_bytes(), round->what.request.proposal.update.bytes()) > kLargeRequestBytes;
  const bool asks_all = asks_all_ || !nodes.joining.empty() || (!is_large && replicas_.ballots().asks_all());
  for (size_t asked = 0; asked < order.size(); ++asked) {
    if (asked == round->quorum.required() && !asks_all) {
      const Instant slow = std::min(deadline_, replicas_.now() + (is_large ? kSlowAcceptorOfLarge : kSlowAcceptor));
      if (is_open() && !round->has_failure && !co_await round->told.wait_until(slow))
        replicas_.ballots().record_slow_round();
      if (!is_open()) break;
      asks_all_ = true;
    }
    replicas_.behind().spawn(ask_one(replicas_, round, order[asked]));
  }
  while (round->quorum.verdict() == Quorum::Verdict::wait) {
    // Where somebody refuses, a higher ballot gets further than waiting for who may be gone.
    const Instant soon = std::min(deadline_, replicas_.now() + millis(paxos::kPauseMillisMax));
    const bool may_change = round->refused > 0 || !nodes.joining.empty();
    if (co_await round->told.wait_until(may_change ? soon : deadline_)) continue;
    if (round->refused == 0 && replicas_.now() < deadline_ && replicas_.view().is_current(*placement_)) continue;
    if (!replicas_.view().is_current(*placement_)) ++round->refused;
    break;
  }
  if (is_large) co_await wait_for_stragglers(*round);
  MUST(round->agreed.size() >= round->quorum.received());
  highest_ = std::max(highest_, round->highest);
  // Neither enough who agree nor anybody who refuses: asking again at once would change nothing.
  if (round->quorum.verdict() != Quorum::Verdict::done && round->refused == 0) co_return too_few(*round);
  co_return round;
}

// A step that outlives its round keeps copies of the proposal that no permit covers, and this node's own step keeps the most.
Task<void> PaxosTurns::wait_for_stragglers(Round& round) const {
  const Instant now = replicas_.now();
  const Duration left = deadline_ - now;
  const Instant for_self = now + Duration{left.nanos / 2};
  const Instant for_peers = now + std::min(ReplicationLoad::kStragglerWait, Duration{left.nanos / 4});
  while (round.asking > 0 && co_await round.told.wait_until(round.is_asking_self ? for_self : for_peers)) {
  }
}

std::unexpected<Error> PaxosTurns::give_up(uint32_t received, std::string detail, bool outcome_unknown) const {
  return fail(
      Errc::timeout, std::move(detail),
      Timeout{
          .received = received, .required = required(), .consistency = serial_, .outcome_unknown = outcome_unknown});
}

std::unexpected<Error> PaxosTurns::too_few(const Round& round) const {
  auto late = round.quorum.timed_out(round.placement->ring(),
                                     std::to_string(round.quorum.received()) + " of " +
                                         std::to_string(round.quorum.required()) +
                                         " replicas accepted the conditional write or serial read",
                                     round.problem);
  Timeout& timeout = timeout_of(late.error());
  timeout.required = required();
  timeout.consistency = serial_;
  return late;
}

std::unexpected<Error> PaxosTurns::failed(Error error) const {
  if (open_.empty() || error.code != Errc::unavailable || PLANTED(unknown_called_undone)) return fail(std::move(error));
  return give_up(0, std::move(error.detail));
}

Task<Status> PaxosTurns::pause() {
  ++overtaken_;
  const Duration most = std::min(millis(int64_t{2} << std::min(overtaken_, 10)), millis(paxos::kPauseMillisMax));
  const Instant until = replicas_.now() + replicas_.ballots().back_off(most);
  if (until >= deadline_)
    co_return give_up(0, "concurrent conditional writes to this partition, or a slow replica, preempted this request " +
                             std::to_string(overtaken_) + " times");
  co_await Executor::current()->sleep_until(until);
  co_return context_.check();
}

paxos::Request PaxosTurns::prepare_request(const ReadRange* read) const {
  paxos::Request request{paxos::Request::Kind::prepare, {{ballot_, ballot_}, partition_}, client_default_};
  // A future owner may not have the rows yet, and an owner may be left out of a data set.
  if (read != nullptr && !read->reversed && !read->slices_of_first && replicas_.steps().is_enabled() &&
      placement_->replicas_of(partition_.token).joining.empty() && !is_data_set(partition_.table))
    request.read = {read->slices, read->static_row};
  return request;
}

Task<Result<bool>> PaxosTurns::begin(const ReadRange* read) {
  for (;;) {
    if (!place_) CO_TRY_STATUS(co_await wait_in_line());
    if (const size_t bytes = expected_bytes(); !permit_ && bytes > kSmallReadBytesMax)
      CO_TRY_STATUS(co_await admit(bytes));
    CO_TRY_STATUS(update_placement());  // the ring may be a newer one
    const auto kept = highest_ == paxos::Ballot{} ? replicas_.ballots().take_kept(partition_.token) : std::nullopt;
    ballot_ = kept ? *kept : replicas_.ballots().next_above(highest_);
    highest_ = ballot_;
    CO_TRY(RoundRef round, co_await ask(prepare_request(read)));
    // These answers may have missed the commit of this request's earlier proposal. A second set is too late to miss it.
    if (round->quorum.verdict() == Quorum::Verdict::done && !open_.empty() && !paxos::are_in_step(round->agreed)) {
      round.reset();
      CO_TRY(round, co_await ask(prepare_request(read)));
    }
    if (round->quorum.verdict() != Quorum::Verdict::done) {
      if (!kept) CO_TRY_STATUS(co_await pause());
      continue;
    }
    stamp_ = std::max(stamp_, round->stamp);
    const auto last = std::ranges::max_element(round->agreed, {},
                                               [](const paxos::Acceptor& acceptor) { return acceptor.decided.ballot; });
    decided_ = last->decided.first;
    const paxos::Unfinished left = paxos::unfinished(round->agreed);
    const bool is_current = left.proposal == nullptr && paxos::are_in_step(round->agreed);
    rows_ = is_current ? std::move(round->rows) : std::nullopt;
    if (left.proposal != nullptr) {
      context_.note("Finishing an incomplete Paxos round of another request");
      paxos::Proposal proposal = *left.proposal;
      round.reset();  // each promise has a copy
      CO_TRY(const bool has_turn, co_await finish(std::move(proposal), left.is_decided));
      if (!has_turn) continue;
    }
    co_return look_for_own();
  }
}

// The proposal may be large, so it is copied only if a slow acceptor still needs it.
paxos::Proposal PaxosTurns::take_proposal(const RoundRef& round) {
  paxos::Proposal& proposal = round->what.request.proposal;
  return round->asking == 0 ? std::move(proposal) : proposal;
}

// False: that took this turn's ballot.
Task<Result<bool>> PaxosTurns::finish(paxos::Proposal proposal, bool is_decided) {
  CO_TRY_STATUS(co_await replicas_.view().wait_for_peer_schema(deadline_));
  if (!is_decided) {
    proposal.id.ballot = ballot_;
    CO_TRY(const RoundRef round, co_await ask({paxos::Request::Kind::propose, std::move(proposal), client_default_}));
    if (round->quorum.verdict() != Quorum::Verdict::done) {
      CO_TRY_STATUS(co_await pause());
      co_return false;
    }
    proposal = take_proposal(round);
  }
  CO_TRY_STATUS(co_await write(std::move(proposal), read_level()));
  co_return is_decided;
}

// Nothing is in flight. Where nothing was decided since this request proposed, none of its proposals was; each may still be found and
// finished by others, until most have accepted a later one.
Result<bool> PaxosTurns::look_for_own() {
  if (open_.empty() || decided_ == decided_before_) return false;
  if (std::ranges::find(open_, decided_) == open_.end())
    return give_up(0,
                   "the outcome of this conditional write is unknown because later ones superseded it: read the row at "
                   "SERIAL to check",
                   /*outcome_unknown=*/true);
  own_ = {};
  return true;
}

Task<Result<bool>> PaxosTurns::propose(Mutation update) {
  if (PLANTED(nothing_proposed_by_readers) && update.empty()) co_return true;
  if (!update.empty()) CO_TRY_STATUS(co_await replicas_.service().replica().place(update));
  if (!permit_ && !is_small(update)) CO_TRY_STATUS(co_await admit(update.bytes()));
  const bool changes_nothing = update.empty();
  own_ = {};
  if (open_.empty()) decided_before_ = decided_;
  paxos::Request request{paxos::Request::Kind::propose, {{ballot_, ballot_}, std::move(update)}, client_default_};
  request.keeps_promise = replicas_.steps().is_enabled();
  CO_TRY(const RoundRef round, co_await ask(std::move(request)));
  if (round->quorum.verdict() == Quorum::Verdict::done) {
    if (round->what.request.keeps_promise) replicas_.ballots().keep(partition_.token, paxos::successor(ballot_));
    own_ = take_proposal(round);
    co_return true;
  }
  if (!changes_nothing && round->agreed.size() + round->unanswered > 0) open_.push_back(ballot_);
  CO_TRY_STATUS(co_await pause());
  co_return false;
}

Task<Status> PaxosTurns::commit(Consistency level) {
  if (own_.update.empty()) co_return Status{};
  open_.push_back(own_.id.first);  // whatever comes of writing it
  co_return co_await write(std::move(own_), level);
}

Task<Status> PaxosTurns::write(paxos::Proposal proposal, Consistency level) {
  const WriteManner manner{.decided = proposal.id, .is_admitted = static_cast<bool>(permit_)};
  co_return co_await write_to_replicas(replicas_, placement_, std::move(proposal.update), level, context_, manner);
}

Task<Result<ReplicaPage>> read_serial_page(Replicas& replicas, PlacementRef placement, ReplicaNodes nodes,
                                           Consistency serial, const PageCommand& command,
                                           const RequestContext& context) {
  auto key = read_partition_prefix(command.range.first_prefix);
  if (!key) co_return fail(std::move(key).error());
  Mutation partition;
  partition.table = command.table;
  partition.token = key->token;
  partition.partition_key = std::move(key->partition_key);
  PaxosTurns turns(replicas, partition, serial, {}, context);
  if (PLANTED(serial_read_finishes_nothing))
    co_return co_await read_quorum_page(replicas, placement, nodes, turns.read_level(), command, context);
  for (;;) {
    CO_TRY(const bool nothing, co_await turns.begin(&command.range));
    MUST(!nothing);  // a read proposes no change
    ReplicaPage page;
    if (auto rows = turns.take_rows()) {
      page.fragments = *std::move(rows);
      page = merge_pages({std::move(page)}, command.table, false).page;  // applies its deletions
    } else {
      CO_TRY(page, co_await read_quorum_page(replicas, placement, nodes, turns.read_level(), command, context));
    }
    CO_TRY(const bool alone, co_await turns.propose(partition));
    if (alone) co_return page;
  }
}

}  // namespace ringlet
