// The part of Retention that keeps tables within max_bytes. The tables that follow a keyspace count as one, and get the same horizon.
#include "core/base/numbers.h"
#include "core/data/eviction_key.h"
#include "core/data/retention_limits.h"
#include "core/features/retention/horizon_plan.h"
#include "core/features/retention/retention.h"
#include "core/query/removed_rows.h"
#include "core/query/row_probe.h"
#include "core/storage/retention/cutter.h"

namespace ringlet {
namespace {

constexpr Duration kEvictionWarningEvery = seconds(3600);
// Flushes wait above this share of max_bytes. One more slice of flushes and one that a cut rewrites still fit into 120 percent.
constexpr uint64_t kRoomPercent = 103;
constexpr size_t kSharedSamplesMax = 8192, kThinnedSamples = 2048;
constexpr Duration kDisorderShownFor = seconds(86400);
constexpr size_t kDisordersMax = 16;
constexpr const char* kEvictionsSetting = "evicted_below";  // encoded as horizons are
constexpr FormatVersion kEvictionsFormat{5};

Timestamp oldest_kept_write(const AgeSamples& samples) {
  Timestamp oldest{INT64_MAX};
  for (const AgeSample& sample : samples)
    if (sample.at != kNoTimestamp) oldest = std::min(oldest, sample.at);
  return oldest;
}

}  // namespace

// One max_bytes, and the tables that count toward it.
struct Retention::Budget {
  struct Member {
    TableRef table;
    Timestamp horizon = kNoTimestamp;        // when it was measured
    Timestamp removed_below = kNoTimestamp;  // by that or by an eviction. Older cells belong to rows that stay
  };
  RetentionLimits limits;
  std::vector<Member> members = {};
  RetainedUsage total = {};

  std::string title() const {
    const Table& first = *members.front().table;
    return limits.is_shared ? "the keyspace " + first.keyspace : first.keyspace + "." + first.name;
  }
};

Task<void> Retention::keep_sizes() {
  std::vector<Budget> budgets;
  size_t shared = SIZE_MAX;  // the last such budget; the tables come by keyspace
  sized_tables_ = 0;
  HorizonMap evicted = std::exchange(evicted_below_, {});
  for (const TableRef& table : limited_tables()) {
    const RetentionLimits limits = retention_limits(table->options);
    if (limits.max_bytes == 0) continue;
    ++sized_tables_;
    if (auto below = evicted.extract(table->id);
        below && parts_.holds.horizon(table->id) < below.mapped() && below.mapped() <= present_)
      evicted_below_.insert(std::move(below));
    if (!limits.is_shared || shared == SIZE_MAX || budgets[shared].members.front().table->keyspace != table->keyspace) {
      if (limits.is_shared) shared = budgets.size();
      budgets.push_back({limits});
    }
    (limits.is_shared ? budgets[shared] : budgets.back()).members.push_back({table});
  }
  HorizonMap unhidden = evictions();
  std::erase_if(unhidden, [this](const auto& one) {
    return !schema().table(one.first) || one.second <= parts_.holds.horizon(one.first);
  });
  if (parts_.time.is_trusted())  // a clock that was ahead must not leave a warning for rows that are yet to come
    for (auto& [table, below] : unhidden) below = std::min(below, parts_.time.now());
  co_await set_evictions(std::move(unhidden));
  for (Budget& budget : budgets)
    if (!looks_.is_stopping()) co_await keep_size(budget);
}

// Also tells the shards how much they may flush.
Task<void> Retention::measure(Budget& budget) {
  for (Budget::Member& member : budget.members) {
    member.horizon = parts_.holds.horizon(member.table->id);
    const auto evicted = evicted_below_.find(member.table->id);
    member.removed_below = std::max(member.horizon, evicted == evicted_below_.end() ? kNoTimestamp : evicted->second);
  }
  RetainedUsage& total = budget.total;
  std::vector<TableId> with_duplicates;
  auto add = [&](Shard& shard) -> Task<void> {
    for (const Budget::Member& member : budget.members) {
      const RetainedUsage usage = shard.engine.cutter().usage(member.table->id);
      total.bytes += usage.bytes;
      total.bytes_on_disk += usage.bytes_on_disk;
      total.duplicate_bytes += usage.duplicate_bytes;
      total.is_cutting |= usage.is_cutting;
      total.is_stuck |= usage.is_stuck;
      if (usage.duplicate_bytes > 0) with_duplicates.push_back(member.table->id);
    }
    co_return;
  };
  co_await parts_.shards.visit_all(add);
  const uint64_t max_bytes = budget.limits.max_bytes;
  const int64_t room = static_cast<int64_t>(max_bytes / 100 * kRoomPercent) - static_cast<int64_t>(total.bytes_on_disk);
  auto grant = [&](Shard& shard) -> Task<void> {
    for (const Budget::Member& member : budget.members)
      if (!looks_.is_stopping()) shard.engine.cutter().grant_room(member.table->id, room / parts_.shards.count());
    if (total.bytes > max_bytes)
      for (const TableId& table : with_duplicates) shard.engine.cutter().remove_duplicates(table);
    co_return;
  };
  co_await parts_.shards.visit_all(grant);
  MUST(total.duplicate_bytes <= total.bytes);
  total.bytes -= total.duplicate_bytes;
}

// What is below the horizon of its own table has kNoTimestamp.
Task<AgeSamples> Retention::sample(const Budget& budget, Timestamp now, std::optional<Timestamp> exact_through) {
  AgeSamples samples;
  auto add = [&](Shard& shard) -> Task<void> {
    for (const Budget::Member& member : budget.members) {
      if (looks_.is_stopping()) break;
      if (budget.limits.is_shared && samples.size() > kSharedSamplesMax)
        thin_samples(samples, (budget.total.bytes + budget.total.duplicate_bytes) / kThinnedSamples);
      const AgeSamples ages = co_await shard.engine.cutter().ages(member.table->id, now, exact_through);
      for (const AgeSample& age : ages)
        samples.push_back({age.at < member.removed_below ? kNoTimestamp : age.at, age.bytes});
    }
  };
  co_await parts_.shards.visit_all(add);
  co_return samples;
}

Task<void> Retention::keep_size(Budget& budget) {
  const bool held_other_rows = parts_.holds_rows_of_others();
  co_await measure(budget);
  const RetainedUsage& total = budget.total;
  if (total.bytes <= budget.limits.max_bytes || total.is_cutting || held_other_rows || parts_.holds_rows_of_others())
    co_return;

  read_clocks();
  const Timestamp limit = parts_.time.horizon_limit();
  const SizeFacts facts{budget.limits.max_bytes,   total.bytes,    Timestamp{kNoTimestamp.raw + 1},
                        std::max(limit, present_), total.is_stuck, limit};
  // The files of many small tables all cover the same time, so their statistics only tell which ones have to be read.
  std::optional<Timestamp> exact_through;
  if (budget.limits.is_shared) exact_through = latest_cut(co_await sample(budget, facts.now, kNoTimestamp), facts);
  AgeSamples samples = co_await sample(budget, facts.now, exact_through);
  const Timestamp oldest = oldest_kept_write(samples);
  const SizePlan plan = plan_for_size(std::move(samples), facts);
  const bool displaces = co_await displaces_readings(budget, oldest, plan.evict_below.value_or(plan.horizon));
  HorizonMap wanted;
  for (const auto& [table, horizon, removed_below] : budget.members) {
    // The plan is void if a limit was altered or a peer raised a horizon meanwhile.
    const TableRef current = schema().table(table->keyspace, table->name);
    if (!current || current->id != table->id || retention_limits(current->options) != budget.limits) co_return;
    if (parts_.holds.horizon(table->id) != horizon || looks_.is_stopping()) co_return;
    if (plan.horizon > std::max(horizon, facts.horizon)) wanted[table->id] = plan.horizon;
  }
  if (displaces) note_disorder(budget, Disorder::history);
  if (!wanted.empty()) co_await raise(std::move(wanted), Source::own_limits);
  if (plan.eviction) co_await evict(budget, *plan.eviction);
  if (!plan.evict_below) co_return;
  const Timestamp keep_from = *plan.evict_below;
  auto evict_oldest = [&](Shard& shard) -> Task<void> {
    for (const Budget::Member& member : budget.members)
      shard.engine.cutter().evict(member.table->id, {.keep_from = keep_from, .bytes = UINT64_MAX});
    co_return;
  };
  HorizonMap evicted = evictions();
  for (const Budget::Member& member : budget.members) {
    evicted_below_[member.table->id] = keep_from;
    Timestamp& known = evicted.try_emplace(member.table->id, keep_from).first->second;
    known = std::max(known, keep_from);
  }
  co_await set_evictions(std::move(evicted));
  co_await parts_.shards.visit_all(evict_oldest);
}

// --- what aggregates and writes need to know of evictions: unlike a horizon, it hides nothing ------------------------------

Task<void> Retention::load_evictions() {
  const auto stored = co_await parts_.local.setting(kEvictionsSetting);
  if (!stored || !*stored) co_return;
  ByteReader in(**stored);
  if (const Result<HorizonMap> evicted = decode_horizons(in)) co_await publish_evictions(*evicted);
}

// A failure to store them must not stop an eviction, which may be what frees the disk. The next look tries again.
Task<void> Retention::set_evictions(HorizonMap evicted_below) {
  const bool awaits_sharing = !evicted_below.empty() && !shares_evictions_ && parts_.format() >= kEvictionsFormat;
  if (evicted_below != evictions() || awaits_sharing) {
    has_unstored_evictions_ = true;
    co_await publish_evictions(evicted_below);
  }
  if (parts_.format() < kEvictionsFormat || !std::exchange(has_unstored_evictions_, false)) co_return;
  Bytes record;
  ByteWriter out(record);
  encode_horizons(evictions(), out);
  if (!co_await parts_.local.set_setting(kEvictionsSetting, std::move(record))) has_unstored_evictions_ = true;
}

Task<void> Retention::adopt_evictions(const HorizonMap& by_key) {
  const ShardHorizons& own = parts_.shards[ShardId{0}].horizons;
  HorizonMap evicted = evictions();
  for (const auto& [key, below] : by_key)
    if (const TableId table = table_of_eviction(key);
        schema().table(table) && is_eviction_news(below, own.kept_from(table), parts_.env.clock.wall()))
      evicted[table] = below;
  if (evicted != evictions()) co_await set_evictions(std::move(evicted));
}

HorizonsRef Retention::with_evictions(HorizonsRef exchanged, const HorizonMap& before, const HorizonMap& after) {
  if (before.empty() && after.empty()) return exchanged;
  HorizonMap by_key = exchanged->by_table();
  for (const auto& [table, below] : before) by_key.erase(eviction_key(table));
  for (const auto& [table, below] : after) by_key[eviction_key(table)] = below;
  return std::make_shared<const Horizons>(std::move(by_key));
}

Task<void> Retention::publish_evictions(const HorizonMap& evicted_below) {
  shares_evictions_ = parts_.format() >= kEvictionsFormat;
  auto set = [&](Shard& shard) -> Task<void> {
    if (shares_evictions_)
      shard.horizons.exchanged = with_evictions(shard.horizons.exchanged, shard.horizons.evicted_below, evicted_below);
    shard.horizons.evicted_below = evicted_below;
    co_return;
  };
  co_await parts_.shards.visit_all(set);
}

// Whether removing the writes from `oldest` until `keep_from` takes readings that arrived promptly, and leaves far older ones. A few stray
// readings are no history, and neither are those of an unset clock.
Task<bool> Retention::displaces_readings(const Budget& budget, Timestamp oldest, Timestamp keep_from) {
  constexpr int64_t kPromptMillis = 86'400'000;
  constexpr uint32_t kHistoryRowsLeast = 100;
  if (keep_from <= oldest) co_return false;
  const series::Time prompt_from = (oldest.raw / 1000) - kPromptMillis;
  const RowProbe history{.times = {kUnsetClockBelow.raw / 1000, prompt_from - kHistoryAgeMillis},
                         .written = {.first = keep_from.raw},
                         .rows_max = kHistoryRowsLeast};
  const RowProbe prompt{.times = {prompt_from, keep_from.raw / 1000}, .written = {.last = keep_from.raw - 1}};
  for (const RowProbe& probe : {history, prompt}) {
    uint32_t rows = 0;
    auto count = [&](Shard& shard) -> Task<void> {
      for (const Budget::Member& member : budget.members)
        if (rows < probe.rows_max && !looks_.is_stopping())
          rows += co_await count_probed_rows(shard, member.table, probe, parts_.env.clock);
    };
    co_await parts_.shards.visit_all(count);
    if (rows < probe.rows_max) co_return false;
  }
  co_return true;
}

void Retention::note_disorder(const Budget& budget, Disorder cause) {
  disorder_until_[{cause, budget.title()}] = parts_.env.clock.now() + kDisorderShownFor;
  if (disorder_until_.size() > kDisordersMax)
    disorder_until_.erase(std::ranges::min_element(disorder_until_, {}, [](const auto& one) { return one.second; }));
}

std::vector<std::string> Retention::out_of_order(Disorder cause) const {
  std::vector<std::string> titles;
  for (const auto& [key, until] : disorder_until_)
    if (key.first == cause && parts_.env.clock.now() < until) titles.push_back(key.second);
  return titles;
}

Task<void> Retention::evict(const Budget& budget, Eviction eviction) {
  note_disorder(budget, Disorder::timestamps);
  HorizonMap evicted = evictions();  // the rows' timestamps say nothing of their age, so any until now may go
  for (const Budget::Member& member : budget.members)
    evicted[member.table->id] = std::max(evicted[member.table->id], parts_.time.now());
  co_await set_evictions(std::move(evicted));
  const Table& first = *budget.members.front().table;
  if (Instant& next = warned_of_eviction_[first.id]; next <= parts_.env.clock.now()) {
    next = parts_.env.clock.now() + kEvictionWarningEvery;
    parts_.env.log.warning(
        "retention",
        budget.title() + " exceeds its max_bytes of " + byte_size(budget.limits.max_bytes) + ", and most of its rows " +
            (eviction.keep_from == kNoTimestamp
                 ? "have write timestamps in the future, from a clock that is or was ahead"
                 : "have the same write timestamp, from `ringlet clock repair` or from a writer that repeats it") +
            ". The rows that arrived first are evicted");
  }
  const double part = static_cast<double>(eviction.bytes) / static_cast<double>(budget.total.bytes);
  auto request = [&](Shard& shard) -> Task<void> {
    for (const Budget::Member& member : budget.members) {
      const RetainedUsage usage = shard.engine.cutter().usage(member.table->id);
      const AgeSamples ages = co_await shard.engine.cutter().ages(member.table->id, Timestamp{INT64_MAX}, kNoTimestamp);
      const auto is_evicted = [&](const AgeSample& age) {
        return age.at < eviction.keep_from || age.at > eviction.keep_through;
      };
      if (budget.limits.is_shared && std::ranges::none_of(ages, is_evicted)) continue;
      const auto bytes = static_cast<uint64_t>(part * static_cast<double>(usage.bytes - usage.duplicate_bytes));
      shard.engine.cutter().evict(member.table->id, {eviction.keep_from, eviction.keep_through, bytes});
    }
  };
  co_await parts_.shards.visit_all(request);
}

}  // namespace ringlet
