// Adds up once a minute what was written since the last look, and grants compaction its share.
#include "core/node/upkeep/flash_meter.h"

namespace ringlet {
namespace {

constexpr const char *kSetting = "flash-day", *kDaysSetting = "flash-days";
constexpr Duration kLookEvery = seconds(60);

}  // namespace

FlashMeter::FlashMeter(Sources sources, uint64_t budget_bytes)
    : PeriodicService(sources.env.clock, kLookEvery, PeriodicTask::FirstRun::after_pause),
      of_(std::move(sources)),
      budget_bytes_(budget_bytes) {}

Task<Status> FlashMeter::start() {
  CO_TRY(const auto stored, co_await of_.local.setting(kSetting));
  // A stored day that cannot be read is no error: the count begins anew.
  if (const auto day = FlashDay::decode(stored.value_or(Bytes{}))) day_ = *day;
  CO_TRY(const auto stored_days, co_await of_.local.setting(kDaysSetting));
  if (const auto days = FlashDays::decode(stored_days.value_or(Bytes{}))) days_ = *days;
  looked_at_ = of_.env.clock.now();
  begun_ = true;
  CO_TRY_STATUS(co_await look());
  co_return co_await PeriodicService::start();
}

WrittenBytes FlashMeter::written(const EngineCounts& all_shards) const {
  WrittenBytes sum;
  sum[WriteCause::log] = of_.log.counts().page_bytes_written;
  sum[WriteCause::flush] = all_shards.flush_bytes;
  sum[WriteCause::compaction] = all_shards.compaction_written_bytes + of_.split_bytes();
  sum[WriteCause::metadata] = of_.local.written_bytes();
  sum[WriteCause::restore] = of_.restored_bytes();
  return sum;
}

Task<Status> FlashMeter::look() {
  EngineCounts all;
  auto ask = [&all](Shard& shard) -> Task<Status> {
    const EngineCounts counts = shard.engine.counts();
    all.flush_bytes += counts.flush_bytes;
    all.compaction_written_bytes += counts.compaction_written_bytes;
    co_return Status{};
  };
  CO_TRY_STATUS(co_await of_.shards.run_on_all(ask));
  const Instant now = of_.env.clock.now();
  const Duration elapsed = now - looked_at_;
  const WrittenBytes total = written(all);
  day_.add(total - counted_, elapsed);
  days_.add(total - counted_, of_.env.clock.wall());
  counted_ = total;
  looked_at_ = now;
  grant(elapsed);
  co_return Status{};
}

void FlashMeter::grant(Duration elapsed) {
  if (budget_bytes_ == 0) return of_.budget.grant_all();
  const WrittenBytes day = day_.last_day();
  of_.budget.grant(flash_share(budget_bytes_, day), day[WriteCause::compaction] > 0, elapsed);
}

void FlashMeter::set_budget(uint64_t bytes_a_day) {
  budget_bytes_ = bytes_a_day;
  grant({});
}

Task<void> FlashMeter::run() {
  if (!co_await look()) {  // a full mailbox
    looked_at_ = of_.env.clock.now();
    co_return;
  }
  task().run_by(looked_at_ + kLookEvery);
  co_await of_.local.remember(kSetting, day_.encode());
  co_await of_.local.remember(kDaysSetting, days_.encode());
}

Task<Status> FlashMeter::store_exact() {
  if (!begun_) co_return Status{};
  CO_TRY_STATUS(co_await look());
  CO_TRY_STATUS(co_await of_.local.set_setting(kDaysSetting, days_.encode()));
  co_return co_await of_.local.set_setting(kSetting, day_.encode());
}

}  // namespace ringlet
