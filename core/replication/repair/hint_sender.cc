// Sends some at a time and waits for all of them, so that a node that has just come back is not flooded.
#include "core/replication/repair/hint_sender.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/data/timestamps.h"
#include "core/replication/repair/hinted_rows.h"
#include "core/replication/replicated_write.h"
#include "core/storage/log/reading_codec.h"

namespace ringlet {
namespace {

constexpr Duration kLookEvery = seconds(1), kPatience = seconds(2);

// False if retention or a change of the ring needs send_one() to look at each series.
bool can_send_whole(Replicas& replicas, const NodeId& node, const ReadingBlock& block) {
  const PlacementRef placement = replicas.placement_of(block.table);
  const auto index = replicas.ring()->find(node);
  if (!placement || !index || replicas.horizon_of(block.table) != kNoTimestamp) return false;
  return std::ranges::all_of(block.series, [&](const ReadingBlock::Series& series) {
    const ReplicaNodes nodes = placement->replicas_of(series.token);
    return nodes.joining.empty() && std::ranges::find(nodes.owners, *index) != nodes.owners.end();
  });
}

Task<void> send_whole(Replicas& replicas, NodeId node, const Hint& hint, bool& all) {
  const RingRef ring = replicas.ring();
  const auto sent = co_await replicas.peers().call<BlockStored>(
      ring->node(*ring->find(node)), encode_block_write(replicas.view().known(), hint.mutation.table, hint.block),
      replicas.now() + seconds(kPeerSecondsMax), Traffic::bulk);
  if (!sent && sent.error().code != Errc::invalid) all = false;
}

}  // namespace

Task<void> HintSender::keep() {
  while (!stopping_) {
    if (co_await stopped_.wait_until(replicas_.now() + kLookEvery)) break;
    for (const NodeId& node : co_await hints_.missed_by()) co_await send_to(node);
    for (const NodeId& node : co_await hints_.lost_for()) co_await tell_owing(node);
  }
}

void HintSender::stop() {
  stopping_ = true;
  stopped_.notify_all();
}

Task<void> HintSender::send_to(NodeId node) {
  while (!stopping_ && !(replicas_.health().is_silent(node) && replicas_.ring()->find(node))) {
    // Only a large hint makes a file much larger than kHintFileBytes.
    const size_t file_bytes = co_await hints_.oldest_bytes(node);
    Result<ByteSemaphore::Permit> permit;
    if (file_bytes > kHintFileBytes + kLargeRowBytes)
      permit = co_await replicas_.load().admit({.bytes = ReplicationLoad::kCopiesOfWrite * file_bytes, .owner = this},
                                               replicas_.now() + seconds(kPeerSecondsMax));
    if (!permit) co_return;
    std::vector<Hint> hints = co_await hints_.oldest(node);
    uint64_t bytes = 0;
    for (const Hint& hint : hints) bytes += hint.mutation.bytes() + hint.block.size();
    const Instant next_file_at = replicas_.now() + millis(static_cast<int64_t>(bytes * 1000 / kHintBytesPerSecondMax));
    if (hints.empty() || !co_await send(node, std::move(hints))) co_return;
    permit->release();
    co_await hints_.forget_oldest(node);
    if (!stopping_ && replicas_.now() < next_file_at) (void)co_await stopped_.wait_until(next_file_at);
  }
}

// A node that has left the ring needs nothing.
Task<void> HintSender::tell_owing(NodeId node) {
  const RingRef ring = replicas_.ring();
  const auto index = ring->find(node);
  if (index && replicas_.health().is_silent(node)) co_return;
  if (!index || PLANTED(lost_hints_not_told) ||
      co_await replicas_.peers().call<Done>(ring->node(*index), encode_owing(replicas_.view().known()),
                                            replicas_.now() + kPatience))
    co_await hints_.was_told(node);
}

Task<bool> HintSender::send(NodeId node, std::vector<Hint> hints) {
  bool all = true, is_lost = false;
  TaskGroup under_way;
  for (Hint& hint : hints) {
    if (!all || stopping_) break;
    const bool is_block = !hint.block.empty();
    Result<ReadingBlock> block;
    if (is_block) block = replicas_.context().shard().engine.reading_codec().decode(hint.mutation.table, hint.block);
    if (!block || is_too_old(hint)) {
      if (!std::exchange(is_lost, true)) co_await hints_.lose(node);
      continue;
    }
    if (!is_block) {
      under_way.spawn(send_one(node, std::move(hint.mutation), all));
    } else if (can_send_whole(replicas_, node, *block)) {
      under_way.spawn(send_whole(replicas_, node, hint, all));
    } else {
      for (BlockMutations mutations(*block); all && !stopping_ && mutations.next(hint.mutation);) {
        under_way.spawn(send_one(node, std::exchange(hint.mutation, {}), all));
        if (under_way.running() >= kHintsSentAtOnce) co_await under_way.join();
      }
    }
    if (is_block) co_await Executor::current()->yield_if_due();
    if (under_way.running() >= kHintsSentAtOnce) co_await under_way.join();
  }
  co_await under_way.join();
  co_return all && !stopping_;
}

Task<void> HintSender::send_one(NodeId node, Mutation mutation, bool& all) {
  PlacementRef placement = replicas_.placement_of(mutation.table);
  if (!placement) co_return;  // the table is gone
  remove_values_below(mutation, replicas_.horizon_of(mutation.table));
  if (mutation.empty()) co_return;
  if (PLANTED(hint_sent_as_new))
    move_timestamps(mutation, newest_timestamp(mutation),
                    Timestamp{replicas_.context().wall_seconds().raw * 1'000'000});
  const Instant deadline =
      replicas_.now() + (mutation.bytes() > kLargeRequestBytes ? seconds(kPeerSecondsMax) : kPatience);
  const auto index = placement->ring().find(node);
  const ReplicaNodes nodes = placement->replicas_of(mutation.token);
  Status sent;
  const auto is_among = [&](std::span<const NodeIndex> some) { return std::ranges::find(some, *index) != some.end(); };
  if (index && (is_among(nodes.owners) || is_among(nodes.joining))) {
    sent = co_await replicas_.write(placement->ring().node(*index), mutation, deadline, Traffic::bulk);
    if (sent) co_await complete_hinted_rows(replicas_, placement, mutation, this);
    // While the range moves, its transfer may have passed this partition. The new owners need the write too, before and after they take
    // over the reads.
    const std::span<const NodeIndex> others = is_among(nodes.owners) ? nodes.joining : nodes.owners;
    for (const NodeIndex taker : sent ? others : std::span<const NodeIndex>()) {
      const RingNode& other = placement->ring().node(taker);
      if (co_await replicas_.write(other, mutation, deadline, Traffic::bulk)) continue;
      if (!co_await replicas_.store_hint(other, mutation, Hints::Until::taken)) all = false;
    }
  } else {
    const RequestContext context = replicas_.context().request_until(deadline);
    sent = co_await write_to_replicas(replicas_, std::move(placement), std::move(mutation), Consistency::one, context,
                                      {.is_admitted = true});
  }
  if (!sent && sent.error().code != Errc::invalid) all = false;
}

bool HintSender::is_too_old(const Hint& hint) {
  const TableRef table = replicas_.table(hint.mutation.table);
  const int64_t age = replicas_.context().wall_seconds().raw - to_seconds(hint.kept).raw;
  return age > kHintSecondsMax || (table && age > table->options.gc_grace_seconds);
}

}  // namespace ringlet
