// The step of a restore that takes retention back, before any file is copied (retention_undo.h).
#include "core/catalog/catalog_retry.h"
#include "core/env/run_on.h"
#include "core/snapshot/backup_plan.h"
#include "core/snapshot/restore.h"

namespace ringlet {

// Blocks. A file that cannot be opened is reported by the check that follows.
std::vector<SavedRows> Restore::read_saved_rows(const Schema& schema) const {
  std::map<TableId, SavedRows> by_table;
  for (const auto& [name, keyspace] : snapshot_.schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (const TableRef there = table_in_place_of(*table, request_, schema);
          there && is_requested(*table, request_) && may_have_horizon(there->options))
        by_table[table->id] = {table};
  for (const SnapshotFile& file : snapshot_.files) {
    const auto rows = by_table.find(file.table);
    if (rows == by_table.end()) continue;
    rows->second.bytes += file.bytes;
    if (const auto reader = SstableReader::open_at(parts_.env.disk, path_of(file), file.id))
      rows->second.oldest = std::min(rows->second.oldest, (*reader)->statistics().min_timestamp);
  }
  std::vector<SavedRows> saved;
  saved.reserve(by_table.size());
  for (auto& [id, rows] : by_table) saved.push_back(std::move(rows));
  return saved;
}

Task<Status> Restore::take_retention_back() {
  constexpr Duration kResetWithin = seconds(600), kBetweenChecks = millis(50);
  if (undoes_retention(request_))
    CO_TRY_STATUS(require_format(parts_.catalog.format(), kHorizonResetFormat, "undoing a retention"));
  // A ring replaces a table with a new one, which has no horizon.
  if ((request_.replace && request_.of_ring) || parts_.catalog.format() < kHorizonResetFormat) co_return Status{};
  const auto read_there = [this, schema = parts_.catalog.schema()] { return read_saved_rows(*schema); };
  const Timestamp present = std::max(parts_.env.clock.wall(), parts_.shards[ShardId{0}].stamps.newest());
  const RetentionUndo undo{request_, co_await run_on(parts_.env.background, read_there), present};
  const ShardHorizons& horizons = parts_.shards[ShardId{0}].horizons;
  if (undo.saved.empty() || horizons.keeper == nullptr) co_return Status{};

  std::vector<std::string> notes;
  // No snapshot has the rows that arrived after this one. Whole minutes let the nodes of a ring agree on one note.
  Timestamp highest = kNoTimestamp;
  for (const SavedRows& rows : undo.saved) highest = std::max(highest, horizons.current->of(rows.table->id));
  if (constexpr int64_t kMinute = 60'000'000; undoes_retention(request_) && highest > snapshot_.taken_at)
    told_.notes.push_back("retention had removed the writes and deletions between the snapshot and about " +
                          utc_text(Timestamp{(highest.raw / kMinute + 1) * kMinute}) +
                          ", and the snapshot cannot bring those back");
  CommandPlan revert = [&](const Schema& now) -> Result<CatalogCommand> {
    notes.clear();
    return undo.revert_limits(now, notes);
  };
  // The limits that a late node finds were set by the undo itself, or by the user since.
  if (undoes_retention(request_) && !control_.is_decided)
    CO_TRY_STATUS(co_await propose_with_retry(parts_.catalog, std::move(revert)));
  told_.notes.insert(told_.notes.end(), notes.begin(), notes.end());
  CommandPlan reset = [&](const Schema& now) -> Result<CatalogCommand> {
    return undo.reset_horizons(now, *horizons.current);
  };
  CO_TRY_STATUS(co_await propose_with_retry(parts_.catalog, std::move(reset)));

  const auto awaits_reset = [&](const SavedRows& rows) {
    const TableRef there = table_in_place_of(*rows.table, request_, *parts_.catalog.schema());
    return there && horizons.awaits_reset(*there);
  };
  const Clock& clock = parts_.env.clock;
  for (const Instant deadline = clock.now() + kResetWithin; std::ranges::any_of(undo.saved, awaits_reset);) {
    CO_TRY_STATUS(going_on());
    if (clock.now() >= deadline)
      co_return fail(Errc::io,
                     "nothing was restored: the retention horizon could not be lowered. `ringlet log` has the cause");
    co_await horizons.keeper->await_lowering(clock.now() + seconds(1));
    co_await Executor::current()->sleep_until(clock.now() + kBetweenChecks);
  }
  co_return Status{};
}

}  // namespace ringlet
