// The round may outlive its request, so the payload borrows the block only while the round begins.
#include "core/replication/blocks/replicated_block.h"

#include "core/replication/round_payload.h"
#include "core/replication/stamp_gossip.h"
#include "core/storage/log/reading_codec.h"

namespace ringlet {
namespace {

struct BlockPayload final : RoundPayload {
  BlockPayload(Replicas& all, const ReadingBlock& borrowed)
      : replicas(all), block(&borrowed), table(borrowed.table), series(borrowed.series.size()) {
    replicas.context().shard().engine.reading_codec().encode(borrowed, encoded);
  }

  size_t bytes() const override { return encoded.size(); }

  Task<Status> write_to(const RingNode& node, NodeIndex index, Instant deadline) override {
    MUST(block != nullptr);
    return replicas.is_self(node) ? write_own(*block, deadline) : write_peer(node, index, deadline);
  }

  Task<Status> store_hint(NodeId peer, Hints::Until until) override {
    return replicas.member().hints.keep_block(peer, table, encoded, until);
  }

  Task<Status> write_own(ReadingBlock copy, Instant deadline) {
    const ByteSemaphore::Permit held = std::move(permit);  // the peers may meet the level long before
    Shards& shards = replicas.context().shards;
    const RequestContext context = replicas.context().request_until(deadline);
    auto apply = [&](Shard& shard) { return shard.engine.apply_block(copy, context, encoded); };
    co_return co_await shards.run_on(shards.owner_of(copy.series.front().token), apply);
  }

  Task<Status> write_peer(const RingNode& node, NodeIndex index, Instant deadline) {
    replicas.peer_writes().flush(index);
    const auto encode = [this] { return encode_block_write(replicas.view().known(), table, encoded); };
    CO_TRY(const BlockStored stored, co_await replicas.peers().call<BlockStored>(node, message.get(encode), deadline));
    if (stored.late.empty()) co_return Status{};
    if (stored.late.back().series >= series) co_return unexpected_reply();
    record_peer_time(replicas.context(), std::ranges::max(stored.late, {}, &LateSeries::needed).needed);
    if (block == nullptr) co_return Status{};
    needed.resize(series, kNoTimestamp);
    for (const LateSeries& late : stored.late) needed[late.series] = std::max(needed[late.series], late.needed);
    co_return Status{};
  }

  Replicas& replicas;
  const ReadingBlock* block;  // null once the request has its answer
  const TableId table;
  const size_t series;
  Bytes encoded;
  SharedMessage message;
  ByteSemaphore::Permit permit;
  std::vector<Timestamp> needed;
};

}  // namespace

Task<Result<std::vector<Timestamp>>> write_block_to_replicas(Replicas& replicas, PlacementRef placement,
                                                             const ReadingBlock& block, Consistency level,
                                                             Instant deadline) {
  ByteSemaphore::Permit permit;
  if (block.bytes() > kSmallWriteBytesMax) {
    CO_TRY(permit, co_await replicas.load().admit({ReplicationLoad::kCopiesOfWrite * block.bytes()}, deadline));
  }
  const auto payload = std::make_shared<BlockPayload>(replicas, block);
  payload->permit = std::move(permit);
  Status written =
      co_await write_in_one_round(replicas, std::move(placement), block.series.front().token, payload, level, deadline);
  payload->block = nullptr;
  payload->permit.release();  // what slower peers hold counts as their lag from now on
  CO_TRY_STATUS(std::move(written));
  co_return std::move(payload->needed);
}

}  // namespace ringlet
