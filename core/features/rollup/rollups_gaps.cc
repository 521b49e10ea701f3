// The part of Rollups that allows for writes which this node's change log does not show.
#include <algorithm>

#include "core/base/planted.h"
#include "core/features/retention/retention.h"
#include "core/features/rollup/rollups.h"
#include "core/node/node.h"
#include "core/query/processor.h"
#include "core/replication/rules/consistency.h"

namespace ringlet {
namespace {

constexpr Duration kEarlierReadEvery = seconds(30);
constexpr int kHeldPassesMax = 3;

}  // namespace

void Rollups::note_caught_up(Work& work) {
  work.caught_up_at = node_.env().clock.now();
  if (work.caught_up_at < work.next_earlier_read) return;
  work.next_earlier_read = work.caught_up_at + kEarlierReadEvery;
  std::ranges::rotate(work.earlier_reads, work.earlier_reads.begin() + 1);
  work.earlier_reads.back() = work.unread_from;
}

// Time in which the whole ring was off gave the peers no chance to write their windows. So this node also counts its own passes.
Timestamp Rollups::needed_by_peers(const Table& target, const Work& work) {
  const Timestamp read = work.earlier_reads.front();
  return read == kNoTimestamp ? read : Timestamp{read.raw - (int64_t{rollup_seconds(target)} * 1'000'000)};
}

// An empty stream has no cursor, so the log itself cannot show that changes came and expired between two reads. Its flushes do. Before
// the start there is no count, and any row of the source may have been such a change.
Task<Result<bool>> Rollups::has_emptied_stream(const Rollup& rollup, Work& work, size_t streams) {
  if (streams >= node_.shards().count()) co_return false;
  bool has_emptied = false;
  size_t shards_with_changes = 0;
  auto look = [&](Shard& shard) -> Task<Status> {
    auto counts = shard.engine.table_counts();
    const TableCounts &log = counts[rollup.log->id], &source = counts[rollup.source->id];
    if (log.sstables != 0 || log.memtable_partitions != 0) {
      ++shards_with_changes;
      co_return Status{};
    }
    const auto [before, is_first] = work.empty_at.try_emplace(shard.id, 0);
    has_emptied |= std::exchange(before->second, log.flushes) != log.flushes;
    has_emptied |= is_first && (source.sstables != 0 || source.memtable_partitions != 0);
    co_return Status{};
  };
  CO_TRY_STATUS(co_await node_.shards().run_on_all(look));
  // A change that came just after the read hides whether its stream had been emptied.
  co_return has_emptied || shards_with_changes > streams;
}

// The spans are read after the changes and before the streams' beginnings. So a change that the pass has missed is in a span, and a
// span whose changes are still there does not look dropped.
Task<Result<bool>> Rollups::note_dropped_expiry(const Rollup& rollup, Work& work) {
  ExpirySpans spans;
  const size_t shards = std::max<size_t>(node_.shards().count(), work.accounted.size());  // there may have been more
  for (size_t shard = 0; shard < shards; ++shard) {
    const std::string name = expiry_spans_setting(rollup.log->id, ShardId{static_cast<uint16_t>(shard)});
    CO_TRY(const auto stored, co_await node_.local().setting(name));
    const ExpirySpans of_shard = decode_expiry_spans(stored.value_or(Bytes())).value_or(ExpirySpans{});
    spans.insert(spans.end(), of_shard.begin(), of_shard.end());
  }
  if (spans.empty()) co_return false;
  const std::optional<Bytes> first_page;
  CO_TRY(const Page streams, co_await query(rollup.select_streams, {}, first_page, true));
  StreamPositions beginnings;
  for (const Cells& stream : streams.rows) beginnings[number_in(stream[0])] = number_in(stream[1]);
  std::erase_if(spans, [&](const ExpirySpan& span) { return !was_dropped_unread(span, work.accounted, beginnings); });
  const bool is_new = work.read.log == TableId{} && !work.is_resumed;
  for (const ExpirySpan& span : spans) {
    const int64_t expires_us = std::clamp<int64_t>(span.earliest.raw, 0, INT64_MAX / 1'000'000) * 1'000'000;
    if (!is_new || expires_us >= work.new_since.raw) note_unwatched(work, expires_us);
    // An import's timestamps are older than its arrival. After a restart, a span's oldest write may be one that was read before.
    const auto cursor = work.accounted.find(span.stream);
    const bool was_begun =
        work.unread_from == kNoTimestamp && (cursor == work.accounted.end() || span.first <= cursor->second);
    if (!is_new)
      work.dropped_from =
          std::min(work.dropped_from, was_begun ? std::max(span.oldest, work.record.accounted_at) : span.oldest);
    account_for(work, {{span.stream, span.last}});
  }
  co_return !spans.empty();
}

void Rollups::note_unwatched(Work& work, int64_t expires_us) {
  work.unwatched_expiry_us = std::min(work.unwatched_expiry_us.value_or(INT64_MAX), expires_us);
}

void Rollups::account_for(Work& work, const StreamPositions& positions) {
  for (const auto& [stream, position] : positions) {
    int64_t& known = work.accounted.try_emplace(stream, position).first->second;
    known = std::max(known, position);
  }
}

// Runs after a pass that leaves no scan. Unwatched values are safe once the windows of the scan that followed them are written.
void Rollups::advance_cursors(const Rollup& rollup, Work& work, Instant written_through) {
  const Clock& clock = node_.env().clock;
  if (const Timestamp from = std::exchange(work.dropped_from, kNothingNeeded);
      from < answerable_horizon(*rollup.source))
    count_omission(work, number_bytes(from.raw), TimeSpan{0, answerable_horizon(*rollup.source).raw / 1000},
                   kRemovedUnread);
  if (work.unwatched_expiry_us && *work.unwatched_expiry_us <= clock.wall().raw)
    count_omission(
        work, "ttl" + number_bytes(*std::exchange(work.unwatched_expiry_us, std::nullopt)),
        TimeSpan{0, clock.wall().raw / 1000},
        "windows may be incomplete: values with a TTL may have expired before they were counted, because the "
        "change log dropped them unread or the roll-up lacked their columns. Raise the TTL or the log's limits");
  if (work.waits_until_us) return;  // after a restart, only the log has the deletions that wait
  // A deletion may have come between the reads of the log and of its window. After a restart, the earlier ones are then needed again.
  if (std::exchange(work.has_new_unapplied, false) && ++work.held_passes <= kHeldPassesMax) return;
  work.held_passes = 0;
  if (work.windows.empty() || PLANTED(rollup_cursor_ahead)) begin_settling(work, written_through);
  if (work.settling && work.settled_at <= written_through) {
    work.done = std::exchange(work.settling, {});
    // The time follows only new positions, so that an idle roll-up has nothing to store.
    if (work.record.accounted != work.accounted_settling) work.record.accounted_at = work.settling_read_at;
    work.record.accounted = work.accounted_settling;
    if (!rollup.takes_all_columns || rollup.coverage.missing.empty()) work.unwatched_expiry_us.reset();
  }
  if (!work.settling && !work.windows.empty()) begin_settling(work, clock.now() + millis(rollup.every_ms + kGraceMs));
}

void Rollups::begin_settling(Work& work, Instant settled_at) {
  work.settling = work.read;
  work.accounted_settling = work.accounted;
  work.settling_read_at = work.unread_from;
  work.settled_at = settled_at;
}

// A horizon that other replicas raised while this node was down does not count here: they had the same changes in their own logs.
Timestamp Rollups::answerable_horizon(const Table& source) const {
  const KeyspaceRef keyspace = node_.catalog().schema()->keyspace(source.keyspace);
  const bool has_other_replicas = !node_.is_alone() && keyspace && replication_factor(keyspace->replication) > 1;
  const RetentionHolds& holds = node_.service<Retention>().holds();
  return has_other_replicas ? holds.own_horizon(source.id) : holds.horizon(source.id);
}

}  // namespace ringlet
