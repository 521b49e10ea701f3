// Calls to copies, and answers to calls. An answer of another kind than was asked for is a peer's fault, and an error like any other.
#include "core/cluster/replicas.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/cluster/page_digest.h"
#include "core/cluster/remote_read.h"
#include "core/cluster/replicated_count.h"
#include "core/data/change_log.h"
#include "core/data/timestamps.h"

namespace ringlet {

void Replicas::set_ring(RingRef ring) {
  ring_.set(std::move(ring));
  ring_changed_.notify_all();
}

PlacementRef Replicas::placement_of(const TableId& table) {
  const TableRef known = home().schema->table(table);
  if (!known || is_change_log(table)) return nullptr;  // each node has a change log of its own
  return ring_.placement(home().schema->keyspace(known->keyspace)->replication);
}

Task<PlacementRef> Replicas::placement_after(PlacementRef old, TableId table, Instant deadline) {
  while (is_current(*old))
    if (!co_await ring_changed_.wait_until(deadline)) co_return nullptr;
  co_return placement_of(table);
}

bool Replicas::is_owner(const Placement& placement, Token token) const {
  return std::ranges::any_of(placement.replicas_of(token).owners,
                             [&](NodeIndex node) { return is_self(placement.ring().node(node)); });
}

std::vector<NodeIndex> Replicas::in_order(const Ring& ring, std::span<const NodeIndex> nodes) const {
  std::vector<NodeIndex> order(nodes.begin(), nodes.end());
  const auto rank = [&](NodeIndex index) {
    const RingNode& node = ring.node(index);
    const bool is_full = is_self(node) ? member_.space.full() : health_.is_full(node.id);
    const int distance = (health_.is_silent(node.id) ? 8 : 0) + (is_full ? 4 : 0) +
                         (node.data_center == data_center() ? 0 : 2) + (is_self(node) ? 0 : 1);
    return std::pair(distance, index);
  };
  std::ranges::sort(order, {}, rank);
  return order;
}

// --- asking ----------------------------------------------------------------------------------------------------------

ReplicatedMutation Replicas::prepare(Mutation mutation, std::optional<paxos::ProposalId> decided) const {
  if (!decided) {
    Bytes message = encode_write(known(), mutation);
    return {std::move(mutation), std::move(message), known().ring};
  }
  paxos::Request commit{paxos::Request::Kind::commit, {*decided, std::move(mutation)}, {}};
  Bytes message = encode_paxos(known(), commit);
  return {std::move(commit.proposal.update), std::move(message), known().ring, decided};
}

Task<Result<PeerMessage>> Replicas::ask(const RingNode& node, Bytes message, Instant deadline, Traffic traffic) {
  const NodeId id = node.id;
  if (health_.is_down(id)) co_return fail(Errc::unavailable, node.address + " is unreachable");
  if (asked_[id] >= kPeerRequestsMax)
    co_return fail(Errc::overloaded, "too many requests in flight to " + node.address);
  ++asked_[id];
  const RingVersion asked_under = known().ring;
  auto answer = co_await env_.net.call(id, traffic, std::move(message), deadline);
  --asked_[id];
  if (!answer) {
    const Errc code = answer.error().code;
    if (code == Errc::timeout || code == Errc::unavailable || code == Errc::unauthorized) note_silence(id);
    if (code == Errc::unauthorized) answer.error().code = Errc::unavailable;
    co_return fail(std::move(answer).error());
  }
  health_.answered(id);
  CO_TRY(PeerMessage decoded, decode_message(*answer));
  if (auto* refused = std::get_if<Error>(&decoded.body)) {
    hear_refusal(*refused, decoded.known);
    if (refused->code == Errc::stale_ring && decoded.known.ring <= asked_under)
      refused->code = Errc::timeout;  // it is behind
    co_return fail(std::move(*refused));
  }
  newest_told_.schema = std::max(newest_told_.schema, decoded.known.schema);
  co_return decoded;
}

Task<Result<Timestamp>> Replicas::write(const RingNode& to, const ReplicatedMutation& what, Instant deadline,
                                        Traffic traffic) {
  if (is_self(to)) {
    const RequestContext context = context_until(deadline);
    Mutation copy = what.mutation;
    if (what.decided) {
      paxos::Request commit{paxos::Request::Kind::commit, {*what.decided, std::move(copy)}, {}};
      CO_TRY(const auto written, co_await ask_own(std::move(commit), context));
      CO_TRY_STATUS(check_still(what.under, Errc::stale_ring));
      co_return kNoTimestamp;
    }
    CO_TRY_STATUS(co_await own_.write(std::move(copy), context, false));
    CO_TRY_STATUS(check_still(what.under, Errc::stale_ring));
    co_return kNoTimestamp;  // it has got its place here
  }
  CO_TRY(const PeerMessage answer, co_await ask(to, what.message, deadline, traffic));
  if (const auto* late = std::get_if<Late>(&answer.body)) co_return late->above;
  if (std::holds_alternative<Done>(answer.body)) co_return kNoTimestamp;
  co_return fail(Errc::corrupt, "unexpected response from a peer to a write");
}

Task<Result<WritesTaken>> Replicas::write_all(const RingNode& peer, BytesView sized_mutations, Instant deadline,
                                              Traffic traffic) {
  CO_TRY(PeerMessage answer, co_await ask(peer, encode_writes(known(), sized_mutations), deadline, traffic));
  if (auto* taken = std::get_if<WritesTaken>(&answer.body)) co_return std::move(*taken);
  co_return fail(Errc::corrupt, "unexpected response from a peer to a batch of writes");
}

bool Replicas::enter_own(Mutation& placed, WriteWaiter& waiter) {
  if (shards_.owner_of(placed.token) != home_ || placed.stamped_by != StampedBy::statement) return false;
  home().order.place(placed);
  return home().engine.enter(placed, waiter).has_value();
}

// A node that was said to be dead may run again while the others share out its data. Nobody counts on its copy, which may be incomplete.
static bool is_said_dead(const Ring& ring, const NodeId& node) {
  const auto index = ring.find(node);
  return index && ring.node(*index).state == RingNode::State::dead;
}

Status Replicas::is_member(Consistency level) const {
  const NodeId& own = member_.info.host_id;
  if (!ring()->has_left(own) && !is_said_dead(*ring(), own) && !was_let_go()) return {};
  auto left = unavailable(level, 1, 0);
  left.error().detail = "this node has left its ring: connect to another node";
  return left;
}

uint64_t Replicas::new_id() {
  return hash64(member_.info.host_id.bytes(), static_cast<uint64_t>(home().stamps.next().raw));
}

paxos::Ballot Replicas::new_ballot(const paxos::Ballot& above) {
  if (PLANTED(ballots_begin_anew)) return {above.at + 1, hash64(member_.info.host_id.bytes(), 0)};
  return {std::max(home().stamps.next().raw, above.at + 1), dice_->next()};
}

ReplicatedRequest Replicas::prepare(paxos::Request request, const Ring& ring) const {
  const KnownVersions under{ring.version(), known().schema};
  Bytes message = encode_paxos(under, request);
  return {std::move(request), under, std::move(message)};
}

Task<Result<paxos::Answer>> Replicas::ask(const RingNode& acceptor, const ReplicatedRequest& what, Instant deadline) {
  if (is_self(acceptor)) {
    CO_TRY_STATUS(check_known(what.known));
    paxos::Request own = what.request;
    const RequestContext context = context_until(deadline);
    CO_TRY(paxos::Answer agreed, co_await ask_own(std::move(own), context));
    CO_TRY_STATUS(check_still(what.known.ring, Errc::cancelled));
    co_return agreed;
  }
  CO_TRY(PeerMessage answer, co_await ask(acceptor, what.message, deadline));
  if (auto* agreed = std::get_if<paxos::Answer>(&answer.body)) co_return std::move(*agreed);
  co_return fail(Errc::corrupt, "unexpected response from a peer to a Paxos request");
}

Task<Result<paxos::Answer>> Replicas::ask_own(paxos::Request request, const RequestContext& context) {
  const ShardId owner = shards_.owner_of(request.proposal.update.token);
  auto take = [&](Shard& shard) {
    return request.is_of_acceptors() ? take_on_medium(shard, env_.clock, member_.paxos, std::move(request), context)
                                     : member_.work[owner.raw].turns.answer(request, context);
  };
  co_return co_await shards_.run_on(owner, take);
}

Task<Status> Replicas::count(const RingNode& by, const CountCommand& command, Instant deadline) {
  CO_TRY(const PeerMessage answer, co_await ask(by, encode_count(known(), command), deadline));
  if (std::holds_alternative<Done>(answer.body)) co_return Status{};
  co_return fail(Errc::corrupt, "unexpected response from a peer to a counter update");
}

Task<Result<Mutation>> Replicas::count_own(CountCommand command, const RequestContext& context) {
  const ShardId owner = shards_.owner_of(command.increments.token);
  auto remember = [&](Shard&) -> Task<Status> {
    if (member_.work[owner.raw].is_new_increment(command.id)) co_return Status{};
    co_return fail(Errc::timeout, "this counter update was already received");
  };
  CO_TRY_STATUS(co_await shards_.run_on(owner, remember));
  co_return co_await own_.count(std::move(command.increments), member_.generations.counter_epoch(), context);
}

Task<Status> Replicas::tell_owing(const RingNode& node, Instant deadline) {
  CO_TRY(const PeerMessage answer, co_await ask(node, encode_owing(known()), deadline));
  if (std::holds_alternative<Done>(answer.body)) co_return Status{};
  co_return fail(Errc::corrupt, "unexpected response from a peer");
}

Task<Status> Replicas::tell_of_batch(const RingNode& node, const Bytes& record, Instant deadline) {
  CO_TRY(const PeerMessage answer, co_await ask(node, encode_batch_message(known(), record), deadline));
  if (std::holds_alternative<Done>(answer.body)) co_return Status{};
  co_return fail(Errc::corrupt, "unexpected response from a peer to a logged batch");
}

Task<Status> Replicas::keep_for(const RingNode& node, const Mutation& mutation, Hints::Until until) {
  if (is_self(node)) co_return fail(Errc::invalid, "a node does not store hints for itself");
  co_return co_await member_.hints.keep(node.id, mutation, until);
}

Task<Result<ReplicaAnswer>> Replicas::read(const RingNode& from, const PageCommand& command, Instant deadline) {
  if (is_self(from)) {
    CO_TRY_STATUS(check_known(known()));
    co_return co_await read_own(command, deadline);
  }
  const Instant asked = now();
  CO_TRY(PeerMessage answer, co_await ask(from, encode_read(known(), command), deadline, command.traffic));
  if (command.traffic == Traffic::data) speculation_.answered_in(now() - asked);
  if (auto* page = std::get_if<ReplicaPage>(&answer.body); page != nullptr && !command.digest) {
    if (!PLANTED(copy_of_unknown_clock)) hear_stamp(page->newest_stamp);
    co_return std::move(*page);
  }
  if (const auto* digest = std::get_if<PageDigest>(&answer.body); digest != nullptr && command.digest)
    co_return *digest;
  co_return fail(Errc::corrupt, "unexpected response from a peer to a read");
}

Task<Result<RowsTold>> Replicas::read_rows(const RingNode& peer, const RowsAsked& asked, Instant deadline) {
  const Instant began = now();
  CO_TRY(PeerMessage answer, co_await ask(peer, encode_rows_asked(known(), asked), deadline));
  speculation_.answered_in(now() - began);
  if (auto* told = std::get_if<RowsTold>(&answer.body)) co_return std::move(*told);
  co_return fail(Errc::corrupt, "unexpected response from a peer to a read");
}

Task<Result<ReplicaAnswer>> Replicas::read_own(const PageCommand& command, Instant deadline) {
  const RequestContext context = context_until(deadline);
  if (command.digest && command.rows_max == 0) co_return co_await digest_own_range(command, context);
  CO_TRY(ReplicaPage page, co_await own_.read_page(home_, command, context));
  if (!command.digest) co_return std::move(page);
  const TableRef known = table(command.table);
  if (!known) co_return fail(Errc::invalid, "the table was dropped or truncated");
  co_return PageDigest{digest_of(page, *known, seconds_now(), command.range.reversed)};
}

Task<Result<ReplicaAnswer>> Replicas::digest_own_range(const PageCommand& command, const RequestContext& context) {
  constexpr uint32_t kRowsAhead = 1024;
  const TableRef known = table(command.table);
  if (!known) co_return fail(Errc::invalid, "the table was dropped or truncated");
  CO_TRY(const auto read, co_await read_own_copy(shards_, home_, command.table, command.range, kRowsAhead, context));
  const auto hash = co_await digest_of_all(read->stream(), *known, seconds_now(), context);
  co_await read->close();
  if (!hash) co_return fail(hash.error());
  co_return PageDigest{*hash};
}

// --- who answers -----------------------------------------------------------------------------------------------------

void Replicas::note_silence(const NodeId& node) {
  health_.left_unanswered(node);
  if (!std::exchange(greeting_, true)) behind_.spawn(greet_silent());
}

Task<void> Replicas::greet_silent() {
  while (!stopping_ && !health_.silent().empty()) {
    if (co_await stopped_.wait_until(now() + millis(kPeerGreetingMillis))) break;
    TaskGroup greetings;
    for (const NodeId& node : health_.silent())
      if (ring_.ring()->find(node))
        greetings.spawn(greet_again(node));
      else
        health_.answered(node);  // it has left
    co_await greetings.join();
  }
  greeting_ = false;
}

Task<void> Replicas::greet_again(NodeId node) { (void)co_await greet(node); }

// Whoever answers counts as alive from the first request on, and who does not as dead.
Task<bool> Replicas::ask_whether_let_go() {
  const RingRef known = ring();
  const Instant deadline = now() + millis(kPeerGreetingMillis);
  TaskGroup greetings;
  for (const RingNode& node : known->nodes())
    if (!is_self(node)) greetings.spawn(greet_until(node.id, deadline));
  co_await greetings.join();
  co_return was_let_go();
}

Task<void> Replicas::greet_until(NodeId node, Instant deadline) {
  while (!co_await greet(node) && now() < deadline && !stopping_)
    (void)co_await stopped_.wait_until(now() + millis(kPeerNewsMillis));
}

// A peer that has not heard yet that this node has come refuses it as well: that one's ring is older.
void Replicas::hear_refusal(const Error& error, const KnownVersions& theirs) {
  if (error.code != Errc::unauthorized || theirs.ring <= known().ring || member_.was_let_go.exchange(true)) return;
  env_.log.error("ring",
                 "this node has left its ring, or was removed while it was unreachable, and owns no data: stop it");
}

Greeting Replicas::own_greeting() const {
  const NodeInfo& own = member_.info;
  const RingRef& ring = ring_.ring();
  const auto at = ring->find(own.host_id);
  Greeting greeting;
  if (at && !ring->node(*at).is_at(own.address, own.peer_port))
    greeting.address = peer_address(own.address, own.peer_port);
  if (home_.raw == 0) greeting.generations = member_.generations.own();
  return greeting;
}

// Of the tables that have several copies; none: for ever.
static int64_t shortest_gc_grace_seconds(const Schema& schema) {
  int64_t shortest = INT64_MAX;
  for (const auto& [name, keyspace] : schema.keyspaces)
    if (ReplicationFactors::of(keyspace->replication).total > 1)
      for (const auto& [table_name, table] : keyspace->tables)
        shortest = std::min<int64_t>(shortest, table->options.gc_grace_seconds);
  return shortest;
}

void Replicas::hear_of_lack(Timestamp known) {
  Generations& generations = member_.generations;
  if (home_.raw != 0 || member_.is_too_old || !lacks(generations.own(), known)) return;
  if (!may_hold_deleted_rows(generations.own(), known, env_.clock.wall(), shortest_gc_grace_seconds(*home().schema)))
    return generations.hear_of_lack(known);
  member_.is_too_old = member_.was_let_go = true;
  env_.log.error("ring", too_old_copy(member_.info.address));
}

// On the way that requests go, since that is what has to work again.
Task<std::optional<KnownVersions>> Replicas::greet(NodeId node) {
  const auto answer = co_await env_.net.call(node, Traffic::data, encode_greeting(known(), own_greeting()),
                                             now() + millis(kPeerGreetingMillis));
  health_.told_of_clients(node, std::nullopt);
  health_.told_of_old_writes(node, true);
  if (!answer) {
    health_.left_greeting_unanswered(node, answer.error().code == Errc::unauthorized);
    co_return std::nullopt;
  }
  health_.answered(node);
  const auto heard = decode_message(*answer);
  if (!heard) co_return std::nullopt;
  if (const auto* refused = std::get_if<Error>(&heard->body)) hear_refusal(*refused, heard->known);
  if (const auto* welcome = std::get_if<Welcome>(&heard->body)) {
    health_.told_of_space(node, welcome->is_full);
    health_.told_of_clients(node, welcome->serves_clients);
    health_.told_of_disk(node, welcome->disk);
    health_.told_of_old_writes(node, welcome->holds_old_writes);
    hear_time(node, *welcome);
    hear_of_lack(welcome->lacking);
    health_.told_progress(node, welcome->thousandths);
  }
  newest_told_ = {std::max(newest_told_.ring, heard->known.ring), std::max(newest_told_.schema, heard->known.schema)};
  co_return heard->known;
}

Timestamp Replicas::newest_own_stamp() const {
  Timestamp newest{0};
  for (uint16_t shard = 0; shard < shards_.count(); ++shard)
    newest = std::max(newest, shards_[ShardId{shard}].stamps.newest_ahead());
  return newest;
}

void Replicas::hear_time(const NodeId& node, const Welcome& welcome) {
  health_.told_time(node, to_seconds(welcome.wall).raw - seconds_now().raw);
  hear_stamp(welcome.newest);
}

void Replicas::hear_stamp(Timestamp newest) {
  const int64_t believed = std::min(newest.raw, home().stamps.next().raw + kClocksApartMicros);
  for (int64_t known = member_.newest_stamp; believed > known;)
    if (member_.newest_stamp.compare_exchange_weak(known, believed)) break;
}

void Replicas::mark_stamps(Mutation& copy) const {
  const Timestamp at = newest_timestamp(copy);
  copy.ahead = at.raw <= std::max(member_.newest_stamp.load(), newest_own_stamp().raw);
  copy.given = copy.ahead && at > env_.clock.wall();
}

Task<Status> Replicas::wait_for_told_schema(Instant deadline) {
  const KnownVersions told{known().ring, newest_told_.schema};
  co_await catch_up(told, deadline);
  if (!is_behind(told)) co_return Status{};
  co_return fail(Errc::timeout, "this node does not have the latest schema yet");
}

Task<void> Replicas::spread_news(Instant deadline) {
  const KnownVersions news = known();
  const RingRef now_known = ring();
  TaskGroup told;
  for (const RingNode& node : now_known->nodes())
    if (!is_self(node) && !health_.is_down(node.id)) told.spawn(bring_news(node.id, news, deadline));
  co_await told.join();
}

// The ring's log brings them: this only looks whether they have arrived.
Task<void> Replicas::bring_news(NodeId node, KnownVersions news, Instant deadline) {
  while (!stopping_ && now() < deadline) {
    const auto theirs = co_await greet(node);
    if (!theirs || (theirs->ring >= news.ring && theirs->schema >= news.schema)) break;
    (void)co_await stopped_.wait_until(now() + millis(kPeerNewsMillis));
  }
}

Task<void> Replicas::stop() {
  stopping_ = true;
  stopped_.notify_all();
  co_await behind_.join();
}

// --- answering -------------------------------------------------------------------------------------------------------

// A change that a peer has heard of is on its way here.
Task<void> Replicas::catch_up(KnownVersions theirs, Instant deadline) {
  while (!stopping_ && now() < deadline && is_behind(theirs))
    (void)co_await stopped_.wait_until(std::min(deadline, now() + millis(kPeerNewsMillis)));
}

// After something was done. A write may be repeated under the newer ring, and is told Errc::stale_ring; whoever agreed to a conditional write may
// have agreed, which `cancelled` says.
Status Replicas::check_still(RingVersion under, Errc otherwise) const {
  if (member_.newest_ring.load() <= under.raw) return {};
  return fail(otherwise, "the ring changed during the request");
}

Status Replicas::check_known(const KnownVersions& theirs, bool is_of_batch) const {
  const KnownVersions ours = known();
  if (theirs.ring != ours.ring && !is_of_batch &&
      !PLANTED(older_ring_is_good_enough))  // whoever holds a batch need not own anything in it
    return fail(Errc::stale_ring, "the request is for version " + std::to_string(theirs.ring.raw) +
                                      " of the ring, but this node has version " + std::to_string(ours.ring.raw));
  if (theirs.schema > ours.schema) return fail(Errc::stale_ring, "this node does not have the latest schema yet");
  if (is_said_dead(*ring(), member_.info.host_id))
    return fail(Errc::timeout, "this node was declared dead and is being removed");
  return {};
}

Task<Bytes> Replicas::welcome(NodeId node, Greeting greeting, KnownVersions theirs) {
  if (!greeting.address.empty() || theirs.ring == known().ring)
    co_await member_.places.heard(node, std::move(greeting.address));
  auto compare = [&](Shard&) -> Task<Result<Timestamp>> {
    co_return member_.generations.hear(node, greeting.generations);
  };
  Result<Timestamp> lacking = Timestamp{0};  // a full mailbox: the next greeting will tell
  if (!greeting.generations.empty()) lacking = co_await shards_.run_on(ShardId{0}, compare);
  co_return encode_welcome(known(), {env_.clock.wall(), newest_own_stamp(), lacking.value_or(Timestamp{0}),
                                     member_.thousandths, member_.serves_clients, member_.space.full(),
                                     member_.own_disk, member_.holds_old_writes(known().ring)});
}

// The peer forgets the debt once it has its answer.
Task<Status> Replicas::owe_repair(Instant deadline) {
  constexpr Duration kBetweenLooks = millis(100);
  member_.owes_repair = true;
  while (member_.owes_repair && !stopping_ && now() < deadline)
    (void)co_await stopped_.wait_until(now() + kBetweenLooks);
  if (member_.owes_repair) co_return fail(Errc::timeout, "this node has not yet recorded that it needs a repair");
  co_return Status{};
}

Task<Bytes> Replicas::answer(PeerRequest request) {
  MUST(home().executor.is_current());
  auto message = decode_message(request.bytes);
  Bytes().swap(request.bytes);  // a write may wait long for its turn
  if (!message) co_return encode_refusal(known(), message.error());
  if (!ring()->find(request.from))
    co_return encode_refusal(known(), {Errc::unauthorized, "the requesting node is not in the ring", {}});
  if (member_.is_too_old)
    co_return encode_refusal(known(), {Errc::unavailable, "this node's data directory is an outdated copy", {}});
  if (auto* greeting = std::get_if<Greeting>(&message->body))
    co_return co_await welcome(request.from, std::move(*greeting), message->known);
  if (PLANTED(older_schema_is_good_enough)) message->known.schema = std::min(message->known.schema, known().schema);
  if (is_behind(message->known)) co_await catch_up(message->known, request.deadline);
  const bool is_of_batch =
      std::holds_alternative<BatchBegun>(message->body) || std::holds_alternative<BatchDone>(message->body);
  if (const Status agreed = check_known(message->known, is_of_batch); !agreed)
    co_return encode_refusal(known(), agreed.error());
  const RingVersion under = message->known.ring;
  const auto* agreement = std::get_if<paxos::Request>(&message->body);
  const bool agrees = agreement != nullptr && agreement->kind < paxos::Request::Kind::commit;
  const bool writes = agreement != nullptr || std::holds_alternative<Mutation>(message->body) ||
                      std::holds_alternative<Writes>(message->body);
  auto done = co_await carry_out(*std::move(message), request.deadline);
  const Status still = writes ? check_still(under, agrees ? Errc::cancelled : Errc::stale_ring) : Status{};
  if (done && !still)
    co_return encode_refusal({RingVersion{member_.newest_ring.load()}, known().schema}, still.error());
  co_return done ? *std::move(done) : encode_refusal(known(), done.error());
}

Task<Result<Bytes>> Replicas::carry_out(PeerMessage message, Instant deadline) {
  const RequestContext context = context_until(deadline);
  if (auto* mutation = std::get_if<Mutation>(&message.body)) {
    CO_TRY(const Timestamp above, co_await own_.write_copy(std::move(*mutation), context));
    co_return above == kNoTimestamp ? encode_done(known()) : encode_late(known(), {above});
  }
  if (auto* writes = std::get_if<Writes>(&message.body)) {
    CO_TRY_STATUS(context.check());
    const WritesTaken taken{co_await own_.write_copies(std::move(writes->mutations))};
    co_return encode_writes_taken(known(), taken);
  }
  if (const auto* asked = std::get_if<RowsAsked>(&message.body)) {
    CO_TRY(const RowsTold told, co_await row_trips_.answer(*asked));
    co_return encode_rows_told(known(), told);
  }
  if (const auto* command = std::get_if<PageCommand>(&message.body)) {
    CO_TRY(ReplicaAnswer answer, co_await read_own(*command, deadline));
    if (const auto* digest = std::get_if<PageDigest>(&answer)) co_return encode_digest(known(), *digest);
    std::get<ReplicaPage>(answer).newest_stamp = newest_own_stamp();
    co_return encode_page(known(), std::get<ReplicaPage>(answer), command->range.reversed);
  }
  if (auto* request = std::get_if<paxos::Request>(&message.body)) {
    const bool commits = request->kind == paxos::Request::Kind::commit;
    CO_TRY(const paxos::Answer answer, co_await ask_own(std::move(*request), context));
    co_return commits ? encode_done(known()) : encode_agreed(known(), answer);
  }
  if (auto* command = std::get_if<CountCommand>(&message.body)) {
    PlacementRef placement = placement_of(command->increments.table);
    if (!placement) co_return fail(Errc::invalid, "the table was dropped or truncated");
    CO_TRY_STATUS(co_await count_here(*this, std::move(placement), std::move(*command), context));
    co_return encode_done(known());
  }
  if (auto* batch = std::get_if<BatchBegun>(&message.body)) {
    CO_TRY_STATUS(co_await hold(std::move(*batch), context));
    co_return encode_done(known());
  }
  if (const auto* batch = std::get_if<BatchDone>(&message.body)) {
    CO_TRY_STATUS(co_await end_held(batch->id));
    co_return encode_done(known());
  }
  if (std::holds_alternative<Owing>(message.body)) {
    CO_TRY_STATUS(co_await owe_repair(deadline));
    co_return encode_done(known());
  }
  co_return fail(Errc::corrupt, "a peer's message is not a request");
}

Task<Status> Replicas::hold(BatchBegun batch, const RequestContext& context) {
  const ShardId holder = holder_of(batch.id);
  auto keep = [&](Shard& shard) {
    return member_.work[holder.raw].hold(shard, std::move(batch), now() + seconds(kBatchHeldSeconds), context);
  };
  co_return co_await shards_.run_on(holder, keep);
}

Task<Status> Replicas::end_held(Uuid id) {
  const ShardId holder = holder_of(id);
  auto end = [&](Shard& shard) -> Task<Status> {
    member_.work[holder.raw].end(shard, id);
    co_return Status{};
  };
  co_return co_await shards_.run_on(holder, end);
}

}  // namespace ringlet
