// The part of Rollups that allows for writes which this node's change log does not show.
#include <algorithm>

#include "core/node/node.h"
#include "core/query/processor.h"
#include "core/rollup/rollups.h"

namespace ringlet {
namespace {

constexpr Duration kEarlierReadEvery = seconds(30);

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
  auto look = [&](Shard& shard) -> Task<Status> {
    auto counts = shard.engine.table_counts();
    const TableCounts &log = counts[rollup.log->id], &source = counts[rollup.source->id];
    if (log.sstables != 0 || log.memtable_partitions != 0) co_return Status{};
    const auto [before, is_first] = work.empty_at.try_emplace(shard.id, 0);
    has_emptied |= std::exchange(before->second, log.flushes) != log.flushes;
    has_emptied |= is_first && (source.sstables != 0 || source.memtable_partitions != 0);
    co_return Status{};
  };
  CO_TRY_STATUS(co_await node_.shards().run_on_all(look));
  co_return has_emptied;
}

}  // namespace ringlet
