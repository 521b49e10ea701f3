// One periodic look at the clock and at the tables' sizes. A change of a table's files brings the next look forward.
#include "core/features/retention/retention.h"

#include "core/base/planted.h"
#include "core/catalog/catalog_command.h"
#include "core/catalog/schema_difference.h"
#include "core/data/retention_limits.h"
#include "core/storage/retention/cutter.h"
#include "core/storage/retention/slice_plan.h"

namespace ringlet {
namespace {

constexpr std::string_view kRetentionSetting = "retention";
constexpr Duration kRetentionLookEvery = seconds(10);
constexpr Duration kUntrustedLookEvery = seconds(1);  // such a clock may be set shortly before the power goes
constexpr int64_t kSecondMicros = 1'000'000;
// A look visits every table, so with many of them it follows neither each flush nor each check of the clock.
constexpr size_t kManyTables = 10, kTablesPerPauseMilli = 2, kPauseMillisMax = 1000;

// Writes create tables and columns by the thousand, which all wait for the same look.
bool only_extends_keyspaces(const Schema& before, const Schema& after) {
  const SchemaDifference difference = schema_difference(before, after);
  const auto keeps_limits = [&before](const TableRef& table) {
    const TableRef old = before.table(table->keyspace, table->name);
    const RetentionLimits limits = retention_limits(table->options);
    return limits.is_shared && (!old || retention_limits(old->options) == limits);
  };
  return difference.dropped.empty() && !(difference.made.empty() && difference.changed.empty()) &&
         std::ranges::all_of(difference.made, keeps_limits) && std::ranges::all_of(difference.changed, keeps_limits);
}

}  // namespace

Retention::Retention(Parts parts)
    : parts_(std::move(parts)),
      looks_(parts_.env.clock, kRetentionLookEvery, [this] { return look(); }),
      lowerings_(parts_.env.clock, PeriodicTask::kOnDemand, [this] { return lower_horizons(); }) {}

Task<Status> Retention::start() {
  CO_TRY(const auto stored, co_await parts_.local.setting(std::string(kRetentionSetting)));
  if (stored) {
    CO_TRY(RetentionRecord record, decode_retention_record(*stored));
    horizons_ = std::move(record.horizons);
    resets_ = std::move(record.resets);
    parts_.time.recall({record.agreed_time, record.unset_from, std::move(record.steps)});
  }
  is_started_ = true;
  for (const auto& [table, horizon] : horizons_) parts_.holds.set(table, horizon);
  co_await publish(true);
  co_await load_evictions();
  for (uint16_t s = 0; s < parts_.shards.count(); ++s) watchers_.spawn(watch(parts_.shards[ShardId{s}]));
  read_clocks();
  looks_.start(PeriodicTask::FirstRun::after_pause);
  lowerings_.start(PeriodicTask::FirstRun::after_pause);
  find_resets();
  if (!is_stored_ || !limited_tables().empty()) looks_.run_by(parts_.env.clock.now() + seconds(1));
  co_return Status{};
}

Task<void> Retention::stop() {
  looks_.stop();
  lowerings_.stop();
  lowered_.notify_all();
  if (!is_started_) co_return;
  read_clocks();  // after a restart, a step cannot be told from time without power
  auto end_waits = [](Shard& shard) -> Task<void> {
    shard.engine.cutter().end_waits();
    co_return;
  };
  co_await parts_.shards.visit_all(end_waits);
}

Task<Status> Retention::join() {
  co_await looks_.join();
  co_await lowerings_.join();
  co_await watchers_.join();
  co_await raising_.acquire();  // an adoption may be under way
  if (is_started_ && !is_stored_) std::ignore = co_await store(horizons_, resets_);
  is_started_ = false;
  raising_.release();
  co_return Status{};
}

// A new max_age is in force before its statement returns. Among many tables, a new one gets its horizon up to a second later.
Task<void> Retention::on_catalog_change(const CatalogState& before, const CatalogState& after) {
  constexpr Duration kResetPatience =
      seconds(5);  // restored rows may arrive from other nodes as soon as the change has returned
  if (find_resets()) co_await await_lowering(parts_.env.clock.now() + kResetPatience);
  constexpr size_t kPromptTablesMax = 200;
  size_t tables = 0;
  for (const auto& [name, keyspace] : after.schema->keyspaces) tables += keyspace->tables.size();
  if (tables > kPromptTablesMax && only_extends_keyspaces(*before.schema, *after.schema)) {
    age_at_ = {};
    looks_.run_by(parts_.env.clock.now() + seconds(1));
    co_return;
  }
  if (looks_.is_stopping() || (horizons_.empty() && limited_tables().empty())) co_return;
  read_clocks();
  co_await raise(horizons_by_age(), Source::own_limits);
  measure_at_ = {};
  looks_.wake();
}

Task<void> Retention::adopt(HorizonMap horizons) {
  Executor& home = *Executor::current();
  co_await parts_.shards[ShardId{0}].executor.hop();
  co_await raise(std::move(horizons), Source::peer);
  co_await home.hop();
}

Task<void> Retention::watch(Shard& shard) {
  Executor& home = *Executor::current();
  for (bool has_changed = true; has_changed;) {
    co_await shard.executor.hop();
    has_changed = co_await shard.engine.cutter().wait_for_change();
    co_await home.hop();
    measure_at_ = {};
    looks_.wake();
    const size_t pause = std::min(sized_tables_ / kTablesPerPauseMilli, kPauseMillisMax);
    if (sized_tables_ >= kManyTables && has_changed)
      co_await home.sleep_until(parts_.env.clock.now() + millis(static_cast<int64_t>(pause)));
  }
}

// --- deciding -----------------------------------------------------------------------------------------------------------

Task<void> Retention::look() {
  read_clocks();
  if (is_lowering_due()) lowerings_.wake();
  const Instant now = parts_.env.clock.now();
  const bool skips_ages = is_stored_ && now < age_at_;
  if (skips_ages)
    looks_.run_by(parts_.time.is_trusted() ? age_at_ : std::min(age_at_, now + kUntrustedLookEvery));
  else
    co_await raise(horizons_by_age(), Source::own_limits);
  if ((skips_ages || sized_tables_ >= kManyTables) && parts_.env.clock.now() < measure_at_) co_return;
  measure_at_ = parts_.env.clock.now() + kRetentionLookEvery;
  co_await keep_sizes();
}

void Retention::read_clocks() {
  const RetentionPeers peers = parts_.peers();
  lacks_schema_ = peers.has_newer_schema;
  if (parts_.time.review(peers.clocks)) is_stored_ = false;
  present_ = parts_.time.now();
  if (peers.clocks.latest) present_ = std::min(present_, *peers.clocks.latest);
  for (uint16_t s = 0; s < parts_.shards.count(); ++s) {
    const auto drivers = parts_.shards[ShardId{s}].timestamps.slow_drivers();
    if (drivers) present_ = Timestamp{0};
    if (drivers && parts_.time.observe_drivers(*drivers))
      parts_.env.log.warning(
          "clock",
          "this node's clock jumped forward, but the clocks of its drivers did not. max_age follows the drivers "
          "while they write, but a restart can remove their rows early. Correct the wrong clock first");
  }
}

std::vector<TableRef> Retention::limited_tables() const {
  std::vector<TableRef> tables;
  for (const auto& [name, keyspace] : schema().keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (retention_limits(table->options).any()) tables.push_back(table);
  return tables;
}

// A horizon moves a slice at a time, because each move costs a write to metadata.db and a cut. The tables of a keyspace move together,
// whenever they were created.
HorizonMap Retention::horizons_by_age() {
  HorizonMap wanted;
  std::map<uint64_t, Timestamp> aged_below;  // by max_age
  const std::vector<TableRef> tables = limited_tables();
  age_at_ = tables.size() < kManyTables ? Instant{} : parts_.env.clock.now() + kRetentionLookEvery;
  for (const TableRef& table : tables) {
    const RetentionLimits limits = retention_limits(table->options);
    if (limits.max_age_seconds == 0) continue;
    const int64_t step = slice_bounds(limits, 1).micros;
    const auto [aged, is_first] = aged_below.try_emplace(limits.max_age_seconds);
    if (is_first) {
      age_at_ = std::min(age_at_, parts_.env.clock.now() + micros(step / 2));
      if (micros(step / 2) < kRetentionLookEvery) looks_.run_by(parts_.env.clock.now() + micros(step / 2));
      if (!parts_.time.is_trusted()) looks_.run_by(parts_.env.clock.now() + kUntrustedLookEvery);
    }
    if (lacks_schema_) continue;
    if (is_first) aged->second = parts_.time.aged_below(static_cast<int64_t>(limits.max_age_seconds) * kSecondMicros);
    const auto is_due = [&](Timestamp to) {
      return to.raw > 0 &&
             parts_.holds.horizon(table->id).raw < (limits.is_shared ? to.raw - to.raw % step : to.raw - step + 1);
    };
    if (!is_due(aged->second)) continue;  // asking a hold may visit every table
    const Timestamp target = std::min(aged->second, parts_.holds.needed_from(table->id, table->options.cdc));
    if (is_due(target)) wanted[table->id] = target;
  }
  return wanted;
}

// --- storing and publishing ---------------------------------------------------------------------------------------------

// Also forgets the tables that are gone, and stores what an earlier call could not.
Task<void> Retention::raise(HorizonMap wanted, Source source) {
  co_await raising_.acquire();
  HorizonMap all = horizons_, next;
  for (const auto& [key, horizon] : wanted) {
    TableId table = key;
    if (source == Source::peer && !reset_tables_.empty()) {
      const TableRef found = parts_.shards[ShardId{0}].horizons.table_of(key, schema());
      if (!found) continue;
      table = found->id;
    }
    if (source == Source::own_limits && horizon > parts_.time.horizon_limit())
      continue;  // the clock was corrected meanwhile
    Timestamp& known = all.try_emplace(table, horizon).first->second;
    known = std::max(known, horizon);
  }
  for (const auto& [name, keyspace] : schema().keyspaces)
    for (auto table = keyspace->tables.begin(); table != keyspace->tables.end() && !all.empty(); ++table)
      next.insert(all.extract(table->second->id));
  if (is_started_ && (next != horizons_ || !is_stored_)) {
    is_stored_ = true;  // read_clocks() may clear it during the write
    const bool has_stored = PLANTED(cut_before_horizon_synced) || co_await store(next, resets_);
    if (has_stored || source == Source::peer) {
      const HorizonMap before = std::exchange(horizons_, std::move(next));
      for (const auto& [table, horizon] : before)
        if (!horizons_.contains(table)) parts_.holds.forget(table);
      for (const auto& [table, horizon] : horizons_)
        if (horizon > parts_.holds.horizon(table)) parts_.holds.set(table, horizon, source == Source::own_limits);
      std::erase_if(warned_of_eviction_, [this](const auto& one) { return !schema().table(one.first); });
      co_await publish(has_stored);
    }
    if (!has_stored) is_stored_ = false;
  }
  if (is_started_ && source == Source::peer) co_await adopt_evictions(wanted);
  raising_.release();
}

Task<Status> Retention::store(const HorizonMap& horizons, Resets resets) {
  TimeService::Memory time = parts_.time.memory();
  const RetentionRecord record{horizons, time.agreed_time, time.unset_from, std::move(time.steps), std::move(resets)};
  co_return co_await parts_.local.set_setting(std::string(kRetentionSetting), encode_retention_record(record));
}

// All engines come first: a request that sees a horizon on its own shard may read any other shard next.
Task<void> Retention::publish(bool is_synced) {
  const auto horizons = std::make_shared<const Horizons>(horizons_);
  HorizonMap by_key = horizons_;
  std::map<Uuid, TableId> reset_keys;
  for (const auto& [table, count] : resets_) {
    reset_keys[horizon_key(table, count)] = table;
    if (const auto moved = by_key.extract(table)) by_key[horizon_key(table, count)] = moved.mapped();
  }
  const auto exchanged = reset_keys.empty() ? horizons : std::make_shared<const Horizons>(std::move(by_key));
  auto to_engine = [&](Shard& shard) -> Task<void> {
    for (const auto& [table, horizon] : horizons->by_table())
      shard.engine.cutter().set_horizon(table, horizon, is_synced);
    co_return;
  };
  co_await parts_.shards.visit_all(to_engine);
  auto to_requests = [&](Shard& shard) -> Task<void> {
    shard.horizons.current = horizons;
    shard.horizons.exchanged =
        shares_evictions_ ? with_evictions(exchanged, {}, shard.horizons.evicted_below) : exchanged;
    shard.horizons.reset_keys = reset_keys;
    shard.horizons.keeper = this;
    std::erase_if(shard.horizons.writes_below,
                  [&](const auto& one) { return horizons->of(one.first) == kNoTimestamp; });
    co_return;
  };
  co_await parts_.shards.visit_all(to_requests);
}

}  // namespace ringlet
