// The parts of UplinkBacklog that follow the uplink's options: which tables have a lane, the month's bytes, and a restored target.
//
// Always holds
//   - a wildcard's new table has its lane before its first write. A lane without a stored cursor owes all that the log replays, so a power
//     cut leaves no gap either
#include <algorithm>

#include "core/features/uplink/backlog.h"
#include "core/features/uplink/fleet/budget.h"

namespace ringlet {
namespace {

constexpr Duration kStoreMeterEvery = seconds(3600);
constexpr uint64_t kUnstoredBudgetShare = 256;  // a power cut forgets at most about this part of the budget
constexpr size_t kSentPeriodsOfShard = 96, kSentPeriodsLeast = 6,
                 kSentPeriodsMost = 24;  // they are written with each record
constexpr uint64_t kResendSlackSeconds = 300, kClockDriftShare = 256;

}  // namespace

// --- tables -------------------------------------------------------------------------------------------------------------

UplinkBacklog::OfTable* UplinkBacklog::lane_for(const std::string& name) {
  const std::optional<UplinkTable> wanted = forwarding_of(*settings_, name);
  if (!wanted) return nullptr;
  for (const TableLane& of : tables_)
    if (of->wanted.table == wanted->table && of->wanted.keyspace == wanted->keyspace) return of.get();
  tables_.push_back(std::make_shared<OfTable>(*wanted, UplinkLane(0, progress_.cursors[name]),
                                              PeriodLedger(std::exchange(progress_.periods[name], {}))));
  progress_.periods.erase(name);
  route_lane(*tables_.back(), *wanted);
  share_memory();
  return tables_.back().get();
}

void UplinkBacklog::route_lane(OfTable& of, UplinkTable wanted) {
  of.entry = entry_index(*settings_, wanted.keyspace, wanted.table);
  of.is_of_wildcard = settings_->tables.at(of.entry).is_wildcard();
  of.is_accepted = false;
  of.wanted = std::move(wanted);
  of.filtered = nullptr;
  of.progress_at = here_.env.clock.now();
  if (settings_->every_seconds > 0 || !settings_->site.empty()) of.lane.link_every_flush();
  of.lane.rewind();
  of.periods.void_pass();
}

void UplinkBacklog::share_memory() {
  ++tables_version_;
  for (const TableLane& of : tables_) of->lane.limit_near(here_.near_bytes / tables_.size());
}

void UplinkBacklog::adopt(const Table& table) {
  if (find(table) == nullptr && fits_wildcard(table) && lane_for(table.keyspace + "." + table.name) != nullptr)
    keeper_.wake();
}

// Their history stays for a while, so that the rows can be counted if a restored target loses them.
void UplinkBacklog::forget_dropped_tables() {
  const auto is_finished = [this](const TableLane& of) {
    const UplinkPeriods& periods = of->periods.stored();
    return of->is_of_wildcard && of->lane.parts().empty() && periods.all.empty() && !definition_of(*of) &&
           (periods.sent.empty() || periods.sent.back().waited_seconds > kSentHistorySeconds);
  };
  if (std::erase_if(tables_, is_finished) > 0) share_memory();
}

bool UplinkBacklog::is_accepted(const OfTable& of) const {
  if (of.is_of_wildcard) return of.is_accepted || !definition_of(of);
  return ((shared_->accepted_tables >> (of.entry % kUplinkTablesMax)) & 1) != 0;
}

void UplinkBacklog::set_accepted(OfTable& of, bool is_accepted) {
  const uint64_t bit = uint64_t{1} << (of.entry % kUplinkTablesMax);
  of.is_accepted = is_accepted;
  if (is_accepted)
    shared_->accepted_tables |= bit;
  else
    shared_->accepted_tables &= ~bit;
}

// --- the month's bytes --------------------------------------------------------------------------------------------------

void UplinkBacklog::follow_time() {
  const Clock& clock = here_.env.clock;
  const int64_t elapsed = (clock.now() - metered_at_).nanos / seconds(1).nanos;
  if (elapsed == 0) return;
  metered_at_ = metered_at_ + seconds(elapsed);
  for (const TableLane& of : tables_) of->periods.age_sent(static_cast<uint64_t>(elapsed));
  const auto now = here_.shard.timestamps.is_clock_trusted() ? std::optional(to_seconds(clock.wall())) : std::nullopt;
  UplinkMeter& meter = progress_.meter;
  const uint64_t before = meter.bytes;
  meter = settings_->has_fleet_options() ? meter_after(meter, static_cast<uint64_t>(elapsed), now) : UplinkMeter{};
  shared_->month_bytes += meter.bytes - before;
  if (!now && settings_->bytes_per_month > 0)
    store_by(clock.now() + kStoreMeterEvery);  // only running time ends this month
}

void UplinkBacklog::count_bytes(uint64_t bytes) {
  if (!settings_->has_fleet_options()) return;
  follow_time();
  if (bytes == 0) return;
  progress_.meter.bytes += bytes;
  shared_->month_bytes += bytes;
  unstored_wire_bytes_ += bytes;
  const bool is_urgent = unstored_wire_bytes_ >= budget() / kUnstoredBudgetShare / here_.shard_count;
  store_by(here_.env.clock.now() + (is_urgent ? Duration{} : kStoreMeterEvery));
}

// A node that has used its share counts as failing, so the other replicas send its rows with theirs.
uint64_t UplinkBacklog::budget() const {
  if (settings_->bytes_per_month == 0) return UINT64_MAX;
  const RingRef& ring = here_.ring.ring();
  const auto nodes = static_cast<uint64_t>(ring ? std::ranges::count_if(ring->nodes(), may_have_backlog) : 1);
  return settings_->bytes_per_month / std::max<uint64_t>(nodes, 1);
}

// --- a restored target --------------------------------------------------------------------------------------------------

void UplinkBacklog::remember_sent(OfTable& of, UplinkPeriod row, Token token) {
  follow_time();
  row.spans_shards = here_.shards.owner_of(token) != here_.shard.id;
  of.periods.note_sent(row,
                       std::clamp(kSentPeriodsOfShard / (tables_.size() + 1), kSentPeriodsLeast, kSentPeriodsMost));
}

void UplinkBacklog::note_serial(const Acceptance& acceptance) {
  constexpr size_t kRunsMax = 8;  // a report checks them long before a hub has restarted so often
  if (acceptance.run != 0 && !settings_->site.empty())
    add_serial(progress_.serials, {acceptance.run, acceptance.serial}, kRunsMax);
}

void UplinkBacklog::resend(uint64_t id, Duration ago) {
  count_waiting_time();  // the new periods have not waited until now
  change(settings_, true);
  progress_.resend_id = id;
  progress_.serials.clear();
  const auto since = static_cast<uint64_t>(std::max<int64_t>(ago.nanos, 0) / seconds(1).nanos);
  for (const TableLane& of : tables_)
    count_loss(of->periods.owe_again(since + (since / kClockDriftShare) + kResendSlackSeconds),
               "the target was restored from a backup, and " + of->wanted.name() + " may no longer hold them");
}

}  // namespace ringlet
