// Two settings: the ring (core/catalog/ring.h), and the ids of the tables that are owed a cleanup, 16 bytes each. The tables are stored first, so a
// power cut between the two makes the node work out the same again.
#include "core/membership/cleanups.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/membership/repairs.h"
#include "core/replication/rules/token_allocator.h"

namespace ringlet {
namespace {

constexpr const char *kRingSetting = "cleanup-ring", *kOwedSetting = "cleanup-tables";
constexpr size_t kIdBytes = 16;
constexpr Duration kPauseMax = seconds(86400);  // after errors, which double the pause: each attempt may write much

std::vector<TokenSpan> spans_held(RingRef ring, const Keyspace& keyspace, const NodeId& node) {
  std::vector<TokenSpan> spans;
  for (const auto& [first, last] : held_by(Placement(std::move(ring), keyspace.replication), node))
    spans.push_back({first, last});
  return spans;
}

bool covers(const std::vector<TokenSpan>& outer, const std::vector<TokenSpan>& inner) {
  return std::ranges::all_of(inner, [&](const TokenSpan& part) {
    return std::ranges::any_of(
        outer, [&](const TokenSpan& span) { return span.first <= part.first && part.last <= span.last; });
  });
}

Status check_may_drop(const CleanupParts& parts, const Table& table) {
  if (parts.stopping) return fail(Errc::cancelled, "the node is shutting down");
  if (parts.catalog.is_frozen())
    return fail(Errc::busy, "the ring's catalogs have diverged: run the cleanup after `ringlet ring recover`");
  if (parts.is_restoring() && !parts.is_handed_over)
    return fail(Errc::busy, "a restore is in progress: run the cleanup when it has finished");
  const KeyspaceRef keyspace = parts.catalog.schema()->keyspace(table.keyspace);
  if (keyspace && parts.repairs != nullptr && parts.repairs->has_to_hand_over(*keyspace))
    return fail(Errc::busy,
                "rows of " + table.keyspace + " have not reached their new replicas yet: run `ringlet repair` first");
  return {};
}

}  // namespace

Task<Status> Cleanups::open() {
  CO_TRY(const auto ring, co_await local_.setting(kRingSetting));
  CO_TRY(const auto owed, co_await local_.setting(kOwedSetting));
  if (ring) {
    CO_TRY(ring_, Ring::decode(*ring));
  }
  for (size_t at = 0; owed && at + kIdBytes <= owed->size(); at += kIdBytes)
    owed_.insert(uuid_from_bytes(BytesView(*owed).substr(at, kIdBytes)));
  co_return Status{};
}

void Cleanups::begin(Repairs& repairs) {
  parts_.repairs = &repairs;
  repairs.on_hand_overs_changed([this] { report_old_rows(); });
  task_.start(PeriodicTask::FirstRun::now);
}

// Rows of a former replication count like rows that await a cleanup: deletions reach neither. Peers learn from this when they are handed over.
void Cleanups::report_old_rows() {
  MUST(parts_.repairs != nullptr);
  member_.cleaned_up_ring = parts_.repairs->has_to_hand_over(*parts_.catalog.schema()) ? 0 : clean_ring_.raw;
}

Task<void> Cleanups::store() {
  Bytes owed, ring;
  for (const TableId& table : owed_) owed += table.bytes();
  ByteWriter out(ring);
  ring_->encode(out);
  is_stored_ = true;
  Status stored = co_await local_.set_setting(kOwedSetting, std::move(owed));
  if (stored) stored = co_await local_.set_setting(kRingSetting, std::move(ring));
  if (!stored) is_stored_ = false;
}

// A node that has left its ring keeps all that it had: nothing ever comes back to that one.
void Cleanups::ring_changed(RingRef ring) {
  if (ring_ && ring->version() <= ring_->version()) return;
  const RingRef before = std::exchange(ring_, std::move(ring));
  const SchemaRef schema = parts_.catalog.schema();
  for (const auto& [name, keyspace] : schema->keyspaces) {
    if (!before || covers(spans_held(ring_, *keyspace, parts_.self), spans_held(before, *keyspace, parts_.self)))
      continue;
    for (const auto& [table_name, table] : keyspace->tables)
      if (!is_data_set(table->id) && !is_change_log(table->id) && !PLANTED(lost_range_is_kept)) owed_.insert(table->id);
  }
  if (ring_->has_left(parts_.self)) owed_.clear();
  is_stored_ = false;
  due_ = kNever;
  task_.wake();
}

Task<void> Cleanups::run() {
  const RingRef ring = ring_;
  if (!is_stored_) co_await store();
  if (task_.is_stopping() || ring != ring_) co_return;  // ring_changed() has scheduled the next run
  if (owed_.empty()) clean_ring_ = ring->version();
  report_old_rows();
  if (owed_.empty() && is_stored_) co_return;
  if (due_ == kNever) due_ = env_.clock.now() + delay_;
  if (env_.clock.now() < due_) co_return task_.run_by(due_);

  due_ = kNever;
  const Status done = co_await clean_up_owed();
  const bool failed =
      !done && !is_conflict(done.error().code) && done.error().code != Errc::not_found && !task_.is_stopping();
  delay_ = failed ? std::min(Duration{2 * delay_.nanos}, kPauseMax) : kCleanupAfter;
  if (failed)
    env_.log.warning("ring", "the cleanup of rows that now belong to other nodes failed and will be retried: " +
                                 done.error().detail);
  task_.wake();
}

Task<Status> Cleanups::clean_up_owed() {
  const RingRef ring = ring_;
  for (const TableId& id : std::set(owed_)) {
    if (const TableRef table = parts_.catalog.schema()->table(id))
      if (auto report = co_await clean_up(parts_, table); !report) co_return fail(std::move(report).error());
    if (ring != ring_) co_return Status{};  // the table may have lost more meanwhile
    owed_.erase(id);
    co_await store();
    if (owed_.empty())
      env_.log.info("ring", "cleanup finished: this node dropped the rows that now belong to other nodes");
  }
  co_return Status{};
}

// What the node holds is worked out anew for each shard: the one before may have taken hours.
Task<Result<FileWorkReport>> clean_up(CleanupParts parts, TableRef table) {
  FileWorkReport report;
  std::optional<std::vector<TokenSpan>> kept;  // nullopt: all: the node is alone, or the table its own log of changes
  auto flush = [&](Shard& shard) { return shard.engine.flush(table->id); };
  auto rewrite = [&](Shard& shard) -> Task<Status> {
    CO_TRY(FileWorkReport more, co_await shard.engine.work_on_files(table->id, FileWork::cleanup, kept));
    report.add(std::move(more));
    co_return Status{};
  };
  for (ShardId shard{0}; shard.raw < parts.shards.count(); ++shard.raw) {
    CO_TRY_STATUS(check_may_drop(parts, *table));
    CO_TRY_STATUS(co_await parts.shards.run_on(shard, flush));
    const RingRef ring = co_await parts.catalog.ring();
    const KeyspaceRef keyspace = parts.catalog.schema()->keyspace(table->keyspace);
    CO_TRY_STATUS(check_may_drop(parts, *table));
    if (ring && keyspace && !is_change_log(table->id)) kept = spans_held(ring, *keyspace, parts.self);
    if (parts.repairs != nullptr) ++parts.repairs->member().cleanups_running;
    const Status rewritten = co_await parts.shards.run_on(shard, rewrite);
    if (parts.repairs != nullptr) --parts.repairs->member().cleanups_running;
    CO_TRY_STATUS(rewritten);
  }
  co_return report;
}

}  // namespace ringlet
