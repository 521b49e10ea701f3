// The part of Retention that takes back a horizon which a lone node's wrong clock has left in the future.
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

bool Retention::is_lowering_due() const {
  const auto is_due = [this](const auto& one) {
    return parts_.time.may_lower(one.second) && schema().table(one.first);
  };
  return !lowerings_.is_stopping() && lower_again_at_ <= parts_.env.clock.now() &&
         std::ranges::any_of(horizons_, is_due);
}

Task<void> Retention::await_lowering(Instant deadline) {
  Executor& home = *Executor::current();
  co_await parts_.shards[ShardId{0}].executor.hop();
  if (is_lowering_due()) lowerings_.wake();
  if (is_lowering_due() || (is_committing_lowering_ && !lowerings_.is_stopping()))
    co_await lowered_.wait_until(deadline);
  co_await home.hop();
}

Task<void> Retention::lower_horizons() {
  const HorizonMap all = is_lowering_due() ? horizons_ : HorizonMap{};
  std::string trouble;
  for (const auto& [id, horizon] : all) {
    const TableRef table = schema().table(id);
    if (!table || !parts_.time.may_lower(horizon) || lowerings_.is_stopping()) continue;
    const Status lowered = co_await lower(table, horizon);
    const std::string what = "the retention horizon of " + table->keyspace + "." + table->name +
                             ", which a wrong clock had set to " + timestamp_text(horizon.raw / 1000);
    if (lowered)
      parts_.env.log.warning(
          "retention",
          "lowered " + what + ". Rows with earlier write timestamps were removed, and only a backup has them");
    else if (lowered.error().code != Errc::cancelled)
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
  const auto check = [&]() -> Status {
    read_clocks();
    if (parts_.holds.horizon(table.id) == from && parts_.time.may_lower(from)) return {};
    return fail(Errc::cancelled, "the horizon, the clock or the ring has changed");
  };
  const Timestamp to = std::min(from, lowered_horizon(table, parts_.time.now()));
  CO_TRY_STATUS(check());
  HorizonMap next = horizons_;
  next[table.id] = to;
  if (to == kNoTimestamp) next.erase(table.id);
  Status stored = co_await store(next);
  if (stored) stored = check();  // a node that has joined meanwhile may have adopted the old horizon
  if (!stored) {
    is_stored_ = false;
    co_return stored;
  }
  horizons_ = std::move(next);
  parts_.holds.set(table.id, to);
  auto to_engine = [&](Shard& shard) -> Task<void> {
    shard.engine.cutter().lower_horizon(table.id, to);
    co_return;
  };
  co_await parts_.shards.visit_all(to_engine);
  co_await publish(true);
  co_return Status{};
}

}  // namespace ringlet
