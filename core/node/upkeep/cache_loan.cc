// Each run decides by whether the loan was requested since the run before it.
#include "core/node/upkeep/cache_loan.h"

namespace ringlet {

constexpr Duration kLoanPeriod = seconds(60);
constexpr size_t kCacheShareKept = 8;

CacheLoan::CacheLoan(const Clock& clock, Shards& shards, ByteSemaphore& large_rows, size_t cache_bytes,
                     void (*trim_heap)())
    : PeriodicService(clock, PeriodicTask::kOnDemand, PeriodicTask::FirstRun::after_pause),
      clock_(clock),
      shards_(shards),
      cache_bytes_(cache_bytes),
      trim_heap_(trim_heap) {
  large_rows.observe_permits(large_rows.capacity() / 2, [this] { request(); });
}

void CacheLoan::request() {
  is_wanted_ = true;
  if (!is_lent_) task().wake();
}

Task<void> CacheLoan::run() {
  const bool lends = std::exchange(is_wanted_, false);
  if (lends) task().run_by(clock_.now() + kLoanPeriod);
  if (std::exchange(is_lent_, lends) == lends) co_return;
  auto resize = [&](Shard& shard) -> Task<void> {
    shard.engine.resize_cache(lends ? cache_bytes_ / kCacheShareKept : cache_bytes_);
    co_return;
  };
  co_await shards_.visit_all(resize);
  if (lends && trim_heap_ != nullptr) trim_heap_();
}

}  // namespace ringlet
