// Coordinator::write_block(): splits a reading block, places each part on the shard that owns it, and writes it there or to its replicas.
//
// Always holds
//   - all parts leave for their shards at once, so the block has one place among the writes of its coordinator
//   - a series is placed once, and resent with a higher timestamp at most once (core/time/resend.h)
//   - a part that has begun never fails with Errc::unavailable
#include <algorithm>

#include "core/replication/blocks/block_split.h"
#include "core/replication/blocks/replicated_block.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicated_write.h"
#include "core/replication/rpc/earlier_releases.h"

namespace ringlet {
namespace {

// Fewer rows go to a peer or another shard as mutations, which share a message, and so a sync, with other writes.
constexpr size_t kSentBlockRowsMin = 4;
constexpr size_t kMutationsAtOnce = 1024;

// The series that need a higher timestamp, with that timestamp.
ReadingBlock restamped(const ReadingBlock& block, const std::vector<Timestamp>& needed) {
  std::vector<uint32_t> late;
  for (uint32_t i = 0; i < needed.size(); ++i)
    if (needed[i] > block.static_liveness(i).at) late.push_back(i);
  ReadingBlock again = select_series(block, late);
  again.series_at.clear();
  for (const uint32_t i : late) again.series_at.push_back(needed[i]);
  return again;
}

struct BlockWriter {
  struct Attempt {
    PlacementRef placement;  // null: this node's copy is the only one
    bool may_resend = false, has_begun = false;
  };

  Task<void> write(ReadingBlock& block, Attempt attempt) {
    if (block.empty()) co_return;
    std::vector<ReadingBlock> parts;
    for (const auto& indexes : split_block(block, coordinator.shards().count(), attempt.placement.get()))
      parts.push_back(select_series(block, indexes));
    TaskGroup writing;
    for (ReadingBlock& part : parts) writing.spawn(write_part(part, attempt));
    co_await (parts.empty() ? write_part(block, attempt) : writing.join());
  }

  Task<void> write_part(ReadingBlock& part, const Attempt& attempt) {
    const Token token = part.series.front().token;
    const ShardId owner = coordinator.shards().owner_of(token);
    if (!attempt.has_begun) coordinator.count_hop(attempt.placement.get(), token);
    std::vector<ReadingBlock> pieces;
    std::span<ReadingBlock> placed(&part, 1);
    auto place = [&](Shard& shard) -> Task<Status> {
      pieces = shard.timestamps.place(part);
      if (!pieces.empty()) placed = pieces;
      if (!attempt.placement)
        for (const ReadingBlock& piece : placed) CO_TRY_STATUS(co_await shard.engine.apply_block(piece, context));
      co_return Status{};
    };
    own.flush(owner);
    const Status done = co_await coordinator.shards().run_on(owner, place);
    if (!done) co_return note_failure(part, done.error());
    if (!attempt.placement) co_return;
    TaskGroup sending;
    for (ReadingBlock& piece : placed) sending.spawn(replicate(piece, attempt));
    co_await sending.join();
  }

  Task<void> replicate(ReadingBlock& part, const Attempt& attempt) {
    Replicas& replicas = *coordinator.replicas();
    auto needed = co_await write_block_to_replicas(replicas, attempt.placement, part, level, context.deadline);
    if (needed) {
      if (needed->empty() || !attempt.may_resend) co_return;
      ReadingBlock again = restamped(part, *needed);
      co_return co_await write(again, {.placement = attempt.placement, .has_begun = true});
    }
    Status failure = fail(std::move(needed).error());
    if (failure.error().code == Errc::stale_ring) {
      if (PlacementRef next = co_await replicas.view().placement_after(attempt.placement, part.table, context.deadline))
        co_return co_await write(part, {std::move(next), attempt.may_resend, true});
      failure.error().code = Errc::timeout;
    }
    note_failure(part, (attempt.has_begun ? begun_before(failure) : failure).error());
  }

  Task<void> write_mutations(const ReadingBlock& block) {
    TaskGroup writing;
    BlockMutations mutations(block);
    for (Mutation mutation; mutations.next(mutation);) {
      writing.spawn(write_mutation(mutation));
      if (writing.running() >= kMutationsAtOnce) co_await writing.join();
    }
    co_await writing.join();
  }

  // The caller may reuse the mutation once this has suspended.
  Task<void> write_mutation(Mutation& mutation) {
    const Token token = mutation.token;
    AwaitedWrite written;
    coordinator.start_write(mutation, level, {.context = &context}, written);
    if (const Status status = co_await written; !status) note_failure(token, status.error());
  }

  void note_failure(const ReadingBlock& part, const Error& error) {
    for (const ReadingBlock::Series& series : part.series) note_failure(series.token, error);
  }

  void note_failure(Token token, const Error& error) {
    if (outcome) outcome = fail(error);
    if (failed != nullptr) failed->try_emplace(token, error);
  }

  Coordinator& coordinator;
  Replica& own;
  const Consistency level;
  const RequestContext& context;
  std::map<Token, Error>* const failed;
  Status outcome{};
};

}  // namespace

// Mutations also carry a trace to the replicas, and report why this node may not coordinate.
Task<Status> Coordinator::write_block(ReadingBlock& block, Consistency level, const RequestContext& context,
                                      std::map<Token, Error>* failed) {
  MUST(home().executor.is_current());
  PlacementRef placement = placement_of(block.table);
  const auto is_sent = [&](const ReadingBlock::Series& one) {
    return placement || shards_.owner_of(one.token) != home_;
  };
  const bool needs_mutations =
      context.trace != nullptr || (block.rows() < kSentBlockRowsMin && std::ranges::any_of(block.series, is_sent)) ||
      (placement &&
       (!block.is_within_limits() || !all_take_blocks(replicas_->context()) || !replicas_->view().check_member(level)));
  BlockWriter writer{*this, replica_, level, context, failed};
  if (needs_mutations)
    co_await writer.write_mutations(block);
  else
    co_await writer.write(block, {std::move(placement), block.stamp.by == StampedBy::node});
  co_return std::move(writer.outcome);
}

}  // namespace ringlet
