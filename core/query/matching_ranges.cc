// Each partition costs a read of its own and each time a seek, so a listing ends as soon as reading everything would be cheaper.
#include "core/query/matching_ranges.h"

#include "core/cql/groups/scan_plan.h"
#include "core/replication/paxos/paxos_turns.h"

namespace ringlet {
namespace {

constexpr size_t kListedBatchMax = 256;

// A partition may then come in several ranges, so nothing may be counted or grouped by partition.
std::optional<series::Scan> test_scan_of(const SelectRequest& request) {
  const cql::Selection& selection = request.plan.selection();
  if (!request.lists_matches || request.series.coordinator == nullptr || is_serial(request.series.options.level) ||
      selection.aggregates() || selection.groups() || request.plan.group_plan() != nullptr || request.plan.distinct() ||
      request.bound.per_partition_limit != UINT64_MAX)
    return std::nullopt;
  return cql::plan_test_scan(request.bound);
}

}  // namespace

bool may_list_matches(const SelectRequest& request) {
  return !request.bound.where.filter.empty() && (!tag_filter_of(request).empty() || test_scan_of(request));
}

series::TagFilter tag_filter_of(const SelectRequest& request) {
  series::TagFilter filter;
  if (!request.lists_matches || request.series.coordinator == nullptr || !request.bound.where.values.empty())
    return filter;
  for (const cql::ColumnTest& test : request.bound.where.filter.tests) {
    const bool lists_values = test.op == cql::RelationOperator::equal || test.op == cql::RelationOperator::in;
    if (lists_values && !test.text && !test.all_bits && !test.map_entry &&
        series::is_indexed_tag(*request.plan.table(), *test.column))
      series::add_clause({{test.column->id, test.values}}, filter);
  }
  return filter;
}

MatchingRanges::MatchingRanges(const SelectRequest& request, ReadRange range, const RequestContext& context)
    : request_(request), context_(context), tests_(test_scan_of(request)), rest_(std::move(range)) {
  if (!rest_->one_partition) tags_ = tag_filter_of(request);
}

// After an error the rest is scanned, which reports the error if it lasts.
Task<std::optional<ReadRange>> MatchingRanges::next() {
  while (listed_.empty() && rest_ && tests_)
    if (!co_await list_times()) tests_.reset();
  if (listed_.empty() && rest_ && !tags_.empty() && !co_await list_partitions()) tags_.clear();
  if (listed_.empty()) co_return std::exchange(rest_, std::nullopt);
  ReadRange range = std::move(listed_.front());
  listed_.pop_front();
  co_return range;
}

// Lists the piece's milliseconds, as far as they are within the range.
void MatchingRanges::add_times(const series::Piece& piece) {
  ReadRange& range = listed_.emplace_back(one_partition_of(*rest_, piece.prefix));
  const std::vector<Slice> allowed = std::exchange(range.slices, {});
  std::vector<Bytes> positions;
  for (const series::Time time : piece.times) positions.push_back(cql::position_of_time(*request_.plan.table(), time));
  const Bytes last = positions.back();
  std::ranges::sort(positions);
  positions.erase(std::ranges::unique(positions).begin(), positions.end());
  for (const Bytes& position : positions) {
    const Bytes end = position + kPositionEnd;
    auto slice = std::ranges::partition_point(allowed, [&position](const Slice& one) { return one.end <= position; });
    for (; slice != allowed.end() && slice->start < end; ++slice)
      range.slices.push_back({std::max(position, slice->start), std::min(end, slice->end)});
  }
  if (range.slices.empty()) listed_.pop_back();
  if (!resume_after(*rest_, {piece.prefix, rest_->reversed ? last : last + kPositionEnd})) rest_.reset();
}

// Costs are counted in rows that are read and tested one by one.
Task<Status> MatchingRanges::list_times() {
  constexpr uint64_t kTimeCost = 8, kPartitionCost = 100, kCostAlways = 400;
  series::Scan scan = *tests_;
  scan.ranges = {*rest_};
  scan.now = request_.now;
  scan.tags = tags_;
  scan.rows_hint = static_cast<uint32_t>(4 * batch_);
  const SeriesSource& from = request_.series;
  CO_TRY(const auto read, co_await read_series(*from.coordinator, from.table, scan, from.options, context_));
  Status status;
  for (uint64_t times = 0; rest_ && tests_ && times < scan.rows_hint && listed_.size() < batch_;) {
    const Result<series::Piece*> piece = co_await read->next();
    if (!piece) status = fail(piece.error());
    if (piece && *piece == nullptr) rest_.reset();
    if (!piece || !rest_) break;
    times += (*piece)->times.size();
    const uint64_t cost = (kTimeCost * times) + (kPartitionCost * listed_.size());
    if ((*piece)->is_inexact || cost > kCostAlways + read->counts().rows)
      tests_.reset();
    else if (!(*piece)->times.empty())
      add_times(**piece);
  }
  batch_ = std::min(4 * batch_, kListedBatchMax);
  co_await read->close();
  co_return status;
}

Task<Status> MatchingRanges::list_partitions() {
  const series::Scan scan{.ranges = {*rest_}, .now = request_.now, .checks_rows = false, .tags = tags_};
  const SeriesSource& from = request_.series;
  CO_TRY(const auto read, co_await read_series(*from.coordinator, from.table, scan, from.options, context_));
  Status status;
  for (size_t bytes = 0; rest_ && listed_.size() < batch_ && bytes < kScanBytesCharged / 4;) {
    const Result<series::Piece*> piece = co_await read->next();
    if (!piece) status = fail(piece.error());
    if (piece && *piece == nullptr) rest_.reset();
    if (!piece || !rest_) break;
    const Bytes& prefix = (*piece)->prefix;
    if (!(*piece)->is_by_index) {
      tags_.clear();
      std::ignore = narrow(*rest_, prefix, {});
      break;
    }
    bytes += listed_.emplace_back(one_partition_of(*rest_, prefix)).slices.size() * sizeof(Slice) + prefix.size();
    if (!resume_after(*rest_, {prefix, {}}) || !narrow(*rest_, {}, {})) rest_.reset();
  }
  batch_ = std::min(4 * batch_, kListedBatchMax);
  co_await read->close();
  co_return status;
}

}  // namespace ringlet
