// Turns files and withheld rows into periods, and tells their ledgers what has happened to the tables.
#include <algorithm>
#include <tuple>

#include "core/base/planted.h"
#include "core/features/uplink/backlog.h"
#include "core/features/uplink/target_columns.h"
#include "core/storage/compaction/tombstone_gc.h"
#include "core/storage/table_removals.h"

namespace ringlet {
namespace {

uint64_t grace_seconds_of(const Table& table) {
  const Seconds purgeable = gc_before(table, Seconds{0});
  return purgeable.raw == INT64_MIN ? UINT64_MAX : static_cast<uint64_t>(std::max<int64_t>(-purgeable.raw, 0));
}

}  // namespace

// --- from files ---------------------------------------------------------------------------------------------------------

Task<void> UplinkBacklog::give_up(FilePart one, std::string why) {
  OfTable& of = *one.table;
  if (of.lane.part(one.number) == nullptr) co_return;
  if (!keeps_periods()) {
    count_loss(discard(of, one.number), why);
    co_return;
  }
  WaitingFile file = one.file;
  file.owed = of.lane.progress_of(one.number);
  PeriodSlicer slicer(file.owed.rows);
  const TakeChange slice = [&](const OwedChange& owed) {
    UplinkPeriod row = period_of_row(file.table, owed.times, owed.counts);
    row.rows.first = std::max(row.rows.first, file.owed.from);  // its older cells were acknowledged
    row.spans_shards = here_.shards.owner_of(owed.change.token) != here_.shard.id;
    slicer.add(row);
    return true;
  };
  const Status read = co_await read_owed(file, one.table, slice);
  const UplinkLane::Part* const part = of.lane.part(one.number);
  if (keeper_.is_stopping() || part == nullptr || part->is_unneeded()) co_return;
  if (!read) {
    give_up_unreadable(of, one.number, read.error());
    co_return;
  }
  if (!of.periods.has_work())
    here_.env.log.info("uplink", settings_->name + " will send older rows from the table " + of.wanted.name() +
                                     " instead of its queue, because " + why);
  discard(of, one.number);
  if (PLANTED(uplink_forgets_period)) co_return;
  for (const UplinkPeriod& period : slicer.periods()) remember(of, file, period);
}

// A link that could not be made says nothing about the table. After other errors the table's own file may be corrupt, too.
void UplinkBacklog::give_up_unreadable(OfTable& of, UplinkLane::Number part, const Error& error) {
  const WaitingFile file = of.lane.parts().at(part).file;
  UplinkPeriod period{.table = file.table,
                      .rows = discard(of, part),
                      .expires = file.first_expiry,
                      .deleted = file.first_expiry,
                      .spans_shards = true};
  if (!keeps_periods() || error.code != Errc::not_found) {
    count_loss(period.rows, error.detail);
    period.rows.rows = 0;
  }
  if (keeps_periods()) remember(of, file, period);
}

void UplinkBacklog::add_missing_file(const UplinkLosses& rows, const UplinkFileKey& key) {
  if (!keeps_periods()) return;
  for (const TableLane& of : tables_)
    if (const TableRef table = here_.catalog.schema()->table(of->wanted.keyspace, of->wanted.table))
      remember(*of, {.table = table->id, .id = key.first, .is_copy = key.second},
               {.table = table->id, .rows = {0, rows.first, rows.last}, .spans_shards = true});
}

void UplinkBacklog::remember(OfTable& of, const WaitingFile& file, UplinkPeriod period) {
  period.is_copy = file.is_copy;
  period.waited_seconds = waited_seconds(file.id);
  of.periods.add(period);
}

// --- for columns --------------------------------------------------------------------------------------------------------

void UplinkBacklog::set_missing_columns(OfTable& of, std::vector<std::string> names) {
  if (of.periods.is_empty() && !names.empty()) count_waiting_time();  // the time until now does not count
  const bool was_idle = of.is_idle();
  if (!of.periods.set_missing_columns(std::move(names))) return;
  if (was_idle) of.progress_at = here_.env.clock.now();
  publish_holds();
  store_by(here_.env.clock.now());
}

bool UplinkBacklog::withhold(OfTable& of, UplinkPeriod row, Token token, bool is_queued) {
  if (is_queued && row.rows.first < here_.shard.horizons.current->of(row.table)) return false;
  row.spans_shards = here_.shards.owner_of(token) != here_.shard.id;
  if (here_.env.clock.now() - counted_at_ >= seconds(1)) count_waiting_time();  // the row has not waited until now
  of.periods.withhold(row);
  std::atomic<int64_t>& published = shared_->needed_from.at(here_.shard.id.raw).at(of.entry).timestamp;
  if (row.rows.first.raw < published) published = of.periods.needed_from(Timestamp{published}).raw;
  return true;
}

void UplinkBacklog::publish_holds() {
  auto& published = shared_->needed_from.at(here_.shard.id.raw);
  for (size_t entry = 0; entry < settings_->tables.size() && entry < published.size(); ++entry) {
    int64_t oldest = INT64_MAX;  // the tables of a wildcard share one hold
    for (const TableLane& of : tables_)
      if (of->entry == entry && !of->periods.is_empty())
        oldest = std::min(oldest, of->periods.needed_from(of->lane.waiting().first).raw);
    published[entry].timestamp = oldest;
  }
}

void UplinkBacklog::add_periods_to(UplinkReport& report, const OfTable& of) const {
  for (const UplinkPeriod& sent : of.periods.stored().sent)
    report.newest_sent = std::max(report.newest_sent, sent.rows.last);
  // A period is owed even if all of its rows are counted as lost. Other nodes learn only from this flag that one waits for columns.
  report.is_checked = report.is_checked && of.periods.stored().all.empty();
  const std::vector<std::string>& missing = of.periods.stored().missing_columns;
  const TableRef table = definition_of(of);
  if (missing.empty() || !table) return;
  if (const auto teller = RouteTeller::make(table, of.wanted.route))
    report.missing_columns.push_back(describe_missing_columns(settings_->name, *teller->table_there(),
                                                              {.missing = missing, .refusal = of.alter_refusal}));
}

// --- what the table still holds -----------------------------------------------------------------------------------------

// The next review may come too late to see a grace that is raised again soon.
void UplinkBacklog::follow_schema() {
  forget_dropped_tables();
  for (const TableLane& of : tables_) {
    const TableRef table = definition_of(*of);
    if (!table || !keeps_periods()) continue;
    const uint64_t grace = grace_seconds_of(*table);
    if (of->periods.note_grace(grace)) store_by(here_.env.clock.now());
    if (grace > of->periods.stored().grace_seconds) keeper_.wake();
  }
  wake_sender();  // a table may have new columns
}

Task<Status> UplinkBacklog::review(TableLane of) {
  PeriodLedger::Facts facts;
  if (const TableRef table = definition_of(*of)) {
    CO_TRY(const TableRemovals removals, co_await table_removals(here_.shard.engine, table->id));
    if (keeps_periods()) {
      CO_TRY(facts.removal_mark, co_await load_removal_mark(here_.local, *table));
    }
    if (definition_of(*of) != table) co_return fail(Errc::busy, "the table has changed meanwhile");
    facts.table = table->id;
    facts.horizon = removals.horizon;
    facts.truncated_through = removals.truncated_through;
    facts.has_lost_rows = removals.has_damaged_files;
    facts.now = to_seconds(here_.env.clock.wall());
    facts.is_clock_trusted = here_.shard.timestamps.is_clock_trusted();
    facts.grace_seconds = grace_seconds_of(*table);
  }
  facts.keep_seconds = keep_seconds();
  facts.queued = of->lane.waiting();
  const UplinkPeriods& stored = of->periods.stored();
  const auto summary = [&stored] { return std::tuple(stored.all.size(), stored.removal_mark, stored.grace_seconds); };
  const auto before = summary();
  const Timestamp doubted = stored.doubted_through;
  const PeriodLedger::Losses losses = of->periods.review(facts);
  progress_.expired_rows += losses.expired.rows;
  if (losses.aged.rows > 0) count_loss(losses.aged, "the maximum age was exceeded");
  if (losses.expired.rows > 0) count_loss(losses.expired, "their TTL has ended");
  if (losses.removed.rows > 0)
    count_loss(losses.removed, "the queue had no copy, and " + of->wanted.name() + " may no longer hold them");
  if (stored.doubted_through > doubted || summary() != before) store_by(here_.env.clock.now());
  co_return Status{};
}

void UplinkBacklog::end_pass(OfTable& of) {
  of.periods.end_pass();
  store_by(here_.env.clock.now());
}

}  // namespace ringlet
