// Each run scrubs first, and then tries every gap once. After a failure the next run comes soon, and later each time.
#include "core/node/upkeep/healer.h"

#include <algorithm>
#include <charconv>

#include "core/base/ring_limits.h"
#include "core/data/own_telemetry.h"
#include "core/env/run_on.h"
#include "core/membership/repairs.h"
#include "core/replication/repair/gap_fill.h"
#include "core/storage/metadata/arrivals.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {
namespace {

constexpr Duration kHealEvery = seconds(60), kHealRetryLeast = seconds(1), kHealRetryMost = seconds(16);
constexpr Duration kStoreGapsEvery = seconds(5);
constexpr const char* kArrivalsSinceSetting = "arrivals-since";
// Before this version a node can go back to a release that records no arrivals, and its peers may hide their own losses.
constexpr FormatVersion kArrivalsFormat{5};

// A write that this node acknowledged and lost may still be on its way to the rest of its quorum. A promise of Paxos that it lost binds until
// its own round has ended, and every round that this one overtook.
Duration settling_time(const TableId& table) {
  return seconds(table == paxos_table()->id ? 2 * kPeerSecondsMax : kPeerSecondsMax);
}

// A node's own telemetry has no other copy, but is not worth a visit either, so a ring gives up what it cannot read of it.
bool is_expendable(const Catalog& catalog, const TableId& id) {
  const TableRef table = catalog.schema()->table(id);
  return table && is_telemetry_table(*table);
}

std::string describe(TokenSpan tokens) {
  if (tokens.first.raw == INT64_MIN && tokens.last.raw == INT64_MAX) return "in any partition";
  return "in the partitions with tokens from " + std::to_string(tokens.first.raw) + " to " +
         std::to_string(tokens.last.raw);
}

}  // namespace

// One attempt to fill one gap.
class Healer::Fill final : public GapFillHost {
 public:
  Fill(Healer& healer, const TableId& table, KnownGaps::Entry entry)
      : healer_(healer), parts_(healer.parts_), table_(table), entry_(std::move(entry)) {}

  bool has_doubt() const { return !doubts_.empty(); }

  // The memtables are asked before metadata.db, because a flush moves writes from the former to the latter.
  Task<Result<Timestamp>> repaired_below() override {
    const Repairs& repairs = *parts_.membership.repairs();
    const TableRef table = parts_.catalog.schema()->table(table_);
    const Seconds through = repairs.repaired_through(table_);
    if (!table || repairs.unrepaired_replications().contains(table->keyspace) || through.raw <= 0 ||
        through < healer_.arrivals_since_.value_or(Seconds{INT64_MAX}))
      co_return kNoTimestamp;
    Timestamp below{through.raw * 1'000'000};
    auto ask = [&](Shard& shard) -> Task<void> {
      below = std::min(below, shard.engine.oldest_unflushed(table_));
      co_return;
    };
    co_await parts_.shards.visit_all(ask);
    CO_TRY(const auto stored, co_await parts_.local.setting(arrivals_setting(table_)));
    co_return std::min(below, oldest_arrival_since(decode_arrivals(stored.value_or(Bytes())), through));
  }

  Task<Status> doubt(Doubt doubt) override {
    if (doubts_.contains(doubt)) co_return Status{};
    DataLoss loss{DataLoss::Kind::scrub, parts_.env.clock.wall(), {}, table_};
    if (doubt == Doubt::deleted_rows_back) {
      loss.what = "tombstones were lost that the other replicas may have purged, so deleted rows may be back " +
                  describe(entry_.gap.tokens);
    } else if (entry_.gap.is_in_log) {
      loss = {DataLoss::Kind::log_hole, loss.at,
              "too few of the other replicas were intact to fill the hole in the log"};
    } else {
      loss.what = "too few of the other replicas were intact, so rows may be missing " + describe(entry_.gap.tokens);
    }
    parts_.env.log.error("storage", healer_.name_of(table_) + ": " + loss.what);
    CO_TRY_STATUS(co_await parts_.damage.add_doubt(std::move(loss)));
    doubts_.insert(doubt);
    co_return Status{};
  }

  Task<Status> filled_below(Token next) override { return narrow(next); }

  Task<Status> narrow(std::optional<Token> next) {
    if (!co_await parts_.gaps.narrow(table_, entry_.revision, next))
      co_return fail(Errc::busy, "more corruption was found meanwhile");
    if (const Instant now = parts_.env.clock.now(); now >= healer_.store_at_) {
      healer_.store_at_ = now + kStoreGapsEvery;
      std::ignore = co_await parts_.gaps.store(parts_.log);  // otherwise a restart repeats more
    }
    if (next && healer_.task().is_stopping()) co_return fail(Errc::cancelled, "the node is shutting down");
    co_return Status{};
  }

 private:
  Healer& healer_;
  const Parts& parts_;
  const TableId table_;
  const KnownGaps::Entry entry_;
  std::set<Doubt> doubts_;
};

Healer::Healer(Parts parts) : PeriodicService(parts.env.clock, kHealEvery, PeriodicTask::FirstRun::now), parts_(parts) {
  parts_.gaps.on_added([this](const TableId& table) { note_gap(table); });
  parts_.damage.on_damaged_files([this] { task().wake(); });
}

// This node's count may have been further than what is left of it, so the next increments go into new shards of the counters.
void Healer::note_gap(const TableId& table) {
  const TableRef found = parts_.catalog.schema()->table(table);
  if (Replicas* const replicas = parts_.coordinator.replicas(); replicas != nullptr && found && found->is_counter)
    replicas->member().generations.change_counter_epoch();
  task().wake();
}

std::string Healer::name_of(const TableId& table) const {
  const TableRef found = parts_.catalog.schema()->table(table);
  return found ? found->keyspace + "." + found->name : "the state of conditional writes";
}

Healer::Progress Healer::progress() const {
  Progress progress{.problem = problem_};
  for (const auto& [table, entry] : parts_.gaps.entries())
    if (table == paxos_table()->id || parts_.catalog.schema()->table(table)) progress.gaps.push_back(name_of(table));
  std::ranges::sort(progress.gaps);
  return progress;
}

Task<bool> Healer::wait_until_healed(std::vector<TableRef> tables) {
  constexpr Duration kTimeout = seconds(45), kGiveUpAfter = seconds(5), kPollInterval = millis(250);
  if (parts_.coordinator.replicas() == nullptr) co_return true;
  const Instant end = parts_.env.clock.now() + kTimeout, stuck_at = parts_.env.clock.now() + kGiveUpAfter;
  for (bool is_first = true; parts_.env.clock.now() < end && !task().is_stopping(); is_first = false) {
    const std::set<TableId> corrupt = co_await tables_to_scrub();
    const auto is_pending = [&](const TableRef& table) {
      return corrupt.contains(table->id) || parts_.gaps.entries().contains(table->id);
    };
    if (std::ranges::none_of(tables, is_pending)) co_return true;
    if (is_first) task().wake();
    if (!problem_.empty() && parts_.env.clock.now() >= stuck_at) break;  // usually a peer is down
    co_await Executor::current()->sleep_until(parts_.env.clock.now() + kPollInterval);
  }
  co_return false;
}

Task<bool> Healer::verify_and_heal(std::vector<TableRef> tables) {
  bool has_found = false;
  for (const TableRef& table : tables) {
    auto verify = [&](Shard& shard) -> Task<Status> {
      CO_TRY(const FileWorkReport report,
             co_await shard.engine.work_on_files(table->id, FileWork::verify, std::nullopt));
      has_found |= !report.damage.empty();
      co_return Status{};
    };
    if (task().is_stopping() || parts_.coordinator.replicas() == nullptr) break;
    if (is_telemetry_table(*table) || co_await parts_.gaps.has_other_replicas(table->id))
      std::ignore = co_await parts_.shards.run_on_all(verify);
  }
  co_return has_found&& co_await wait_until_healed(std::move(tables));
}

Task<void> Healer::stop() {
  transfer_.stop();
  co_await PeriodicService::stop();
}

Task<Status> Healer::join() {
  CO_TRY_STATUS(co_await PeriodicService::join());
  std::ignore = co_await parts_.gaps.store(parts_.log);
  co_return Status{};
}

Task<void> Healer::begin_trusting_arrivals() {
  if (arrivals_since_ || parts_.catalog.format() < kArrivalsFormat) co_return;
  const auto stored = co_await parts_.local.setting(kArrivalsSinceSetting);
  if (!stored) co_return;
  Seconds since = to_seconds(parts_.env.clock.wall());
  const Bytes text = stored->value_or(Bytes());
  if (std::from_chars(text.data(), text.data() + text.size(), since.raw).ec == std::errc() ||
      co_await parts_.local.set_setting(kArrivalsSinceSetting, std::to_string(since.raw)))
    arrivals_since_ = since;
}

Task<std::set<TableId>> Healer::tables_to_scrub() {
  std::set<TableId> damaged;
  auto ask = [&damaged](Shard& shard) -> Task<void> {
    for (const auto& [table, files] : shard.engine.damaged_files()) damaged.insert(table);
    co_return;
  };
  co_await parts_.shards.visit_all(ask);
  std::set<TableId> replicated;
  for (const TableId& table : damaged)
    if (is_expendable(parts_.catalog, table) || co_await parts_.gaps.has_other_replicas(table))
      replicated.insert(table);
  co_return replicated;
}

Task<Status> Healer::scrub(TableId table) {
  FileWorkReport report;
  auto salvage = [&](Shard& shard) -> Task<Status> {
    CO_TRY(FileWorkReport more, co_await shard.engine.work_on_files(table, FileWork::scrub_corrupt, std::nullopt));
    report.add(std::move(more));
    co_return Status{};
  };
  std::set<FileId> corrupt;
  auto list = [&](Shard& shard) -> Task<void> {
    corrupt.merge(shard.engine.damaged_files(table));
    co_return;
  };
  co_await parts_.shards.visit_all(list);
  Status done = co_await parts_.foreign_files.scrub(table, report);
  if (done) done = co_await parts_.shards.run_on_all(salvage);
  if (is_expendable(parts_.catalog, table) && !co_await parts_.gaps.has_other_replicas(table)) {
    const auto rename = [&] { return mark_as_healed(parts_.env.disk, table, corrupt); };
    std::ignore = co_await run_on(parts_.env.background, rename);
  } else {
    co_await parts_.damage.add_scrub(table, report.damage);
  }
  parts_.damage.look_soon();
  co_return done;
}

// The gap is copied before the check for corrupt files, so a scrub that has not committed yet is seen either there or by the revision.
Task<Status> Healer::heal(TableId id) {
  const KnownGaps::Entry entry = parts_.gaps.entries().at(id);
  Fill fill(*this, id, entry);
  const TableRef table = parts_.catalog.schema()->table(id);
  const bool is_paxos = id == paxos_table()->id;
  if (!table && !is_paxos) co_return co_await fill.narrow(std::nullopt);  // it was dropped or truncated
  if (!co_await parts_.gaps.has_other_replicas(id)) {
    if (!entry.gap.is_empty()) CO_TRY_STATUS(co_await fill.doubt(GapFillHost::Doubt::rows_missing));
    co_return co_await fill.narrow(std::nullopt);
  }
  if (const Instant ready = entry.found + settling_time(id); parts_.env.clock.now() < ready) {
    task().run_by(ready);
    co_return Status{};
  }
  Replicas* const replicas = parts_.coordinator.replicas();
  if (replicas == nullptr || parts_.membership.repairs() == nullptr)
    co_return fail(Errc::unavailable, "this node has not reached its ring yet");
  if ((co_await tables_to_scrub()).contains(id)) co_return fail(Errc::busy, "a corrupt file has not been scrubbed yet");
  CO_TRY_STATUS(co_await (is_paxos ? fill_paxos_gap(*replicas, transfer_, entry.gap, fill)
                                   : fill_gap(*replicas, table, entry.gap, fill)));
  if (!fill.has_doubt() && !entry.gap.files.empty()) {
    const auto rename = [&] { return mark_as_healed(parts_.env.disk, id, entry.gap.files); };
    std::ignore = co_await run_on(parts_.env.background, rename);  // otherwise health keeps naming the files
  }
  has_filled_ = true;
  co_return co_await fill.narrow(std::nullopt);
}

Task<void> Healer::run() {
  if (parts_.coordinator.replicas() == nullptr && parts_.gaps.entries().empty()) co_return;
  if (parts_.coordinator.replicas() != nullptr) co_await begin_trusting_arrivals();
  std::string problem;
  const auto note = [&](const TableId& table, const Status& done) {
    if (!done && problem.empty()) problem = name_of(table) + ": " + done.error().detail;
  };
  for (const TableId& table : co_await tables_to_scrub())
    if (!task().is_stopping()) note(table, co_await scrub(table));
  std::vector<TableId> tables;
  for (const auto& [table, entry] : parts_.gaps.entries()) tables.push_back(table);
  for (const TableId& table : tables)
    if (!task().is_stopping()) note(table, co_await heal(table));
  if (const Status stored = co_await parts_.gaps.store(parts_.log); !stored && problem.empty())
    problem = stored.error().detail;
  if (task().is_stopping()) co_return;

  if (!problem.empty() && problem_.empty())
    parts_.env.log.warning("storage", "this node cannot recover from corruption yet, and keeps trying: " + problem);
  if (parts_.gaps.entries().empty() && std::exchange(has_filled_, false))
    parts_.env.log.info("storage",
                        "this node has fetched from its peers what the corruption may have cost it. A write that no "
                        "other replica had received cannot be recovered");
  problem_ = std::move(problem);
  retry_after_ =
      problem_.empty() ? Duration{} : std::clamp(Duration{2 * retry_after_.nanos}, kHealRetryLeast, kHealRetryMost);
  if (!problem_.empty()) task().run_by(parts_.env.clock.now() + retry_after_);
}

}  // namespace ringlet
