// The part of Retention that takes back a horizon: one that a restore has reset, or that a lone node's wrong clock has left in the future.
//
// Always holds
//   - the order is: remove the hidden rows, tell the uplinks, store the new horizon, apply it. A power cut repeats the steps
//   - requests see the old horizon until all of that is done, so no acknowledged write depends on a horizon that is not stored
#include "core/data/time_text.h"
#include "core/features/retention/retention.h"
#include "core/storage/retention/cutter.h"
#include "core/storage/table_removals.h"

namespace ringlet {
namespace {

constexpr Duration kLowerAgainAfter = seconds(60);

// The table's limits then raise it as usual. Roll-ups learn from their source's horizon that earlier rows are gone, so a table with a
// change log keeps one just below the writes that are under way.
Timestamp lowered_horizon(const Table& table, Timestamp now) {
  constexpr int64_t kUnderWayMicros = 60'000'000;
  return table.options.cdc ? Timestamp{now.raw - kUnderWayMicros} : kNoTimestamp;
}

}  // namespace

bool Retention::awaits_reset(const Table& table) const {
  const auto done = resets_.find(table.id);
  return horizon_reset_of(table).count != (done == resets_.end() ? 0 : done->second);
}

bool Retention::find_resets() {
  bool is_due = false;
  reset_tables_.clear();
  std::erase_if(resets_, [this](const auto& one) { return !schema().table(one.first); });
  for (const auto& [name, keyspace] : schema().keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) {
      if (horizon_reset_of(*table).count == 0) continue;
      reset_tables_.push_back(table->id);
      is_due |= awaits_reset(*table);
    }
  if (is_due) lowerings_.wake();
  return is_due;
}

std::vector<TableRef> Retention::tables_to_lower() const {
  std::vector<TableRef> tables;
  if (lowerings_.is_stopping() || parts_.env.clock.now() < lower_again_at_) return tables;
  for (const TableId& id : reset_tables_)
    if (TableRef table = schema().table(id); table && awaits_reset(*table)) tables.push_back(std::move(table));
  for (const auto& [id, horizon] : horizons_)
    if (TableRef table = parts_.time.may_lower(horizon) ? schema().table(id) : nullptr; table && !awaits_reset(*table))
      tables.push_back(std::move(table));
  return tables;
}

bool Retention::is_lowering_due() const { return !tables_to_lower().empty(); }

Task<void> Retention::await_lowering(Instant deadline) {
  Executor& home = *Executor::current();
  co_await parts_.shards[ShardId{0}].executor.hop();
  if (is_lowering_due()) lowerings_.wake();
  if (is_lowering_due() || (is_committing_lowering_ && !lowerings_.is_stopping()))
    co_await lowered_.wait_until(deadline);
  co_await home.hop();
}

Task<void> Retention::lower_horizons() {
  std::string trouble;
  for (const TableRef& table : tables_to_lower()) {
    const Timestamp horizon = parts_.holds.horizon(table->id);
    const bool is_reset = awaits_reset(*table);
    if (!schema().table(table->id) || (!is_reset && !parts_.time.may_lower(horizon)) || lowerings_.is_stopping())
      continue;
    const Status lowered = co_await lower(table, horizon);
    const std::string what =
        "the retention horizon of " + table->keyspace + "." + table->name +
        (is_reset ? " for a restore" : ", which a wrong clock had set to " + timestamp_text(horizon.raw / 1000));
    if (lowered && !is_reset)
      parts_.env.log.warning(
          "retention",
          "lowered " + what + ". Rows with earlier write timestamps were removed, and only a backup has them");
    if (!lowered && lowered.error().code != Errc::cancelled)
      trouble = "cannot lower " + what + ": " + lowered.error().detail;
  }
  if (!trouble.empty()) {
    lower_again_at_ = parts_.env.clock.now() + kLowerAgainAfter;
    if (std::exchange(lowering_trouble_, trouble) != trouble) parts_.env.log.warning("retention", trouble);
  }
  lowered_.notify_all();
}

Task<Status> Retention::lower(TableRef table, Timestamp from) {
  bool has_feed = false;
  auto remove = [&](Shard& shard) -> Task<Status> {
    has_feed |= shard.engine.cutter().has_feed(table->id);
    return shard.engine.cutter().remove_hidden(table->id);
  };
  co_await raising_.acquire();  // `from` may still be on its way to the shards
  raising_.release();
  if (!awaits_reset(*table) || horizon_reset_of(*table).floor < from)
    CO_TRY_STATUS(co_await parts_.shards.run_on_all(remove));
  if (has_feed) CO_TRY_STATUS(co_await mark_lowering(parts_.local, *table, from));
  co_await raising_.acquire();
  is_committing_lowering_ = true;
  const Status committed = co_await commit_lowering(*table, from);
  is_committing_lowering_ = false;
  raising_.release();
  co_return committed;
}

Task<Status> Retention::commit_lowering(const Table& table, Timestamp from) {
  const bool is_reset = awaits_reset(table);
  const HorizonReset reset = horizon_reset_of(table);
  const auto check = [&]() -> Status {
    read_clocks();
    if (parts_.holds.horizon(table.id) == from && (is_reset || parts_.time.may_lower(from))) return {};
    return fail(Errc::cancelled, "the horizon, the clock or the ring has changed");
  };
  const Timestamp to = std::min(from, is_reset ? reset.floor : lowered_horizon(table, parts_.time.now()));
  CO_TRY_STATUS(check());
  HorizonMap next = horizons_;
  next[table.id] = to;
  if (to == kNoTimestamp) next.erase(table.id);
  Resets resets = resets_;
  if (is_reset) resets[table.id] = reset.count;
  Status stored = co_await store(next, resets);
  if (stored) stored = check();  // a node that has joined meanwhile may have adopted the old horizon
  if (!stored) {
    is_stored_ = false;
    co_return stored;
  }
  horizons_ = std::move(next);
  resets_ = std::move(resets);
  parts_.holds.set(table.id, to);
  auto to_engine = [&](Shard& shard) -> Task<void> {
    shard.engine.cutter().lower_horizon(table.id, to);
    co_return;
  };
  co_await parts_.shards.visit_all(to_engine);
  co_await publish(true);
  HorizonMap evicted = evictions();
  if (is_reset) evicted.erase(table.id);  // only a restore brings rows back
  co_await set_evictions(std::move(evicted));
  co_return Status{};
}

}  // namespace ringlet
