// respond() makes the checks that all requests share, and handle() does the work of one kind.
#include "core/replication/rpc/replica_service.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/catalog/catalog.h"
#include "core/data/keys.h"
#include "core/env/large_message.h"
#include "core/replication/blocks/block_copy.h"
#include "core/replication/page_digest.h"
#include "core/replication/peer_fence.h"
#include "core/replication/remote_read.h"
#include "core/replication/replica_trace.h"
#include "core/replication/replicas.h"
#include "core/replication/replicated_count.h"
#include "core/replication/rpc/earlier_releases.h"
#include "core/replication/rpc/heartbeat.h"
#include "core/replication/rpc/row_questions.h"
#include "core/replication/series/page_fold.h"
#include "core/replication/stamp_gossip.h"
#include "core/storage/log/reading_codec.h"

namespace ringlet {
namespace {

constexpr FormatVersion kCannotVouchFormat{5};

std::unexpected<Error> table_is_gone() { return fail(Errc::invalid, "the table was dropped or truncated"); }

Task<Result<Bytes>> reject_reply_as_request() { co_return fail(Errc::corrupt, "a peer's message is not a request"); }

// The holder of a logged batch need not own any of its partitions, so any version of the ring will do.
bool needs_same_ring(const PeerMessage& message) {
  return !std::holds_alternative<BatchBegun>(message.body) && !std::holds_alternative<BatchDone>(message.body);
}

// Whether the answer depends on what this node has acknowledged before. Repair and streaming take whatever a node has.
bool needs_earlier_writes(const PeerMessage& message, Traffic traffic) {
  const auto& body = message.body;
  return traffic == Traffic::data &&
         (std::holds_alternative<PageCommand>(body) || std::holds_alternative<RowsAsked>(body) ||
          std::holds_alternative<paxos::Request>(body) || std::holds_alternative<PaxosSteps>(body) ||
          std::holds_alternative<CountCommand>(body) || std::holds_alternative<FoldRequest>(body));
}

// The lines of conditional writes are in memory and need no schema, so they keep moving while the disk cannot store a new one.
bool is_only_for_lines(const PeerMessage& message) {
  const auto* batch = std::get_if<PaxosSteps>(&message.body);
  return batch != nullptr && std::ranges::none_of(batch->steps, paxos::Request::is_of_acceptors, &paxos::Request::kind);
}

// The error for a request during which the ring changed, or nullopt if its reply stays valid. A write can be repeated under the new ring.
// A Paxos step before the commit may have taken effect, which Errc::cancelled tells the proposer.
std::optional<Errc> error_on_ring_change(const PeerMessage& message) {
  if (std::holds_alternative<PaxosSteps>(message.body)) return Errc::cancelled;
  if (const auto* step = std::get_if<paxos::Request>(&message.body))
    return step->kind < paxos::Request::Kind::commit ? Errc::cancelled : Errc::stale_ring;
  if (std::holds_alternative<Mutation>(message.body) || std::holds_alternative<Writes>(message.body) ||
      std::holds_alternative<BlockWrite>(message.body))
    return Errc::stale_ring;
  return std::nullopt;
}

// Overlaps the cache misses of a batch's memtable lookups. Nearly every batch asks for one table.
void prefetch_rows(const Engine& engine, BytesView questions, RowQuestion& scratch) {
  std::array<Token, kTripRequestsMax> tokens;
  size_t count = 0;
  for (ByteReader in(questions); count < tokens.size() && !in.done() && scratch.read(in);)
    tokens[count++] = token_of_prefix(scratch.range.first_prefix);
  if (count > 1) engine.expect_reads(scratch.table, std::span(tokens).first(count));
}

Task<Result<paxos::Answer>> run_step_here(ShardContext& context, Shard& owner, const paxos::Request& step,
                                          const RequestContext& request) {
  return paxos::Request::is_of_acceptors(step.kind)
             ? context.member.work[owner.id.raw].acceptors.take(owner, context.member.paxos, step, request)
             : context.member.work[owner.id.raw].turns.answer(step, request);
}

Task<Result<paxos::Answer>> run_step_on(ShardContext& context, ShardId owner, const paxos::Request& step,
                                        const RequestContext& request) {
  auto run = [&](Shard& shard) { return run_step_here(context, shard, step, request); };
  co_return co_await context.shards.run_on(owner, run);
}

// A peer's step may not wait for the memory of its message while it holds a partition's lock, because the holder of that memory may want
// the lock. So a step that meets a large state ends before it changes anything, and runs again once it has the memory. A step that shares
// its message may neither do that, nor wait in a line, nor have a large answer: its sender repeats it alone.
Task<void> run_peer_step(ReplicaService& service, const paxos::Request& step, bool is_alone, RequestContext request,
                         Result<paxos::Answer>& answer) {
  const bool waits = step.kind == paxos::Request::Kind::wait;
  if (waits && !is_alone) request.deadline = request.clock.now();
  NoLargeRows no_large_rows;
  LargeRowGate* const reply_memory = std::exchange(request.large_rows, &no_large_rows);
  answer = co_await service.run_paxos(step, request);
  if (!answer && is_alone && no_large_rows.rejected_bytes() != 0) {
    request.large_rows = nullptr;
    Status admitted;
    if (reply_memory != nullptr) admitted = co_await reply_memory->admit(no_large_rows.rejected_bytes(), request);
    if (admitted)
      answer = co_await service.run_paxos(step, request);
    else
      answer = fail(admitted.error());
  }
  if (is_alone || !answer) co_return;
  const std::optional<paxos::Proposal>& accepted = answer->acceptor.accepted;
  if ((waits && !answer->agrees) || (accepted && accepted->update.bytes() > paxos::kSmallBytes))
    answer = fail(Errc::would_block, "");
}

ShardId holder_of_batch(const Shards& shards, const Uuid& batch) {
  return ShardId{static_cast<uint16_t>(batch.raw[3] % shards.count())};
}

}  // namespace

Task<Bytes> ReplicaService::respond(PeerRequest request) {
  MUST(context_.shard().executor.is_current());
  auto message = decode_message(request.bytes);
  Bytes().swap(request.bytes);  // a write may wait for a long time
  if (!message) co_return refuse(message.error());
  if (!view_.ring()->find(request.from))
    co_return refuse({Errc::unauthorized, "the requesting node is not in the ring", {}});
  if (context_.member.is_too_old)
    co_return refuse({Errc::unavailable, "this node's data directory is an outdated copy", {}});
  KnownVersions sender = message->known;
  const HorizonNote& retention = message->retention;
  // A heartbeat must not wait for the disk, so only its sender adopts horizons.
  if (auto* greeting = std::get_if<Greeting>(&message->body))
    co_return horizons_.add_to_reply(
        retention, co_await answer_greeting(context_, view_, request.from, std::move(*greeting), sender.ring,
                                            replicas_.warm_up().own_heat()));

  if (PeerFence& fence = *context_.member.fence; needs_earlier_writes(*message, request.traffic)) {
    if (!fence.is_verified_with(context_.home, request.from))
      co_await fence.verify_with(request.from, request.deadline);
    if (!fence.is_verified_with(context_.home, request.from))
      co_return refuse({Errc::unavailable, "this node has just started and cannot reach the requesting node", {}});
    if (context_.member.generations.has_to_fetch())
      if (Status counts = view_.check_counts(Consistency::quorum); !counts) {
        if (context_.member.catalog.format() >= kCannotVouchFormat)
          counts.error().payload = CannotVouch{.is_older_copy = true};
        co_return refuse(counts.error());
      }
  }
  if (is_only_for_lines(*message) || PLANTED(older_schema_is_good_enough))
    sender.schema = std::min(sender.schema, view_.known().schema);
  if (view_.is_behind(sender)) co_await view_.catch_up(sender, request.deadline);
  if (horizons_.has_higher(retention)) co_await horizons_.adopt(retention);
  if (!needs_same_ring(*message)) sender.ring = view_.known().ring;
  if (const Status same = view_.check_versions(sender); !same) co_return refuse(same.error());

  const std::optional<Errc> on_ring_change = error_on_ring_change(*message);
  RequestContext until_deadline = context_.request_until(request.deadline);
  until_deadline.large_rows = request.reply_memory;
  const auto trace = message->trace ? begin_replica_trace(replicas_, *message, request.from) : nullptr;
  until_deadline.trace = trace.get();
  auto reply = co_await dispatch(*message, until_deadline);
  if (trace) [[unlikely]] {
    trace->event(reply ? "Sending the response" : "Failed: " + reply.error().detail);
    co_await store_replica_trace(replicas_, *trace);
  }
  if (!reply) co_return refuse(reply.error());
  if (on_ring_change) view_.note_durable_write();  // a write or a step of Paxos
  if (const Status same = on_ring_change ? view_.check_ring_unchanged(sender.ring, *on_ring_change) : Status{}; !same)
    co_return encode_refusal({RingVersion{context_.member.newest_ring.load()}, view_.known().schema}, same.error());
  co_return horizons_.add_to_reply(retention, *std::move(reply));
}

Task<Result<Bytes>> ReplicaService::dispatch(PeerMessage& message, const RequestContext& request) {
  const auto choose = [this, &request](auto& body) {
    if constexpr (requires { this->handle(body, request); })
      return this->handle(body, request);
    else
      return reject_reply_as_request();
  };
  return std::visit(choose, message.body);
}

// --- writes ----------------------------------------------------------------------------------------------------------

Task<Result<Bytes>> ReplicaService::handle(Mutation& mutation, const RequestContext& request) {
  CO_TRY(const Timestamp above, co_await replica_.write_copy(std::move(mutation), request));
  co_return version4_reply(view_.known(), above);
}

Task<Result<Bytes>> ReplicaService::handle(Writes& writes, const RequestContext& request) {
  CO_TRY_STATUS(request.check());
  WritesTaken taken;
  if (writes.mutations.size() == 1) {
    CO_TRY(const Timestamp above, co_await replica_.write_copy(std::move(writes.mutations.front()), request));
    if (above != kNoTimestamp) taken.remarks.push_back({.above = above});
  } else {
    taken.remarks = co_await replica_.write_copies(std::move(writes.mutations));
  }
  co_return encode_writes_taken(view_.known(), taken);
}

// A block is many times larger than its message, so it waits in its encoded form.
Task<Result<Bytes>> ReplicaService::handle(BlockWrite& write, const RequestContext& request) {
  constexpr size_t kDecodedBytesMax = 512u << 10;  // and one more block
  while (block_bytes_ > kDecodedBytesMax)
    if (!co_await block_written_.wait_until(request.deadline))
      co_return fail(Errc::overloaded, "timed out waiting for earlier blocks of readings");
  CO_TRY(const ReadingBlock block, context_.shard().engine.reading_codec().decode(write.table, write.block));
  block_bytes_ += block.bytes();
  auto late = co_await write_block_copy(context_.shards, block, write.block, request);
  block_bytes_ -= block.bytes();
  block_written_.notify_all();
  if (!late) co_return fail(std::move(late).error());
  co_return encode_block_stored(view_.known(), {*std::move(late)});
}

// --- reads -----------------------------------------------------------------------------------------------------------

// Visits each shard that owns one of the rows once. The visit to this shard also finds the others.
Task<Result<Bytes>> ReplicaService::handle(RowsAsked& asked, const RequestContext& /*request*/) {
  RowsTold told;
  std::vector<ShardId> others;
  auto read_rows = [&](Shard& shard) -> Task<Status> {
    ByteWriter out(told.rows);
    RowQuestion question;
    FragmentPage fragments;
    prefetch_rows(shard.engine, asked.questions, question);
    uint8_t number = 0;
    for (ByteReader in(asked.questions); !in.done() && question.read(in); ++number) {
      const ShardId owner = context_.shards.owner_of(token_of_prefix(question.range.first_prefix));
      if (owner != context_.home && std::ranges::find(others, owner) == others.end()) others.push_back(owner);
      fragments.clear();
      if (owner != shard.id || !read_row_at_once(shard.engine, question.table, question.range, fragments)) continue;
      out.u8(number);
      out.sized_bytes(fragments.packed());
    }
    co_return Status{};
  };
  CO_TRY_STATUS(co_await read_rows(context_.shard()));
  for (const ShardId other : others) CO_TRY_STATUS(co_await context_.shards.run_on(other, read_rows));
  co_return encode_rows_told(view_.known(), told);
}

Task<Result<Bytes>> ReplicaService::handle(PageCommand& command, const RequestContext& request) {
  CO_TRY(ReplicaAnswer answer, co_await read(command, request));
  if (const auto* digest = std::get_if<PageDigest>(&answer)) co_return encode_digest(view_.known(), *digest);
  auto& page = std::get<ReplicaPage>(answer);
  page.newest_stamp = newest_local_stamp(context_);
  co_return encode_page(view_.known(), page, command.range.reversed);
}

// The ranges are opened one after the other, so the ring must stay the same until the last.
Task<Result<Bytes>> ReplicaService::handle(FoldRequest& fold, const RequestContext& request) {
  const KnownVersions under = view_.known();
  CO_TRY(series::FoldCommand command, series::decode_fold_command(fold.command));
  const TableRef table = view_.table(command.table);
  if (!table) co_return table_is_gone();
  CO_TRY(Bytes page, co_await series::fold_on_shard(context_.shards, *table, std::move(command), request));
  CO_TRY_STATUS(view_.check_versions(under));
  co_return encode_fold_reply(view_.known(), {std::move(page)});
}

Task<Result<ReplicaAnswer>> ReplicaService::read(const PageCommand& command, const RequestContext& request) {
  if (command.trace) [[unlikely]]
    co_return co_await read_traced(replicas_, command, request);
  if (command.digest && command.rows_max == 0) co_return co_await digest_range(command, request.deadline);
  CO_TRY(ReplicaPage page, co_await replica_.read_page(context_.home, command, request));
  if (!command.digest) co_return std::move(page);
  const TableRef table = view_.table(command.table);
  if (!table) co_return table_is_gone();
  co_return PageDigest{digest_of(page, *table, context_.wall_seconds(), command.range.reversed)};
}

Task<Result<ReplicaAnswer>> ReplicaService::digest_range(const PageCommand& command, Instant deadline) {
  const RequestContext request =
      context_.request_until(deadline);  // without a gate: no row stays in memory for the reply
  constexpr uint32_t kRowsAhead = 1024;
  const TableRef table = view_.table(command.table);
  if (!table) co_return table_is_gone();
  CO_TRY(const auto rows,
         co_await read_own_copy(context_.shards, context_.home, command.table, command.range, kRowsAhead, request));
  const auto hash = co_await digest_of_all(rows->stream(), *table, context_.wall_seconds(), request);
  co_await rows->close();
  if (!hash) co_return fail(hash.error());
  co_return PageDigest{*hash};
}

// --- Paxos and counters ----------------------------------------------------------------------------------------------

Task<Result<Bytes>> ReplicaService::handle(paxos::Request& step, const RequestContext& request) {
  Result<paxos::Answer> answer;
  co_await run_peer_step(*this, step, true, request, answer);
  if (!answer) co_return fail(std::move(answer).error());
  co_return version4_reply(view_.known(), step, *answer);
}

Task<Result<Bytes>> ReplicaService::handle(PaxosSteps& batch, const RequestContext& request) {
  PaxosAnswers reply{std::vector<Result<paxos::Answer>>(batch.steps.size())};
  TaskGroup running;
  for (size_t i = 0; i < batch.steps.size(); ++i) {
    const paxos::Request& step = batch.steps[i];
    if (paxos::Request::is_of_acceptors(step.kind)) replicas_.ballots().forget_kept(step.proposal.update.token);
    running.spawn(run_peer_step(*this, step, batch.steps.size() == 1, request, reply.answers[i]));
  }
  co_await running.join();
  co_return encode_paxos_answers(view_.known(), reply);
}

Task<Result<paxos::Answer>> ReplicaService::run_paxos(const paxos::Request& step, const RequestContext& request) {
  const ShardId owner = context_.shards.owner_of(step.proposal.update.token);
  return owner == context_.home ? run_step_here(context_, context_.shard(), step, request)
                                : run_step_on(context_, owner, step, request);
}

Task<Result<Bytes>> ReplicaService::handle(CountCommand& command, const RequestContext& request) {
  PlacementRef placement = view_.placement_of(command.increments.table);
  if (!placement) co_return table_is_gone();
  RequestContext own = context_.request_until(request.deadline);  // without a gate: it waits for peers
  own.trace = request.trace;
  CO_TRY_STATUS(co_await count_here(replicas_, std::move(placement), std::move(command), own));
  co_return encode_done(view_.known());
}

Task<Result<Mutation>> ReplicaService::increment(CountCommand command, const RequestContext& request) {
  const ShardId owner = context_.shards.owner_of(command.increments.token);
  RingMember& member = context_.member;
  auto reject_duplicate = [&](Shard&) -> Task<Status> {
    if (member.work[owner.raw].is_new_increment(command.id)) co_return Status{};
    co_return fail(Errc::timeout, "this counter update was already received");
  };
  CO_TRY_STATUS(co_await context_.shards.run_on(owner, reject_duplicate));
  co_return co_await replica_.count(std::move(command.increments), member.generations, request);
}

// --- logged batches and repair ---------------------------------------------------------------------------------------

Task<Result<Bytes>> ReplicaService::handle(BatchBegun& batch, const RequestContext& request) {
  const ShardId holder = holder_of_batch(context_.shards, batch.id);
  auto hold = [&](Shard& shard) {
    const Instant until = context_.now() + seconds(kBatchHeldSeconds);
    return context_.member.work[holder.raw].hold(shard, std::move(batch), until, request);
  };
  CO_TRY_STATUS(co_await context_.shards.run_on(holder, hold));
  co_return encode_done(view_.known());
}

Task<Result<Bytes>> ReplicaService::handle(BatchDone& batch, const RequestContext& /*request*/) {
  const ShardId holder = holder_of_batch(context_.shards, batch.id);
  auto release = [&](Shard& shard) -> Task<Status> {
    context_.member.work[holder.raw].end(shard, batch.id);
    co_return Status{};
  };
  CO_TRY_STATUS(co_await context_.shards.run_on(holder, release));
  co_return encode_done(view_.known());
}

// The peer forgets that this node needs a repair as soon as it has the reply, so the reply waits until the need is stored.
Task<Result<Bytes>> ReplicaService::handle(Owing& /*owing*/, const RequestContext& request) {
  constexpr Duration kPollInterval = millis(100);
  std::atomic<bool>& not_yet_stored = context_.member.owes_repair;
  not_yet_stored = true;
  while (not_yet_stored && !context_.stopping && context_.now() < request.deadline)
    (void)co_await context_.stopped.wait_until(context_.now() + kPollInterval);
  if (not_yet_stored) co_return fail(Errc::timeout, "this node has not yet recorded that it needs a repair");
  co_return encode_done(view_.known());
}

}  // namespace ringlet
