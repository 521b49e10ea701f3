// Counts rows and bytes, and logs the first loss of each kind.
#include "core/features/uplink/backlog/account.h"

#include <algorithm>
#include <optional>

#include "core/base/numbers.h"
#include "core/features/uplink/backlog/budget.h"
#include "core/features/uplink/scheduler/replicas.h"

namespace ringlet {
namespace {

// After a crash, at most so many bytes are sent again, or those of so long a time.
constexpr uint64_t kCheckpointBytes = 1U << 20;
constexpr Duration kCheckpointEvery = seconds(300);
constexpr Duration kStoreMeterEvery = seconds(3600);
constexpr uint64_t kUnstoredBudgetShare = 256;  // a power cut forgets at most about this part of the budget

}  // namespace

uint64_t take_seconds(Instant& since, Instant now) {
  const int64_t elapsed = (now - since).nanos / seconds(1).nanos;
  since = since + seconds(elapsed);
  return static_cast<uint64_t>(elapsed);
}

UplinkAccount::UplinkAccount(UplinkShard& shard, std::shared_ptr<UplinkShared> of_all_shards,
                             UplinkSettingsRef first_settings, UplinkProgress stored, PeriodicTask::Step maintain)
    : here(shard),
      shared(std::move(of_all_shards)),
      settings(std::move(first_settings)),
      progress(std::move(stored)),
      maintenance(here.env.clock, PeriodicTask::kOnDemand, std::move(maintain)),
      metered_at_(now()) {
  shared->month_bytes += progress.meter.bytes;
}

uint64_t UplinkAccount::keep_seconds() const {
  return settings->is_append_only ? UINT64_MAX : static_cast<uint64_t>(settings->keep_seconds);
}

void UplinkAccount::wake_sender() const {
  if (on_work) on_work();
}

void UplinkAccount::note_write(Instant arrived, int64_t reading_ms) const {
  if (settings->site.empty()) return;
  debt().note_write(arrived, reading_ms);
  shared->last_write.store(here.env.clock.wall().raw, std::memory_order_relaxed);
}

void UplinkAccount::count(const UplinkRows& rows, const std::vector<RowFate>& fates) {
  MUST(rows.size() == fates.size());
  std::vector<const UplinkRow*> rejected;
  for (size_t i = 0; i < rows.size(); ++i) {
    const UplinkRow& row = rows[i];
    switch (fates[i]) {
      case RowFate::delivered:
        sent_rows_ += row.counts ? 1 : 0;
        sent_bytes_ += row.bytes;
        break;
      case RowFate::expired:
        progress.losses.add({1, row.times.oldest, row.times.newest});
        if (progress.expired_rows++ > 0) break;
        warn(
            ": rows expired before they could be sent, and are counted as lost. To keep less here than on the target, "
            "use the table option `retention` instead of a TTL");
        break;
      case RowFate::below_horizon:
        progress.losses.add({1, row.times.oldest, row.times.newest});
        if (now() < horizon_warning_at_) break;
        horizon_warning_at_ = now() + seconds(3600);
        warn(": rows of " + row.source->keyspace + "." + row.source->name +
             " arrived below the target's retention horizon, and are counted as lost. Check this node's clock, or "
             "retain rows there for longer");
        break;
      case RowFate::rejected:
        rejected.push_back(&row);
        debt().note_rejected(row.times.oldest, row.times.newest);
        break;
      case RowFate::ignored:
        break;
    }
  }
  if (rejected.empty()) return;
  if (progress.refused_rows == 0)
    warn(": the target rejected a row, and may reject others: " + rejected.front()->attempts.why +
         ". `ringlet uplink refused " + settings->name + "` shows them");
  progress.refused_rows += static_cast<uint64_t>(std::ranges::count(counted_among(rejected), true));
  checkpoint_by(now() + seconds(1));
}

void UplinkAccount::count_loss(const RowSpan& rows, const std::string& why) {
  checkpoint_by(now());
  wake_sender();
  if (rows.rows == 0) return;
  progress.losses.add(rows);
  warn(" dropped " + counted(rows.rows, "row") + " from its queue without sending: " + why);
}

void UplinkAccount::forget_losses() {
  progress.losses = {};
  progress.refused_rows = progress.expired_rows = progress.unsent_deletions = 0;
  wake_sender();
}

void UplinkAccount::note_serial(const Acceptance& acceptance) {
  constexpr size_t kRunsMax = 8;  // a report checks them long before a hub has restarted so often
  if (acceptance.run != 0 && !settings->site.empty())
    add_serial(progress.serials, {acceptance.run, acceptance.serial}, kRunsMax);
}

UplinkReport UplinkAccount::report() const {
  return {.sent_rows = sent_rows_,
          .sent_bytes = sent_bytes_,
          .refused_rows = progress.refused_rows,
          .losses = progress.losses,
          .expired_rows = progress.expired_rows,
          .keep_bytes = shared->keep_bytes,
          .month_bytes = progress.meter.bytes,
          .is_over_budget = is_over_budget(),
          .serials = progress.serials,
          .unsent_deletions = progress.unsent_deletions};
}

void UplinkAccount::advance_month() {
  const uint64_t elapsed = take_seconds(metered_at_, now()), before = progress.meter.bytes;
  if (elapsed == 0) return;
  const auto wall =
      here.shard.timestamps.is_clock_trusted() ? std::optional(to_seconds(here.env.clock.wall())) : std::nullopt;
  progress.meter = settings->has_fleet_options() ? meter_after(progress.meter, elapsed, wall) : UplinkMeter{};
  shared->month_bytes += progress.meter.bytes - before;
  if (!wall && settings->bytes_per_month > 0)
    checkpoint_by(now() + kStoreMeterEvery);  // only running time ends the month
}

void UplinkAccount::count_wire_bytes(uint64_t bytes) {
  advance_month();
  if (bytes == 0 || !settings->has_fleet_options()) return;
  progress.meter.bytes += bytes;
  shared->month_bytes += bytes;
  unstored_wire_bytes_ += bytes;
  const bool is_urgent = unstored_wire_bytes_ >= budget() / kUnstoredBudgetShare / here.shard_count;
  checkpoint_by(now() + (is_urgent ? Duration{} : kStoreMeterEvery));
}

// A node that has used its share counts as failing, so the other replicas send its rows with theirs.
uint64_t UplinkAccount::budget() const {
  if (settings->bytes_per_month == 0) return UINT64_MAX;
  const RingRef& ring = here.ring.ring();
  const auto nodes = static_cast<uint64_t>(ring ? std::ranges::count_if(ring->nodes(), may_have_backlog) : 1);
  return settings->bytes_per_month / std::max<uint64_t>(nodes, 1);
}

void UplinkAccount::checkpoint_by(Instant when) {
  if (when >= checkpoint_at_) return;
  checkpoint_at_ = when;
  maintenance.run_by(when);
}

void UplinkAccount::checkpoint_after_settling(uint64_t bytes) {
  unstored_bytes_ += bytes;
  checkpoint_by(unstored_bytes_ >= kCheckpointBytes ? now() : now() + kCheckpointEvery);
}

UplinkProgress UplinkAccount::begin_checkpoint() {
  unstored_bytes_ = unstored_wire_bytes_ = 0;
  checkpoint_at_ = kNever;
  progress.shard_count = here.shard_count;
  progress.cursors.clear();
  progress.files.clear();
  progress.ranges.clear();
  progress.waited_seconds.clear();
  return progress;
}

}  // namespace ringlet
