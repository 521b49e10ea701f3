// Shard 0 also reads the sockets, so it parses a large batch only when the other parsers are busy.
#include "core/features/ingest/service/parsers.h"

#include "core/features/ingest/limits.h"
#include "core/storage/shard/shard.h"

namespace ringlet::ingest {

Parsers::Parsers(Shards& shards, size_t cache_bytes) : shards_(shards) {
  const size_t count = std::min<size_t>(shards.count(), kParsingShardsMax);
  while (parsers_.size() < count) parsers_.push_back({SeriesCache(cache_bytes / count)});
}

Task<void> Parsers::fill(Batch& batch, Batch::Context context, PointSource& source, bool is_alone) {
  const uint64_t turn = begun_++;
  ArrivalTimes* const arrivals = context.arrivals;
  const auto fill_with = [&](Parser& parser, ArrivalTimes* its_arrivals) {
    context.series = &parser.series;
    context.arrivals = its_arrivals;
    batch.begin(context);
    source.fill(batch);
  };
  const auto other = std::ranges::find(parsers_.begin() + 1, parsers_.end(), false, &Parser::is_busy);
  if (!is_alone && other != parsers_.end() && source.bytes_left() >= kParsedElsewhereBytesMin) {
    other->is_busy = true;
    co_await shards_[ShardId{static_cast<uint16_t>(other - parsers_.begin())}].executor.hop();
    fill_with(*other, nullptr);
    co_await shards_[ShardId{0}].executor.hop();
    other->is_busy = false;
  } else {
    fill_with(parsers_.front(), turn == ended_ ? arrivals : nullptr);
  }
  while (turn != ended_) co_await has_ended_.wait();
  if (batch.lacks_arrivals()) fill_with(parsers_.front(), arrivals);
  ++ended_;
  has_ended_.notify_all();
}

}  // namespace ringlet::ingest
