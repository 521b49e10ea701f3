// Each partition costs a read of its own, so the listing ends as soon as a replica finds it cheaper to scan.
#include "core/query/tagged_ranges.h"

namespace ringlet {

series::TagFilter tag_filter_of(const SelectRequest& request) {
  series::TagFilter filter;
  if (!request.looks_up_tags || request.series.coordinator == nullptr || !request.bound.where.values.empty())
    return filter;
  for (const cql::ColumnTest& test : request.bound.where.filter.tests) {
    const bool lists_values = test.op == cql::RelationOperator::equal || test.op == cql::RelationOperator::in;
    if (lists_values && !test.text && !test.all_bits && !test.map_entry &&
        series::is_indexed_tag(*request.plan.table(), *test.column))
      series::add_clause({{test.column->id, test.values}}, filter);
  }
  return filter;
}

TaggedRanges::TaggedRanges(const SelectRequest& request, ReadRange range, const RequestContext& context)
    : request_(request), context_(context), rest_(std::move(range)) {
  if (!rest_->one_partition) tags_ = tag_filter_of(request);
}

// After an error the rest is scanned, which reports the error if it lasts.
Task<std::optional<ReadRange>> TaggedRanges::next() {
  if (listed_.empty() && rest_ && !tags_.empty() && !co_await list()) tags_.clear();
  if (listed_.empty()) co_return std::exchange(rest_, std::nullopt);
  ReadRange range = std::move(listed_.front());
  listed_.pop_front();
  co_return range;
}

Task<Status> TaggedRanges::list() {
  constexpr size_t kBatchMax = 256;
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
  batch_ = std::min(4 * batch_, kBatchMax);
  co_await read->close();
  co_return status;
}

}  // namespace ringlet
