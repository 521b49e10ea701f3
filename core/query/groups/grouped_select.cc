// One page of a SELECT with a GroupPlan: passes over the data fill the table of groups, which then go through FILL, HAVING and ORDER BY.
// Where groups of tags need many passes or pages, those read the sorted pieces of one scan instead.
//
// Always holds
//   - result rows have distinct keys: the values of ORDER BY and then the group's key. A page has the lowest keys above its paging state's
//   - groups hold at most a third of the request memory, and sorted rows an eighth, apart from what one piece or row adds
#include <algorithm>

#include "core/base/answer_too_large.h"
#include "core/cql/groups/group_filler.h"
#include "core/cql/groups/group_table.h"
#include "core/cql/groups/time_range.h"
#include "core/data/keys.h"
#include "core/query/groups/edge_reader.h"
#include "core/query/groups/kept_scans.h"
#include "core/query/groups/select_reader.h"
#include "core/query/read_limits.h"

namespace ringlet {
namespace {

class GroupedSelect final : public SelectReader {
 public:
  using SelectReader::SelectReader;

  Task<Result<RowsResult>> run() override {
    CO_TRY_STATUS(resume());
    const series::Window times =
        axis_ != nullptr ? cql::selected_times(*plan_.table(), *axis_, request_.bound.where) : series::Window{};
    CO_TRY_STATUS(table_.bind(times));
    std::optional<Bytes> from = resumed_ && groups_.order.empty() ? resumed_->position : Bytes{};
    CO_TRY_STATUS(filler_.bind(request_.evaluation, times, table_.holds_until(), *from));
    Bytes line = line_of(*from);
    if (fills_) from = line;  // a gap needs the values before it
    ranks_parts_ = can_rank_parts();
    if (groups_.interleaves_series) warn_of_undecided_column();
    may_sort_ = can_sort_pieces() && rows_wanted() != 0;
    if (may_sort_ && resumed_ && resumed_->remaining_in_partition != kUnnamed)
      CO_TRY_STATUS(co_await resume_execution());
    while (from && rows_wanted() != 0 && (!pieces_ || pieces_->is_list)) {
      table_.begin_pass(*from, groups_wanted());
      Task<Status> pass = pieces_ ? read_listed(*pieces_, line, ranges_from({}, {}).front()) : read_pass(*from);
      CO_TRY_STATUS(co_await std::move(pass));
      if (stops_ && needs_many_passes()) {
        while (table_.size() != 0) table_.drop_first();
        CO_TRY_STATUS(co_await sort_pieces());
        continue;
      }
      if (!plan_.selection().groups()) CO_TRY_STATUS(table_.add_empty_group());
      from = table_.ceiling();
      if (from) line = line_of(*from);
      CO_TRY_STATUS(co_await drain());
    }
    if (pieces_ && !pieces_->is_list) CO_TRY_STATUS(co_await group_sorted_pieces(*from));
    memory_.set(0);
    for (; !sorted_.empty() && rows_wanted() != 0; sorted_.erase(sorted_.begin())) {
      state_.position = sorted_.begin()->first;
      cells_ += sorted_.begin()->second.cells;
      CO_TRY_STATUS(count_result_row());
    }
    if (sorted_ceiling_) rows_left_in_page_ = 0;
    if (rows_left_in_page_ == 0 && state_.remaining != 0) co_await prepare_next_page();
    for (std::string& doubt : table_.doubt_warnings()) warnings_.push_back(std::move(doubt));
    co_return take_page();
  }

 private:
  struct SortedRow {
    Bytes group_key, cells;
  };

  Bytes line_of(BytesView key) const { return Bytes(groups_.window ? cql::line_of_key(key) : key); }

  void warn_of_undecided_column() {
    for (const Column* column : groups_.description.undecided)
      if (std::ranges::count(groups_.key_sources, column) == 0)
        warnings_.push_back(
            "increase() and time_weighted_avg() take each value of the column " + column->name +
            " for a series of its own. If it is a sequence number, they are wrong: name the columns of a series "
            "with the table option `series`");
  }

  // One more is for the last group of the previous page, and some are for groups that only carry held values.
  size_t groups_wanted() const {
    constexpr size_t kHiddenGroups = 1024;
    const bool shows_all = !fills_ && groups_.order.empty() && groups_.having.empty();
    return static_cast<size_t>(std::min<uint64_t>(shows_all ? rows_wanted() : INT32_MAX, INT32_MAX)) + 1 +
           (groups_.has_time_weights && groups_.window ? kHiddenGroups : 0);
  }

  // Series wait in memory for their edges, so partitions are read in batches, each followed by its edges.
  Task<Status> read_pass(BytesView key) {
    Bytes prefix(key.substr(0, groups_.is_per_partition ? partition_prefix_bytes(key) : 0));
    do {
      is_batch_full_ = false;
      CO_TRY_STATUS(co_await read(ranges_from(key, prefix)));
      Bytes end = stops_ ? counts_.prefix : Bytes{};
      if (has_edges_) CO_TRY_STATUS(co_await add_edges(ranges_from(key, prefix), end));
      table_.finish_series();
      CO_TRY_STATUS(fit_memory());
      prefix = std::move(end);
    } while (is_batch_full_);
    co_return Status{};
  }

  Task<Status> add_edges(std::vector<ReadRange> ranges, Bytes end) {
    EdgeSearch search{request_, source_, context_, scan_, table_, [this] { return fit_memory(); }};
    const Status status = co_await read_edges(search, std::move(ranges), std::move(end));
    counts_.rows += search.rows;
    needs_rows_ |= search.needs_rows;
    if (search.has_met_limit && !std::exchange(has_met_look_back_, true))
      warnings_.emplace_back(
          "increase() or time_weighted_avg() may lack a series' last reading before the range, because the search "
          "reached the limit \"look-back\": begin the range earlier, or give each device its own partition");
    co_return status;
  }

  // A group has the highest maximum of its parts, so the top few by maximum or minimum need no table of all groups, and only one pass.
  bool can_rank_parts() const {
    constexpr uint64_t kRowsMax = 100;  // they are searched one by one
    const auto& calls = plan_.selection().calls();
    if (resumed_ || fills_ || rows_wanted() > kRowsMax || calls.size() != 1 || groups_.order.empty() ||
        !groups_.having.empty())
      return false;
    const auto is_key = [this](const cql::ColumnUse& use) {
      return std::ranges::count(groups_.key_columns, use.column) != 0;
    };
    const auto& [value, descending] = groups_.order[0];
    return value == calls[0] && calls[0]->kind() == (descending ? cql::AggregateKind::max : cql::AggregateKind::min) &&
           std::ranges::all_of(groups_.kept, is_key);
  }

  // In token order and oldest first, without the partitions before `prefix` and the times that cannot have a group from `key` on.
  std::vector<ReadRange> ranges_from(BytesView key, const Bytes& prefix) const {
    const Table& table = *plan_.table();
    const bool has_one_line = groups_.is_per_partition ? groups_.has_only_tags : groups_.keys.empty();
    const bool skips_times =
        has_one_line && !fills_ && !groups_.has_steps && key.size() >= prefix.size() + cql::kWindowBytes &&
        groups_.window && groups_.window_column == table.clustering.data() &&
        groups_.window_column->type->kind == TypeKind::timestamp && cql::window_of_key(key) != INT64_MIN;
    std::vector<ReadRange> ranges;
    for (size_t i = 0; i < request_.bound.range_count() && !request_.bound.where.nothing; ++i) {
      ReadRange range = request_.bound.read_range(i);
      if (range.one_partition ? range.first_prefix < prefix : !range.last_prefix.empty() && range.last_prefix <= prefix)
        continue;
      range.first_prefix = std::max(range.first_prefix, prefix);
      range.reversed = axis_ != nullptr && axis_->descending;
      if (range.reversed)
        range.values.clear();  // an index is read only forwards, and the filter has the same conditions
      if (skips_times && (prefix.empty() || prefix == range.first_prefix)) {
        resume_after(range, {range.first_prefix, cql::position_of_time(table, cql::window_of_key(key) - 1)});
        if (prefix.empty() && range.slices_of_first) range.slices = *std::exchange(range.slices_of_first, {});
      }
      ranges.push_back(std::move(range));
    }
    std::ranges::sort(ranges, {}, &ReadRange::first_prefix);
    return ranges;
  }

  Status begin_partition() override {
    constexpr size_t kBatchShare = 32;  // of the request memory
    if (!has_edges_ && !groups_.spans_partitions) table_.finish_series();
    stops_ = table_.is_complete_before(counts_.prefix);
    is_batch_full_ = !stops_ && !groups_.spans_partitions && table_.series_bytes() > request_bytes_ / kBatchShare;
    stops_ |= is_batch_full_ || needs_many_passes();
    if (stops_) return {};
    TRY_STATUS(after(table_.begin_partition(counts_.prefix, input_)));
    stops_ = pieces_ && pieces_->is_list && skips_partition_;  // all later lines are outside the pass too
    return {};
  }
  Status take_piece(const series::Piece& piece) override { return after(table_.add_piece(*scan_, piece, input_)); }
  Status take_row(BytesView position) override { return after(table_.add_row(input_, position)); }

  Status after(Status added) {
    if (!added) return added;
    skips_partition_ = !table_.wants_more_of_partition();
    while (ranks_parts_ && table_.bytes() > kAnswerBytesFree) {
      request_.evaluation.context.begin_work();
      TRY_STATUS(table_.take_first(run_.state().group));
      TRY_STATUS(show_group());
    }
    return fit_memory();
  }

  // Takes memory for what was added, or leaves the last groups to the next pass.
  Status fit_memory() {
    const size_t bytes_max = request_bytes_ / 3;
    while (!holds(memory_, table_.bytes() + filler_.bytes(), bytes_max) || filler_.bytes() > bytes_max / 4 * 3) {
      if (table_.size() > 1) {
        table_.shrink();
        continue;
      }
      if (table_.bytes() + filler_.bytes() <= bytes_max / 2) return no_answer_memory();
      return answer_too_large(
          "a group exceeds the limit \"group memory\" of " + std::to_string(bytes_max >> 10) +
          " KiB, because percentile() and median() hold all its values, FILL(linear) all windows of a gap, and "
          "increase() and time_weighted_avg() the ends of each series and bucket: "
          "select a shorter range of time or fewer series, or raise --memory");
    }
    return {};
  }

  static bool holds(MemoryShare& share, size_t bytes, size_t bytes_max) {
    return bytes <= kAnswerBytesFree || (bytes <= bytes_max && share.grow_to(bytes));
  }

  Task<Status> drain() {
    for (WorkPace pace; rows_wanted() != 0;) {
      request_.evaluation.context.begin_work();
      CO_TRY(const bool has_more, drain_one());
      if (!has_more) break;
      if (!pace.is_time_to_look(request_.evaluation.context.worked())) continue;
      memory_.set(table_.bytes() + filler_.bytes());
      CO_TRY_STATUS(context_.check());
      co_await Executor::current()->yield_if_due();
    }
    memory_.set(filler_.bytes());
    co_return context_.check();
  }

  Result<bool> drain_one() {
    cql::FinishedGroup& group = run_.state().group;
    if (table_.size() == 0 && !table_.ceiling()) filler_.end();
    TRY(const bool is_filled, filler_.next(group));
    if (!is_filled) {
      if (table_.size() == 0) return false;
      TRY(const bool is_shown, table_.take_first(group));
      if (!is_shown) return true;
    }
    if (fills_ && !is_filled)
      filler_.push(std::move(group));
    else
      TRY_STATUS(show_group());
    return true;
  }

  Status show_group() {
    const cql::SelectionState& state = run_.state();
    TRY(const bool passes, groups_.passes(state));
    if (!passes) return {};
    key_.clear();
    TRY_STATUS(groups_.append_order(state, key_));
    key_ += state.group.key;
    if ((resumed_ && key_ <= resumed_->position) || (sorted_ceiling_ && key_ >= *sorted_ceiling_)) return {};
    if (!groups_.order.empty()) return sort_group();
    state_.position = key_;
    TRY_STATUS(run_.append_row(state.first.row, cells_));
    return count_result_row();
  }

  static size_t bytes_of(BytesView key, const SortedRow& row) {
    constexpr size_t kEntryBytes = 160;
    return kEntryBytes + key.size() + row.group_key.size() + row.cells.size();
  }

  Status sort_group() {
    const Bytes& group_key = run_.state().group.key;
    const auto is_same_group = [&](const auto& entry) { return entry.second.group_key == group_key; };
    if (const auto part = ranks_parts_ ? std::ranges::find_if(sorted_, is_same_group) : sorted_.end();
        part != sorted_.end()) {
      if (part->first <= key_) return {};
      sorted_bytes_ -= bytes_of(part->first, part->second);
      sorted_.erase(part);
    }
    SortedRow& row = sorted_[key_];
    if (ranks_parts_) row.group_key = group_key;
    TRY_STATUS(run_.append_row(run_.state().first.row, row.cells));
    sorted_bytes_ += bytes_of(key_, row);
    const size_t bytes_max = request_bytes_ / 8;
    while (sorted_.size() > rows_wanted() || (!holds(sorted_memory_, sorted_bytes_, bytes_max) && sorted_.size() > 1)) {
      if (!is_paged_ && sorted_.size() <= rows_wanted()) {
        if (sorted_bytes_ <= bytes_max) return no_answer_memory();
        return answer_too_large("ORDER BY exceeds the limit \"sort memory\" of " + std::to_string(bytes_max >> 10) +
                                " KiB: use paging, or a LIMIT");
      }
      const auto last = std::prev(sorted_.end());
      sorted_bytes_ -= bytes_of(last->first, last->second);
      sorted_ceiling_ = last->first;
      sorted_.erase(last);
    }
    return {};
  }

  // --- sorted pieces ---

  static constexpr uint64_t kUnnamed = UINT64_MAX;
  uint64_t& execution() { return state_.remaining_in_partition; }

  // Each partition must belong to one line, and no reading may depend on those outside the range.
  bool can_sort_pieces() const {
    return request_.kept_scans != nullptr && scan_ != nullptr && scan_->scan.wants != series::Scan::Wants::partitions &&
           groups_.has_only_tags && !groups_.keys.empty() && !groups_.has_steps && !groups_.is_per_partition &&
           !ranks_parts_ && !ranges_from({}, {}).empty();
  }

  bool needs_many_passes() const {
    return may_sort_ && !pieces_ && table_.ceiling() && groups_wanted() / 2 > table_.size();
  }

  // Leaves `pieces_` null if the memory or the disk has no room.
  Task<Status> sort_pieces() {
    may_sort_ = false;
    memory_.set(0);
    const size_t bytes_max = request_bytes_ / 3;
    if (!pieces_memory_.grow_to(bytes_max)) co_return Status{};
    watch_.emplace(request_.series.coordinator->shards(), request_.series.table);
    const bool is_list = groups_.window || scan_->scan.wants != series::Scan::Wants::summaries;
    auto pieces = std::make_unique<SortedPieces>(request_.kept_scans->env(), bytes_max, request_.now, is_list);
    CO_TRY(const bool is_whole, co_await sort(ranges_from({}, {}), *pieces));
    if (is_whole && co_await pieces->records.finish()) pieces_ = std::move(pieces);
    pieces_memory_.set(pieces_ ? pieces_->records.bytes() : 0);
    if (!pieces_) execution() = kUnnamed;
    co_return Status{};
  }

  Task<Status> resume_execution() {
    execution() = resumed_->remaining_in_partition;
    watch_.emplace(request_.series.coordinator->shards(), request_.series.table);
    pieces_ = request_.kept_scans->take(request_, execution());
    if (pieces_) pieces_memory_.set(pieces_->records.bytes());
    if (pieces_ || !request_.kept_scans->has_room()) co_return Status{};
    co_return co_await sort_pieces();
  }

  // Many clients take only the first page, so that one does not sort for the sake of the others.
  Task<void> prepare_next_page() {
    constexpr uint64_t kPartitionsMin = 4096, kPagesMin = 3;
    const bool is_long = counts_.partitions > std::max(kPartitionsMin, kPagesMin * page_rows());
    if (!resumed_ && is_long && (may_sort_ || pieces_)) execution() = request_.kept_scans->name_execution();
    if (!pieces_ || execution() == kUnnamed || !request_.kept_scans->has_room()) co_return;
    if (co_await pieces_->records.release_memory() && watch_->check())
      request_.kept_scans->keep(request_, execution(), std::move(pieces_));
    else
      execution() = kUnnamed;
  }

  // A group is complete when the next one begins, so the table holds only one.
  Task<Status> group_sorted_pieces(Bytes key) {
    RecordSorter& records = pieces_->records;
    table_.begin_pass({}, groups_wanted());
    CO_TRY_STATUS(co_await records.seek(key));
    series::Piece piece;
    for (WorkPace pace; !records.record().empty() && rows_wanted() != 0;) {
      key = pieces_->read(piece);
      CO_TRY_STATUS(take_sorted(piece, pieces_->now));
      CO_TRY_STATUS(co_await records.next());
      if (!records.record().starts_with(key)) {
        CO_TRY(std::ignore, drain_one());
      }
      if (!pace.is_time_to_look(request_.evaluation.context.worked())) continue;
      CO_TRY_STATUS(context_.check());
      co_await Executor::current()->yield_if_due();
    }
    co_return Status{};
  }

  const cql::GroupPlan& groups_ = *plan_.group_plan();
  const bool fills_ = groups_.fill != cql::Fill::Kind::none;
  const bool has_edges_ = has_edges(request_.bound);
  const Column* const axis_ = groups_.has_steps ? groups_.time : groups_.window_column;  // may be null
  const size_t request_bytes_ = context_.memory != nullptr ? context_.memory->bytes() : kUnpagedResultBytesMax;
  cql::GroupTable table_{plan_, run_.state()};
  cql::GroupFiller filler_{plan_, table_.floor()};
  MemoryShare memory_{context_.memory}, sorted_memory_{context_.memory}, pieces_memory_{context_.memory};
  std::unique_ptr<SortedPieces> pieces_;
  std::optional<TableWatch> watch_;  // since before they were read or taken
  Bytes key_;
  bool ranks_parts_ = false, is_batch_full_ = false, may_sort_ = false, has_met_look_back_ = false;
  std::map<Bytes, SortedRow> sorted_;    // by their keys
  std::optional<Bytes> sorted_ceiling_;  // rows from this key on are left to later pages
  size_t sorted_bytes_ = 0;
};

}  // namespace

std::unique_ptr<SelectReader> make_grouped_select(const SelectRequest& request, ReadSource& source,
                                                  const RequestContext& context, const cql::ScanPlan* scan) {
  return std::make_unique<GroupedSelect>(request, source, context, scan);
}

}  // namespace ringlet
