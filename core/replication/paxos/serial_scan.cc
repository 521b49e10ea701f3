// A decided proposal was accepted by a majority, so the states of any majority include it. One call reads about one page of states from
// each acceptor, and narrows its range to what those pages cover.
#include "core/replication/paxos/serial_scan.h"

#include <algorithm>
#include <map>

#include "core/data/keys.h"
#include "core/replication/paxos/paxos_turns.h"
#include "core/replication/quorum_page.h"

namespace ringlet {
namespace {

constexpr uint32_t kStatesAtOnceMin = 128;
constexpr Duration kSpareAcceptorPatience = millis(500);  // for one that the quorum can do without

struct LastRound {
  paxos::Ballot ballot;
  uint32_t complete_on = 0;  // acceptors that have nothing left to write for it
};

struct StateSurvey {
  TableId table;
  PageCommand states;
  std::map<Bytes, LastRound> rounds{};  // by partition prefix

  void add(const paxos::Request& state) {
    const Mutation& update = state.proposal.update;
    if (update.table != table) return;
    Bytes prefix;
    append_partition_prefix(update.token, update.partition_key, prefix);
    LastRound& last = rounds.try_emplace(std::move(prefix), LastRound{state.proposal.id.ballot}).first->second;
    if (last.ballot < state.proposal.id.ballot) last = {state.proposal.id.ballot};
    if (last.ballot == state.proposal.id.ballot && (update.empty() || state.is_decided())) ++last.complete_on;
  }
};

// Reads at least all states of the first token, so that a scan always advances.
Task<Status> survey_acceptor(Replicas& replicas, const RingNode& acceptor, StateSurvey& survey, Instant deadline,
                             const RequestContext& context) {
  PagePermit permit(replicas.load(), kOrdinaryPageBytesMax);
  for (PageCommand command = survey.states;;) {
    CO_TRY_STATUS(co_await permit.acquire(command, deadline, &context));
    const auto answer = co_await replicas.read(acceptor, command, deadline);
    if (!answer && permit.is_too_small(answer.error())) continue;
    if (!answer) co_return fail(answer.error());
    const auto& page = std::get<ReplicaPage>(*answer);
    permit.record(command, page.fragments.bytes());
    CO_TRY(const auto states, lessons_of(page.fragments, replicas.member().paxos.now(replicas.context().env.clock)));
    for (const paxos::Request& state : states) survey.add(state);
    if (!page.end || !resume_after(command.range, *page.end)) co_return Status{};
    Bytes bound;
    append_token_prefix(token_of_prefix(page.end->prefix), bound);
    if (bound <= survey.states.range.first_prefix) continue;
    survey.states.range.last_prefix = std::move(bound);
    co_return Status{};
  }
}

// Asks every acceptor that responds, to find the proposals that only a minority has too.
Task<Status> survey_acceptors(Replicas& replicas, const Placement& placement, ReplicaNodes nodes, Quorum& quorum,
                              StateSurvey& survey, const RequestContext& context) {
  const Ring& ring = placement.ring();
  NodeSet alive = replicas.health().alive(ring);
  CO_TRY_STATUS(quorum.check_alive(alive));
  std::string problem;
  for (const NodeIndex node : replicas.in_order(ring, nodes.owners)) {
    const bool has_enough = quorum.verdict() == Quorum::Verdict::done;
    if (!quorum.counts(node) || (has_enough && replicas.health().is_silent(ring.node(node).id))) continue;
    const bool is_spare = quorum.check_alive(NodeSet(alive).reset(node.raw)).has_value();
    const Instant deadline =
        std::min(context.deadline, replicas.now() + (is_spare ? kSpareAcceptorPatience : seconds(kPeerSecondsMax)));
    quorum.asked(node);
    const Status read = co_await survey_acceptor(replicas, ring.node(node), survey, deadline, context);
    if (!replicas.view().is_current(placement) || (!read && read.error().code == Errc::stale_ring))
      co_return fail(Errc::stale_ring, "the ring has changed");
    alive[node.raw] = read.has_value();
    read ? quorum.answered(node) : quorum.failed(node, read.error().code);
    if (!read) problem = read.error().detail;
  }
  if (quorum.verdict() == Quorum::Verdict::done) co_return Status{};
  co_return quorum.timed_out(ring, "too few replicas responded to the serial read", problem);
}

}  // namespace

Task<Result<ReplicaPage>> scan_serial_page(Replicas& replicas, PlacementRef placement, ReplicaNodes nodes,
                                           Consistency serial, PageCommand command, const RequestContext& context,
                                           Bytes& next_prefix) {
  StateSurvey survey{command.table, {paxos_table()->id, {}, std::max(command.rows_max, kStatesAtOnceMin)}};
  ReadRange& surveyed = survey.states.range;
  surveyed.first_prefix = command.range.first_prefix;
  surveyed.last_prefix = command.range.last_prefix;
  Quorum quorum = Quorum::of_read(serial, *placement, nodes, replicas.data_center());
  CO_TRY_STATUS(co_await survey_acceptors(replicas, *placement, nodes, quorum, survey, context));
  if (surveyed.last_prefix != command.range.last_prefix) next_prefix = command.range.last_prefix = surveyed.last_prefix;

  PageCommand no_rows{command.table, {}};
  no_rows.range.one_partition = true;
  no_rows.range.static_row = false;
  no_rows.range.slices.clear();
  for (const auto& [prefix, last] : survey.rounds) {
    if (!surveyed.last_prefix.empty() && prefix >= surveyed.last_prefix) break;
    if (last.complete_on >= quorum.required()) continue;
    no_rows.range.first_prefix = prefix;
    CO_TRY_STATUS(co_await read_serial_page(replicas, placement, nodes, serial, no_rows, context));
  }
  const Consistency level = serial == Consistency::local_serial ? Consistency::local_quorum : Consistency::quorum;
  co_return co_await read_quorum_page(replicas, placement, nodes, level, command, context);
}

}  // namespace ringlet
