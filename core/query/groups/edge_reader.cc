// Edges are in the selected partitions, and in other buckets. The neighbours of a date are tried one by one, and buckets of other types
// can be found only by listing the table's partitions.
#include "core/query/groups/edge_reader.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <utility>

#include "core/base/murmur3.h"
#include "core/cql/groups/time_range.h"
#include "core/data/keys.h"
#include "core/query/groups/select_reader.h"

namespace ringlet {
namespace {

using cql::EdgeSide;

constexpr uint64_t kEdgeRowsMax = 100'000, kEdgePointsMax = 1'000'000;
constexpr uint32_t kEdgeDaysMax = 400, kEdgeRowsHint = 4;

class EdgeReader final : public SelectReader {
 public:
  EdgeReader(const SelectRequest& request, const cql::ScanPlan* scan, EdgeSearch& search,
             const cql::BoundRestrictions& any_time, std::vector<ReadRange> selected, Bytes end)
      : SelectReader(request, search.source, search.context, scan),
        search_(search),
        any_time_(any_time),
        selected_(std::move(selected)),
        end_(std::move(end)) {
    state_.remaining = UINT64_MAX;
    if (is_sorted_ && !groups_.interleaves_series && any_time.filter.tests_only_tags()) rows_hint_ = 8 * kEdgeRowsHint;
  }

  Task<Result<RowsResult>> run() override {
    bool reads_before = true;
    bool reads_after = groups_.has_time_weights && !groups_.restricted_buckets.empty() &&
                       cql::selected_times(table_, *groups_.time, where_).last == INT64_MAX;
    while (reads_before || reads_after) {
      for (size_t i = 0; i < (is_sorted_ ? any_time_.slices.size() : 1); ++i) {
        slices_ = is_sorted_ ? std::vector{any_time_.slices[i]} : any_time_.slices;
        if (reads_before) CO_TRY_STATUS(co_await read_side(EdgeSide::before));
        if (reads_after) CO_TRY_STATUS(co_await read_side(EdgeSide::after));
      }
      search_.groups.end_round_of_edges();
      CO_TRY_STATUS(search_.fit_memory());
      reads_before = search_.groups.wants_round_of_edges(EdgeSide::before);
      reads_after = search_.groups.wants_round_of_edges(EdgeSide::after);
    }
    co_return RowsResult{};
  }

 private:
  enum class Stage : uint8_t { selected, listed_buckets, days };

  Task<Status> read_side(EdgeSide side) {
    side_ = side;
    stage_ = Stage::selected;
    is_done_ = false;
    std::vector<Slice> outside = is_sorted_ ? std::vector<Slice>{} : slices_;
    if (is_sorted_)
      if (auto beside = cql::slice_beside(slices_[0], *groups_.time, where_, side == EdgeSide::before))
        outside.push_back(*std::move(beside));
    if (!outside.empty()) CO_TRY_STATUS(co_await read_outwards(selected_, outside));
    const series::Columns& buckets = groups_.restricted_buckets;
    const auto cuts_partitions = [](const Column* column) { return column->kind == ColumnKind::partition_key; };
    if (std::ranges::none_of(buckets, cuts_partitions) || (is_done_ && where_.partitions.size() == 1))
      co_return Status{};
    if (where_.by_key && buckets.size() == 1 && buckets[0]->type->kind == TypeKind::date) {
      stage_ = Stage::days;
      for (const cql::PartitionTarget& partition : where_.partitions)
        CO_TRY_STATUS(co_await read_days_beside(partition.key, buckets[0]->position));
      co_return Status{};
    }
    stage_ = Stage::listed_buckets;
    std::vector<ReadRange> all(request_.bound.range_count());
    for (size_t i = 0; i < all.size(); ++i) all[i] = request_.bound.read_range(i);
    co_return co_await read_outwards(std::move(all), slices_);
  }

  Task<Status> read_days_beside(BytesView partition_key, size_t place) {
    constexpr series::Time kZoneOffsetMax = 86'400'000;
    std::vector<BytesView> parts = split_partition_key(table_, partition_key);
    Bytes date(parts[place]);
    if (date.empty()) co_return Status{};
    parts[place] = date;
    const auto selected_day = load_big<uint32_t>(date.data());
    rows_ = 0;
    is_done_ = false;
    const series::Time now = search_.request.now.raw * 1000;
    const series::Time end = search_.groups.is_first_round_of_edges() ? search_.groups.holds_until() : now;
    for (uint32_t distance = 1; distance <= kEdgeDaysMax && !is_done_; ++distance) {
      store_big(date.data(), side_ == EdgeSide::before ? selected_day - distance : selected_day + distance);
      if (side_ == EdgeSide::after && cql::milliseconds_of(TypeKind::date, date) - kZoneOffsetMax > end) break;
      CO_TRY(const Bytes key, make_partition_key(table_, parts));
      std::vector<ReadRange> day(1);
      day[0].one_partition = true;
      append_partition_prefix(token_of(key), key, day[0].first_prefix);
      if (is_named(day[0].first_prefix)) break;
      CO_TRY_STATUS(co_await read_outwards(std::move(day), slices_));
      CO_TRY_STATUS(context_.check());
    }
    co_return Status{};
  }

  Task<Status> read_outwards(std::vector<ReadRange> ranges, const std::vector<Slice>& slices) {
    for (ReadRange& range : ranges) {
      range.slices = slices;
      range.values.clear();
      range.reversed = (side_ == EdgeSide::before) != groups_.time->descending;
    }
    farthest_.reset();
    CO_TRY_STATUS(co_await read(std::move(ranges)));
    if (farthest_ && !is_done_ && stage_ == Stage::days) check_if_done();
    co_return Status{};
  }

  bool is_named(const Bytes& prefix) const {
    return std::ranges::binary_search(selected_, prefix, {}, &ReadRange::first_prefix);
  }

  Status begin_partition() override {
    stops_ = !end_.empty() && counts_.prefix >= end_;
    const bool is_selected = where_.by_key ? is_named(counts_.prefix) : where_.filter.matches_tags(input_);
    skips_partition_ = is_selected != (stage_ == Stage::selected);
    if (stops_ || skips_partition_) return {};
    if (!groups_.spans_partitions) search_.groups.finish_silent_series();
    TRY_STATUS(search_.groups.begin_partition(counts_.prefix, input_));
    if (stage_ != Stage::days) rows_ = 0;
    skips_partition_ = is_done_ = !search_.groups.wants_edges_of_partition(side_);
    return search_.fit_memory();
  }

  Status take_piece(const series::Piece& piece) override {
    if (piece.times.empty()) return {};
    const cql::GroupTable::Points points{*scan_, piece, 0, piece.times.size()};
    TRY_STATUS(search_.groups.add_edges(side_, input_, &points, stage_ == Stage::selected));
    rows_ += piece.times.size();
    farthest_ = piece.times.back();
    check_if_done();
    return search_.fit_memory();
  }

  Status take_row(BytesView position) override {
    const auto time = position.empty() ? std::nullopt : search_.groups.time_of(input_);
    if (!time) return {};
    farthest_ = side_ == EdgeSide::before && !is_sorted_ ? std::min(*time, farthest_.value_or(*time)) : *time;
    ++rows_;
    if (any_time_.filter.matches(table_, input_) && !is_selected_row(position)) {
      TRY(const bool is_in_pass, search_.groups.add_edges(side_, input_, nullptr, stage_ == Stage::selected));
      skips_partition_ = is_done_ = !is_in_pass && is_sorted_ && !groups_.interleaves_series;
    }
    // A check looks at all series of the slice, so checks become rarer as the search goes on.
    if (is_sorted_ && !is_done_ && (std::has_single_bit(rows_) || rows_ >= kEdgeRowsMax)) {
      search_.groups.name_row(input_);
      check_if_done();
    }
    return search_.fit_memory();
  }

  bool is_selected_row(BytesView position) const {
    if (is_sorted_ || stage_ != Stage::selected) return false;
    const auto slice =
        std::ranges::partition_point(where_.slices, [&](const Slice& one) { return one.end <= position; });
    return slice != where_.slices.end() && slice->start <= position && where_.filter.matches(table_, input_);
  }

  void check_if_done() {
    const bool wants_more = search_.groups.wants_edges(side_, *farthest_, is_sorted_);
    const bool is_at_limit = rows_ >= (scan_ != nullptr ? kEdgePointsMax : kEdgeRowsMax);
    // In a later round, the verdict on the step says whether the missing readings matter.
    search_.has_met_limit |= wants_more && is_at_limit && search_.groups.is_first_round_of_edges();
    skips_partition_ = is_done_ = !wants_more || is_at_limit;
  }

  EdgeSearch& search_;
  const cql::BoundRestrictions& any_time_;
  const std::vector<ReadRange> selected_;  // in token order
  const Bytes end_;
  const Table& table_ = *plan_.table();
  const cql::GroupPlan& groups_ = *plan_.group_plan();
  const cql::BoundRestrictions& where_ = search_.request.bound.where;
  // Otherwise the time is a filter, which has read whole slices, and so does this reader.
  const bool is_sorted_ = cql::has_slices_of_time(table_, *groups_.time, where_, any_time_);

  std::vector<Slice> slices_;
  EdgeSide side_ = EdgeSide::before;
  Stage stage_ = Stage::selected;
  uint64_t rows_ = 0;  // of this partition, or of the days beside one
  std::optional<series::Time> farthest_;
  bool is_done_ = false;
};

void end_ranges_at(const Bytes& end, std::vector<ReadRange>& ranges) {
  std::erase_if(ranges, [&](const ReadRange& range) { return range.first_prefix >= end; });
  const Token token = token_of_prefix(end);
  if (token.raw == INT64_MAX) return;
  Bytes next_token;
  append_token_prefix(Token{token.raw + 1}, next_token);
  for (ReadRange& range : ranges)
    if (!range.one_partition && (range.last_prefix.empty() || range.last_prefix > next_token))
      range.last_prefix = next_token;
}

}  // namespace

bool has_edges(const cql::BoundSelect& bound) {
  const cql::GroupPlan& groups = *bound.plan->group_plan();
  if (!groups.has_steps || bound.where.nothing) return false;
  const series::Window times = cql::selected_times(*bound.plan->table(), *groups.time, bound.where);
  const auto is_increase = [](const auto& call) { return call->kind() == cql::AggregateKind::increase; };
  return !groups.restricted_buckets.empty() || times.first != INT64_MIN ||
         (times.last != INT64_MAX && std::ranges::any_of(bound.plan->selection().calls(), is_increase));
}

Task<Status> read_edges(EdgeSearch& search, std::vector<ReadRange> selected, Bytes end) {
  const SelectRequest& asked = search.request;
  CO_TRY(const cql::BoundRestrictions any_time, asked.plan.group_plan()->any_time.bind(asked.evaluation));
  // The reader tests rows itself, so that those which fail count towards its limit.
  cql::BoundSelect bound{.plan = &asked.plan, .where = any_time};
  bound.where.filter.tuples.clear();
  std::erase_if(bound.where.filter.tests, [](const cql::ColumnTest& test) { return !cql::is_tag(*test.column); });
  SelectRequest request{.plan = asked.plan,
                        .bound = bound,
                        .evaluation = asked.evaluation,
                        .data = asked.data,
                        .now = asked.now,
                        .series = asked.series};
  request.tombstones.fail = request.series.options.tombstones_max = UINT32_MAX;
  request.lists_matches = asked.lists_matches;
  std::optional<cql::ScanPlan> scan;
  if (search.scan != nullptr && any_time.filter.tests_only_tags()) {
    scan = *search.scan;
    scan->scan.rows_hint = kEdgeRowsHint;
  }
  if (!end.empty()) end_ranges_at(end, selected);
  EdgeReader reader(request, scan ? &*scan : nullptr, search, any_time, std::move(selected), std::move(end));
  const auto result = co_await reader.run();
  search.rows += reader.counts().rows;
  search.needs_rows |= reader.needs_rows();
  co_return result ? Status{} : fail(result.error());
}

}  // namespace ringlet
