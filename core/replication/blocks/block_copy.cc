// All parts leave for their shards at once, so that no later write overtakes one of them.
#include "core/replication/blocks/block_copy.h"

#include <algorithm>

#include "core/replication/blocks/block_split.h"

namespace ringlet {

Task<Result<std::vector<LateSeries>>> write_block_copy(Shards& shards, const ReadingBlock& block, BytesView encoded,
                                                       const RequestContext& context) {
  std::vector<LateSeries> late;
  Status outcome;
  const auto write = [&](std::span<const uint32_t> indexes) -> Task<void> {  // none: the whole block
    std::vector<LateSeries> of_part;
    auto apply = [&](Shard& shard) -> Task<Status> {
      const ReadingBlock selected = indexes.empty() ? ReadingBlock() : select_series(block, indexes);
      const ReadingBlock& part = indexes.empty() ? block : selected;
      of_part = shard.timestamps.place_copy(part);
      co_return co_await shard.engine.apply_block(part, context, indexes.empty() ? encoded : BytesView());
    };
    const auto in_block = [indexes](uint32_t series) { return indexes.empty() ? series : indexes[series]; };
    Status written = co_await shards.run_on(shards.owner_of(block.series[in_block(0)].token), apply);
    if (outcome) outcome = std::move(written);
    for (const LateSeries& one : of_part) late.push_back({in_block(one.series), one.needed});
  };
  auto parts = split_block(block, shards.count(), nullptr);
  if (parts.empty() && !block.empty()) parts.emplace_back();
  TaskGroup writing;
  for (const std::vector<uint32_t>& indexes : parts) writing.spawn(write(indexes));
  co_await writing.join();
  CO_TRY_STATUS(std::move(outcome));
  std::ranges::sort(late, {}, &LateSeries::series);
  co_return late;
}

}  // namespace ringlet
