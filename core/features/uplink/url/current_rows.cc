// One read covers all the queued rows of a partition, with a slice for each.
#include "core/features/uplink/url/current_rows.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

#include "core/data/keys.h"
#include "core/data/reconcile.h"
#include "core/env/task_group.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"
#include "core/series/description.h"

namespace ringlet {
namespace {

constexpr Duration kCurrentRowsWithin = seconds(30), kQuorumWithin = seconds(5);
constexpr size_t kQuorumReadsAtOnce = 16;
// A write wakes the sender, which only then notices a peer that has long been down. Finding that out takes longer than this.
constexpr Duration kDownNoticedWithin = millis(250);
constexpr Duration kWriterAheadMax = seconds(5);  // a later timestamp does not say when the row was written

using TakeFragment = std::function<bool(const Fragment&)>;  // returns whether it wants more
using ReadSlices = std::function<Task<Status>(ReadRange, const TakeFragment&)>;

class CurrentRowMerger {
 public:
  CurrentRowMerger(CurrentPartition& partition, size_t& room) : partition_(partition), room_(room) {}

  void add(const Fragment& fragment) {
    using Kind = Fragment::Kind;
    if (fragment.kind == Kind::partition) {
      of_partition_ = fragment.deletion;
    } else if (fragment.kind == Kind::static_row) {
      merge_into(partition_.statics, fragment.row);
    } else {
      while (!is_done() && BytesView(next().queued->position) < fragment.position) finish_row();
      if (fragment.kind == Kind::marker)
        of_range_ = fragment.after;
      else if (!is_done() && next().queued->position == fragment.position)
        merge_into(next().cells, fragment.row);
    }
  }

  void finish() {
    while (!is_done()) finish_row();
    partition_.rows.resize(finished_);
    settle(partition_.statics, of_partition_);
  }

  bool is_done() const { return finished_ == partition_.rows.size() || room_ == 0; }

 private:
  CurrentRow& next() { return partition_.rows[finished_]; }
  void finish_row() { settle(partition_.rows[finished_++].cells, newer(of_partition_, of_range_)); }

  void settle(Bytes& row, const Deletion& covering) {
    if (!covering.none() && !row.empty()) {
      const Bytes whole = std::exchange(row, {});
      apply_deletion(whole, covering, row);
    }
    room_ -= std::min(room_, row.size());
  }

  CurrentPartition& partition_;
  size_t& room_;
  size_t finished_ = 0;
  Deletion of_partition_, of_range_;
};

Task<Status> take_fragments(FragmentStream& stream, const RequestContext& context, const TakeFragment& take) {
  for (bool wants_more = true; wants_more;) {
    Fragment fragment;
    CO_TRY(const Step step, stream.next(fragment));
    if (step == Step::end) break;
    if (step == Step::blocked)
      CO_TRY_STATUS(co_await stream.load(context));
    else
      wants_more = take(fragment);
  }
  co_return Status{};
}

void limit_to_partition(ReadRange& range, const TargetRow& any) {
  range.one_partition = true;
  append_partition_prefix(any.token, any.source_key, range.first_prefix);
}

Task<Status> read_own_slices(Shard& shard, const Clock& clock, const TargetRow& any, ReadRange range,
                             const TakeFragment& take) {
  limit_to_partition(range, any);
  const RequestContext context{
      .clock = clock, .deadline = clock.now() + kCurrentRowsWithin, .priority = Priority::background};
  CO_TRY(const auto read, co_await shard.engine.read_in_turn(any.source->id, range, context));
  co_return co_await take_fragments(read->stream(), context, take);
}

// A ring with too few nodes for the keyspace's quorum never has one, so all its replicas are read.
Consistency level_for_current_rows(size_t owners, uint32_t factor) {
  if (owners >= replicas_needed(Consistency::quorum, factor)) return Consistency::quorum;
  if (owners < 2) return Consistency::one;
  return owners == 2 ? Consistency::two : Consistency::three;
}

Task<Status> read_quorum_slices(Coordinator& coordinator, const Placement& placement, const Clock& clock,
                                const TargetRow& any, ReadRange range, const TakeFragment& take) {
  limit_to_partition(range, any);
  const RequestContext context{.clock = clock, .deadline = clock.now() + kQuorumWithin};
  const uint32_t factor = placement.factors().total;
  const Consistency level = level_for_current_rows(placement.replicas_of(any.token).owners.size(), factor);
  const auto rows = static_cast<uint32_t>(range.slices.size() + 1);
  CO_TRY(const auto read, co_await coordinator.read(*any.source, range, factor, level, rows, context));
  const Status taken = co_await take_fragments(read->stream(), context, take);
  co_await read->close();
  co_return taken;
}

Task<Status> feed_merger(const ReadSlices& read_slices, const CurrentPartition& partition, CurrentRowMerger& merger) {
  ReadRange range{.slices = {}};
  range.slices.reserve(partition.rows.size());
  for (const CurrentRow& row : partition.rows)
    range.slices.push_back({row.queued->position, row.queued->position + Bytes(kPositionEnd)});
  const TakeFragment take = [&merger](const Fragment& fragment) {
    merger.add(fragment);
    return !merger.is_done();
  };
  co_return co_await read_slices(std::move(range), take);
}

// In a position, a timeuuid's time comes before its other eight bytes, so the rows of one time are neighbors.
Task<Status> find_shared_times(const ReadSlices& read_slices, CurrentPartition& partition, const Column& time) {
  constexpr size_t kAfterTime = 8;
  struct Moment {
    BytesView first;  // a position up to the end of its timeuuid
    bool is_shared = false;
    std::vector<CurrentRow*> rows = {};
  };
  std::map<BytesView, Moment> moments;
  const Table& table = *partition.queued->source;
  for (CurrentRow& row : partition.rows) {
    const BytesView position = row.queued->position;
    const auto values = split_position(table, position, RowReader(row.cells).clustering_as_written());
    if (!values || values->size() <= time.position || (*values)[time.position].empty()) continue;
    const size_t end = make_position(table, {values->begin(), values->begin() + time.position + 1}).size();
    Moment& moment =
        moments.try_emplace(position.substr(0, end - kAfterTime), Moment{position.substr(0, end)}).first->second;
    moment.is_shared |= !position.starts_with(moment.first);
    moment.rows.push_back(&row);
  }
  ReadRange range{.slices = {}};
  for (const auto& [prefix, moment] : moments)
    if (!moment.is_shared)
      range.slices.push_back(
          {Bytes(prefix) + Bytes(kAfterTime, '\0'), Bytes(prefix) + Bytes(kAfterTime, '\xff') + Bytes(kPositionEnd)});
  const TakeFragment take = [&moments](const Fragment& fragment) {
    auto at = moments.upper_bound(fragment.position);
    if (fragment.kind != Fragment::Kind::row || at == moments.begin()) return true;
    Moment& moment = (--at)->second;
    moment.is_shared |= !fragment.position.starts_with(moment.first);
    return true;
  };
  Status read;
  if (!range.slices.empty()) read = co_await read_slices(std::move(range), take);
  for (const auto& [prefix, moment] : moments)
    for (CurrentRow* row : moment.rows) row->shares_time = moment.is_shared;
  co_return read;
}

// After an error, the rows may have gained something, and can be read again.
Task<Status> update_partition(const ReadSlices& read_slices, CurrentPartition& partition, size_t room) {
  if (const Column* time = series::time_column(*partition.queued->source);
      time != nullptr && time->type->kind == TypeKind::timeuuid)
    CO_TRY_STATUS(co_await find_shared_times(read_slices, partition, *time));
  CurrentRowMerger merger(partition, room);
  CO_TRY_STATUS(co_await feed_merger(read_slices, partition, merger));
  merger.finish();
  co_return Status{};
}

// A table that is gone or damaged has nothing newer to offer, and must not hold up the rows that the backlog has.
Task<Status> update_from_own_copy(Shard& shard, const Clock& clock, CurrentPartition& partition, size_t room) {
  const ReadSlices read_slices = [&](ReadRange range, const TakeFragment& take) {
    return read_own_slices(shard, clock, *partition.queued, std::move(range), take);
  };
  const Status read = co_await update_partition(read_slices, partition, room);
  if (read || (read.error().code != Errc::invalid && read.error().code != Errc::corrupt)) co_return read;
  CurrentRowMerger(partition, room).finish();
  co_return Status{};
}

// A restore brings back rows whose deletions still wait. The table has every deletion that still holds, so the queued ones give way.
void prefer_copies(CurrentRow& current, const std::vector<RowBatch>& batches) {
  constexpr PurgeRule kAllDeletions{Seconds{0}, Seconds{INT64_MAX}, Timestamp{INT64_MAX}};
  for (const size_t i : current.batches) {
    const TargetRow& row = *batches[i].rows.front();
    if (row.origin == RowOrigin::written || current.batches.size() == 1) continue;
    if (const Bytes merged = std::exchange(current.cells, {}); !merged.empty())
      purge_row(merged, *current.queued->source, kAllDeletions, current.cells);
    merge_into(current.cells, row.cells);
  }
}

}  // namespace

void merge_into(Bytes& row, BytesView other) {
  if (row.empty()) row = other;
  if (other.empty() || row == other) return;
  const Bytes own = std::exchange(row, {});
  merge_rows(std::array{BytesView(own), other}, row);
}

std::vector<CurrentPartition> group_by_partition(const std::vector<RowBatch>& batches) {
  const auto row_at = [&batches](size_t i) -> const TargetRow& { return *batches[i].rows.front(); };
  // A dropped table's rows stay ahead of its successor's.
  std::vector<TableId> tables;
  std::vector<std::tuple<ptrdiff_t, Token, BytesView, BytesView, size_t>> order;
  order.reserve(batches.size());
  for (size_t i = 0; i < batches.size(); ++i) {
    const TargetRow& row = row_at(i);
    if (row.cells.empty()) continue;
    const ptrdiff_t table = std::ranges::find(tables, row.source->id) - tables.begin();
    if (table == std::ssize(tables)) tables.push_back(row.source->id);
    order.emplace_back(table, row.token, row.source_key, row.position, i);
  }
  std::ranges::sort(order);

  std::vector<CurrentPartition> partitions;
  for (const auto& [table, token, key, position, i] : order) {
    const TargetRow& row = row_at(i);
    const TargetRow* const last = partitions.empty() ? nullptr : partitions.back().queued;
    if (last == nullptr || last->source_key != key || last->source->id != row.source->id)
      partitions.emplace_back().queued = &row;
    CurrentPartition& partition = partitions.back();
    if (row.kind == RowChange::Kind::static_row) {
      merge_into(partition.statics, row.cells);
      continue;
    }
    if (partition.rows.empty() || partition.rows.back().queued->position != position) partition.rows.emplace_back();
    CurrentRow& current = partition.rows.back();
    // The definition with the most columns can express all the writes.
    if (current.queued == nullptr || row.source->next_column_id >= current.queued->source->next_column_id)
      current.queued = &row;
    merge_into(current.cells, row.cells);
    current.batches.push_back(i);
  }
  for (CurrentPartition& partition : partitions)
    for (CurrentRow& current : partition.rows) prefer_copies(current, batches);
  return partitions;
}

void CurrentRowReader::watch_peers() {
  const Replicas* const replicas = node_.coordinator(shard_).replicas();
  if (replicas == nullptr) return;
  const PeerHealth& health = replicas->health();
  std::erase_if(down_since_, [&health](const auto& one) { return !health.is_down(one.first); });
  for (const NodeId& node : health.silent())
    if (health.is_down(node)) down_since_.try_emplace(node, node_.env().clock.now());
}

Task<Result<size_t>> CurrentRowReader::read(std::span<CurrentPartition> partitions, size_t& room) {
  MUST(!partitions.empty() && room > 0);
  const bool is_alone = node_.coordinator(shard_).replicas() == nullptr;
  partitions = partitions.first(is_alone ? 1 : std::min(partitions.size(), kQuorumReadsAtOnce));
  Status read;
  TaskGroup reads;
  for (CurrentPartition& partition : partitions.subspan(1)) reads.spawn(read_partition(partition, room, read));
  co_await read_partition(partitions.front(), room, read);
  co_await reads.join();
  CO_TRY_STATUS(read);
  for (const CurrentPartition& partition : partitions) {
    room -= std::min(room, partition.statics.size());
    for (const CurrentRow& row : partition.rows) room -= std::min(room, row.cells.size());
  }
  co_return partitions.size();
}

Task<void> CurrentRowReader::read_partition(CurrentPartition& partition, size_t room, Status& first_error) {
  const TargetRow& any = *partition.queued;
  const Clock& clock = node_.env().clock;
  Coordinator& coordinator = node_.coordinator(shard_);
  const PlacementRef placement = coordinator.placement_of(any.source->id);
  if (placement) {
    const auto is_other = [&](NodeIndex node) {
      return !coordinator.replicas()->is_self(placement->ring().node(node));
    };
    partition.is_replicated = std::ranges::any_of(placement->replicas_of(any.token).owners, is_other);
  }
  if (partition.is_replicated) {
    const ReadSlices read_slices = [&](ReadRange range, const TakeFragment& take) {
      return read_quorum_slices(coordinator, *placement, clock, any, std::move(range), take);
    };
    if (co_await update_partition(read_slices, partition, room)) co_return;
  }
  auto update = [&](Shard& shard) { return update_from_own_copy(shard, clock, partition, room); };
  Status read = co_await node_.shards().run_on(node_.shards().owner_of(any.token), update);
  if (first_error) first_error = std::move(read);
  if (partition.is_replicated) mark_stale_rows(partition, *placement);
}

// What was written after the others went down came through this side, so a survivor goes on forwarding new readings.
void CurrentRowReader::mark_stale_rows(CurrentPartition& partition, const Placement& placement) {
  watch_peers();
  const Clock& clock = node_.env().clock;
  std::optional<Duration> alone_for;
  for (const NodeIndex owner : placement.replicas_of(partition.queued->token).owners)
    if (const auto down = down_since_.find(placement.ring().node(owner).id); down != down_since_.end())
      alone_for = std::min(alone_for.value_or(Duration{INT64_MAX}), clock.now() - down->second);
  const int64_t wall = clock.wall().raw;
  for (CurrentRow& row : partition.rows) {
    if (row.cells.empty()) continue;
    const RowTimes times = times_of({.row = row.cells});
    row.may_be_stale = !alone_for || times.oldest.raw < wall - ((alone_for->nanos + kDownNoticedWithin.nanos) / 1000) ||
                       times.newest.raw > wall + (kWriterAheadMax.nanos / 1000);
  }
}

}  // namespace ringlet
