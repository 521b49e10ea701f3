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
#include "core/series/description.h"

namespace ringlet {
namespace {

constexpr Duration kCurrentRowsWithin = seconds(30);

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

// `take` returns whether it wants more.
Task<Status> read_slices_of(Shard& shard, const Clock& clock, const TargetRow& any, ReadRange range,
                            const std::function<bool(const Fragment&)>& take) {
  range.one_partition = true;
  append_partition_prefix(any.token, any.source_key, range.first_prefix);
  const RequestContext context{
      .clock = clock, .deadline = clock.now() + kCurrentRowsWithin, .priority = Priority::background};
  CO_TRY(const auto read, co_await shard.engine.read_in_turn(any.source->id, range, context));
  for (bool wants_more = true; wants_more;) {
    Fragment fragment;
    CO_TRY(const Step step, read->stream().next(fragment));
    if (step == Step::end) break;
    if (step == Step::blocked)
      CO_TRY_STATUS(co_await read->stream().load(context));
    else
      wants_more = take(fragment);
  }
  co_return Status{};
}

Task<Status> feed_merger(Shard& shard, const Clock& clock, const CurrentPartition& partition,
                         CurrentRowMerger& merger) {
  ReadRange range{.slices = {}};
  range.slices.reserve(partition.rows.size());
  for (const CurrentRow& row : partition.rows)
    range.slices.push_back({row.queued->position, row.queued->position + Bytes(kPositionEnd)});
  const std::function take = [&merger](const Fragment& fragment) {
    merger.add(fragment);
    return !merger.is_done();
  };
  co_return co_await read_slices_of(shard, clock, *partition.queued, std::move(range), take);
}

// In a position, a timeuuid's time comes before its other eight bytes, so the rows of one time are neighbors.
Task<Status> find_shared_times(Shard& shard, const Clock& clock, CurrentPartition& partition, const Column& time) {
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
  const std::function take = [&moments](const Fragment& fragment) {
    auto at = moments.upper_bound(fragment.position);
    if (fragment.kind != Fragment::Kind::row || at == moments.begin()) return true;
    Moment& moment = (--at)->second;
    moment.is_shared |= !fragment.position.starts_with(moment.first);
    return true;
  };
  Status read;
  if (!range.slices.empty()) read = co_await read_slices_of(shard, clock, *partition.queued, std::move(range), take);
  for (const auto& [prefix, moment] : moments)
    for (CurrentRow* row : moment.rows) row->shares_time = moment.is_shared;
  co_return read;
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
  return partitions;
}

// A table that is gone or damaged has nothing newer to offer, and must not hold up the rows that the backlog has.
Task<Status> read_current_rows(Shard& shard, const Clock& clock, CurrentPartition& partition, size_t& room) {
  CurrentRowMerger merger(partition, room);
  Status read;
  if (const Column* time = series::time_column(*partition.queued->source);
      time != nullptr && time->type->kind == TypeKind::timeuuid)
    read = co_await find_shared_times(shard, clock, partition, *time);
  if (read) read = co_await feed_merger(shard, clock, partition, merger);
  if (!read && read.error().code != Errc::invalid && read.error().code != Errc::corrupt) co_return read;
  merger.finish();
  co_return Status{};
}

}  // namespace ringlet
