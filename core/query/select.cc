// Runs one SELECT: reads its ranges one after the other, passes live rows through filter and selection, and ends the
// page where its rows, its bytes or the memory for it run out. After an error nothing of the answer is returned.
#include "core/query/select.h"

#include <algorithm>

#include "core/base/answer_too_large.h"
#include "core/cql/plan/selection_nodes.h"
#include "core/data/keys.h"
#include "core/data/row_position.h"
#include "core/query/groups/select_reader.h"
#include "core/query/live_rows.h"
#include "core/query/matching_ranges.h"
#include "core/query/paging_state.h"
#include "core/query/read_limits.h"
#include "core/query/select_runs.h"
#include "core/query/sieved_stream.h"
#include "core/replication/series/table_watch.h"

namespace ringlet {
namespace {

// One execution. Steps are plain code; only run() waits.
class SelectRun {
 public:
  SelectRun(const SelectRequest& request, ReadSource& source, const RequestContext& context)
      : request_(request),
        plan_(request.plan),
        source_(source),
        context_(context),
        run_(plan_.selection(), request.evaluation, answer_bytes_max(context)),
        input_(plan_.shape()),
        limit_(request.bound.limit),
        memory_(context.memory, MemoryShare::For::answer),
        reading_(context.memory) {
    context_.has_large_answer = &has_large_answer_;
    if (context.memory != nullptr) page_bytes_max_ = std::min(page_bytes_max_, context.memory->bytes() / 8);
    answer_bytes_max_ = answer_bytes_max(context);
    // Aggregates without GROUP BY answer one row, whatever the page size. Sorted partitions, and the nearest rows, are never paged.
    paged_ = request.page_size > 0 && (groups_ || !run_.folds()) && !request.bound.nearest;
    rows_left_in_page_ = paged_ ? static_cast<uint64_t>(request.page_size) : UINT64_MAX;
    if (run_.folds()) plan_shortcuts();
  }

  Task<Result<RowsResult>> run() {
    CO_TRY_STATUS(resume());
    Status read;
    if (request_.bound.merge_partitions)
      read = co_await run_merged();
    else
      read = co_await run_ranges();
    CO_TRY_STATUS(read);
    if (request_.bound.nearest) put_nearest();
    request_.evaluation.context.begin_work();
    if (!paused_) CO_TRY_STATUS(run_.finish(cells_));
    RowsResult result;
    result.metadata = plan_.selection().metadata();
    result.row_count = run_.rows() + merged_rows_;
    result.cells = std::move(cells_);
    if (paused_) result.paging_state = encode_paging_state(state_);
    co_return result;
  }
  const SelectCounts& counts() const { return counts_; }
  const cql::SelectionState& selection_state() { return run_.state(); }

 private:
  // first() and last() read each partition from their end, unless something else depends on the direction.
  void plan_shortcuts() {
    const cql::FoldPlan& fold = plan_.selection().fold_plan();
    const cql::BoundSelect& bound = request_.bound;
    if (bound.merge_partitions || plan_.distinct()) return;
    folds_runs_ = fold.folds_runs && bound.where.filter.tests_only_tags();
    if (!fold.end) return;
    const bool from_last = *fold.end == cql::RowEnd::last;
    if (!fold.shows_first_row && bound.where.values.empty() && !plan_.table()->is_virtual) reversed_ = from_last;
    stops_early_ = reversed_ == from_last;
  }

  Status resume() {
    state_.table = request_.data;
    if (!request_.paging_state) return {};
    TRY(resumed_, resumed_state(request_));
    limit_ = std::min(limit_, resumed_->remaining);
    return {};
  }

  Task<Status> run_ranges() {
    const cql::BoundSelect& bound = request_.bound;
    if (bound.where.nothing) co_return Status{};
    CO_TRY(const size_t first, first_range(bound, resumed_));
    for (size_t i = first; i < bound.range_count() && !done(); ++i) {
      ReadRange range = bound.read_range(i);
      range.reversed = reversed_;
      if (resumed_ && !resume_after(range, resumed_->at())) continue;
      if (context_.trace != nullptr) range.counts = &counts_.sources;
      CO_TRY_STATUS(co_await (bound.where.filter.empty() ? run_range(range) : run_matching(std::move(range))));
    }
    co_return Status{};
  }

  Task<Status> run_matching(ReadRange whole) {
    for (MatchingRanges ranges(request_, std::move(whole), context_); !done();) {
      const std::optional<ReadRange> range = co_await ranges.next();
      if (!range) break;
      CO_TRY_STATUS(co_await run_range(*range));
    }
    co_return Status{};
  }

  uint32_t rows_hint() const {
    constexpr uint32_t kRowsAtEnd = 8;
    if (stops_early_) return kRowsAtEnd;
    const uint64_t wanted = std::min({limit_, rows_left_in_page_, request_.bound.per_partition_limit, uint64_t{1024}});
    return static_cast<uint32_t>(run_.folds() || request_.bound.nearest ? 1024 : wanted);
  }

  Task<Status> run_range(const ReadRange& range) {
    if (range.one_partition)
      reading_.set(kPartitionReadBytesCharged);
    else
      CO_TRY_STATUS(co_await take_scan_memory(reading_, source_, context_));
    CO_TRY(const auto read, co_await source_.read(range, rows_hint(), context_));
    const Status status = co_await run_read(read->stream(), range.reversed);
    co_await read->close();
    co_return status;
  }

  // Which dead rows a query by an index meets is the engine's choice, not the client's: only the deadline bounds them.
  uint32_t tombstones_max() const {
    return request_.bound.where.values.empty() ? request_.tombstones.fail : UINT32_MAX;
  }

  Task<Status> run_read(FragmentStream& source, bool reversed) {
    uint32_t skipped_tombstones = 0;
    if (ShortcutStream* const shortcut = ShortcutStream::of(source)) shortcut->skip_dead_head(skipped_tombstones);
    std::optional<SievedStream> sieved;
    FragmentStream& stream = sieve_ ? sieved.emplace(source, *plan_.table(), *sieve_, counts_, folds_runs_) : source;
    LiveRows rows(stream, request_.now, reversed, tombstones_max(), plan_.table().get());
    const struct Counted {  // also those of a read that fails
      LiveRows& rows;
      uint64_t& into;
      ~Counted() { into += rows.tombstones(); }
    } counted{rows, counts_.tombstones};
    Executor& executor = *Executor::current();
    LiveItem item;
    while (!done()) {
      CO_TRY(const Step step, rows.next(item));
      if (step == Step::end) break;
      if (step == Step::blocked) {
        CO_TRY_STATUS(co_await stream.load(context_));
        continue;
      }
      if (is_large(item)) [[unlikely]] {
        CO_TRY_STATUS(co_await make_room(item));
        if (done()) break;
        has_large_answer_ = memory_.held() != 0;
      }
      CO_TRY_STATUS(take(item, rows));
      if (skipped_tombstones != 0) CO_TRY_STATUS(rows.count_tombstones(std::exchange(skipped_tombstones, 0)));
      if (folds_runs_ && item.kind == LiveItem::Kind::row) CO_TRY_STATUS(fold_following_rows(item, rows));
      if (is_time_to_look(item)) {
        CO_TRY_STATUS(context_.check());
        co_await executor.yield_if_due();
      }
    }
    co_return Status{};
  }

  // Folds the run that follows the row in `item`, if there is one. `item` becomes the last row that was taken singly.
  Status fold_following_rows(LiveItem& item, LiveRows& rows) {
    constexpr uint32_t kRowsBetweenTries = 8;
    if (done() || partition_done_) return {};
    if (rows_until_try_ != 0) {
      --rows_until_try_;
      return {};
    }
    RowRun run;
    if (!rows.take_run(run)) {
      rows_until_try_ = kRowsBetweenTries;
      return {};
    }
    if (!folder_) folder_ = std::make_unique<RunFolder>(plan_.selection().fold_plan(), run_);
    pace_.steps += run.end - run.begin;
    folder_->open(run, reversed_);
    for (bool moved_window = false; folder_->has_rows() && !done() && !partition_done_;) {
      TRY(const uint32_t folded, folder_->fold());
      counts_.rows += folded;
      counts_.rows_from_columns += folded;
      if (folded != 0) state_.position = folder_->last_position();
      if (!folder_->has_rows()) break;
      if (moved_window && folded == 0) return columns::corrupt_columns();  // its keys are out of order
      request_.evaluation.context.begin_work();
      const bool starts_group = folder_->next_row_starts_group();
      if (starts_group) TRY_STATUS(finish_group());
      if (done()) break;
      moved_window = starts_group && left_in_partition_ != 0 && run_.open_next_window(folder_->next_position());
      if (moved_window) continue;
      TRY_STATUS(folder_->next_row(item));
      TRY_STATUS(take(item, rows));
    }
    return {};
  }

  bool is_time_to_look(const LiveItem& item) {
    return pace_.is_time_to_look(item.row.size() + request_.evaluation.context.worked());
  }

  Status take(const LiveItem& item, LiveRows& rows) {
    request_.evaluation.context.begin_work();
    switch (item.kind) {
      case LiveItem::Kind::partition:
        return begin_partition(item);
      case LiveItem::Kind::static_row:
        had_static_ = true;
        TRY_STATUS(input_.static_row(keep_static(item.row), request_.now));
        return rows.count_tombstones(input_.dead_cells());
      case LiveItem::Kind::row:
        return take_row(item, rows);
      case LiveItem::Kind::partition_end:
        return end_partition();
    }
    return {};
  }

  Status begin_partition(const LiveItem& item) {
    TRY(const PartitionPrefix prefix, read_partition_prefix(item.prefix));
    ++counts_.partitions;
    prefix_ = item.prefix;
    partition_key_ = prefix.partition_key;
    key_parts_ = split_partition_key(*plan_.table(), partition_key_);
    input_.partition(key_parts_);
    input_.no_static_row();
    if (stops_early_) run_.begin_partition();
    has_tested_tags_ = had_static_ = had_row_ = partition_done_ = false;
    left_in_partition_ = request_.bound.per_partition_limit;
    const bool resumes = resumed_ && resumed_->begun && resumed_->prefix == prefix_;
    if (resumes) {
      had_row_ = resumed_->had_live_row;
      left_in_partition_ = std::min(left_in_partition_, resumed_->remaining_in_partition);
    }
    return {};
  }

  // The static row's views must hold for the whole partition; the stream keeps them only until its next step.
  BytesView keep_static(BytesView row) {
    static_row_ = row;
    return static_row_;
  }

  Status take_row(const LiveItem& item, LiveRows& rows) {
    had_row_ = true;
    if (!std::exchange(has_tested_tags_, true) && !request_.bound.where.filter.matches_tags(input_)) {
      partition_done_ = true;
      rows.skip_partition();
      return {};
    }
    ++counts_.rows;
    RowReader reader(item.row);
    TRY_STATUS(split_position(*plan_.table(), item.position, reader.clustering_as_written(), clustering_));
    clustering_views_.assign(clustering_.begin(), clustering_.end());
    TRY_STATUS(input_.row(clustering_views_, item.row, request_.now));
    TRY_STATUS(rows.count_tombstones(input_.dead_cells()));
    TRY(const bool wanted, matches_filter(request_, input_, item.row.size()));
    if (!wanted) return {};
    TRY_STATUS(emit(item.position));
    if (paused_) return {};
    if (plan_.distinct() || left_in_partition_ == 0 || (stops_early_ && run_.has_met_all_values())) {
      partition_done_ = true;
      rows.skip_partition();
    }
    return {};
  }

  Status end_partition() {
    if (!had_row_ && had_static_ && plan_.static_only_rows()) {
      input_.no_row();
      TRY(const bool wanted, matches_filter(request_, input_, static_row_.size()));
      if (wanted) TRY_STATUS(emit(BytesView{}));
    }
    if (groups_) TRY_STATUS(finish_group());  // no group holds rows of two partitions
    note_used_up(BytesView{}, false);
    return {};
  }

  // One matching row: the page or the partition may end before it (with the group before it) or after it.
  Status emit(BytesView position) {
    if (partition_done_) return {};
    if (request_.bound.nearest) return keep_if_near(*request_.bound.nearest);
    if (groups_ && run_.starts_new_group(input_)) {
      TRY_STATUS(finish_group());
    }
    if (groups_ && (done() || left_in_partition_ == 0)) return {};
    if (request_.bound.merge_partitions && !run_.group_is_open()) {
      const auto clustering = input_.clustering().first(std::min(plan_.ordered_columns(), input_.clustering().size()));
      next_sorted_by_ = make_position(*plan_.table(), {clustering.begin(), clustering.end()});
    }
    TRY_STATUS(run_.add(input_, cells_, position));
    if (!run_.folds()) count_result_row();
    note_used_up(position, true);
    return check_size();
  }

  Status finish_group() {
    if (!run_.group_is_open()) return {};
    TRY_STATUS(run_.finish_group(cells_));
    count_result_row();
    state_.remaining = limit_;
    state_.remaining_in_partition = left_in_partition_;
    state_.begun = state_.begun && left_in_partition_ != 0;
    return check_size();
  }

  void count_result_row() {
    sorted_by_.swap(next_sorted_by_);
    if (limit_ != UINT64_MAX) --limit_;
    if (left_in_partition_ != UINT64_MAX) --left_in_partition_;
    if (rows_left_in_page_ != UINT64_MAX) --rows_left_in_page_;
    page_full_ = rows_left_in_page_ == 0 || (paged_ && (cells_.size() >= page_bytes_max_ || !has_memory()));
    paused_ = page_full_ && limit_ != 0;
  }
  bool done() const { return limit_ == 0 || page_full_; }

  void note_used_up(BytesView position, bool begun) {
    state_.prefix = prefix_;
    state_.position = position;
    state_.begun = begun && !position_is_last(position);
    state_.had_live_row = had_row_;
    state_.remaining = limit_;
    state_.remaining_in_partition = left_in_partition_;
  }
  // Nothing of the partition can follow: no clustering, DISTINCT, the partition's limit.
  bool position_is_last(BytesView position) const {
    return position.empty() || plan_.distinct() || left_in_partition_ == 0;
  }

  size_t wanted_memory(size_t more_bytes) const { return answer_memory(cells_.size() + merged_bytes_ + more_bytes); }
  // Takes memory for the answer so far and `more_bytes`. False: there is none free.
  bool has_memory(size_t more_bytes = 0) {
    const size_t bytes = wanted_memory(more_bytes);
    return bytes <= kAnswerBytesFree || memory_.grow_to(bytes);
  }

  size_t row_bytes(const LiveItem& item) const {
    return plan_.selection().row_bytes(item.row.size() + static_row_.size() + prefix_.size() + item.position.size());
  }
  bool is_large(const LiveItem& item) const {
    return item.kind == LiveItem::Kind::row && row_bytes(item) > kAnswerBytesFree;
  }

  // Takes memory for a large row before the row becomes part of the answer. Where there is none the page ends before
  // the row, or else this waits.
  Task<Status> make_room(const LiveItem& item) {
    const size_t bytes = expected_row_bytes(row_bytes(item), context_);
    if (run_.folds() || has_memory(bytes)) co_return Status{};
    if (paged_ && run_.rows() != 0) {
      page_full_ = paused_ = true;
      co_return Status{};
    }
    if (never_fits(bytes)) co_return too_large(cells_.size() + merged_bytes_ + bytes);
    co_return co_await wait_for_answer_memory(memory_, wanted_memory(bytes), context_);
  }

  Status check_size() {
    if (paged_) return {};
    if (cells_.size() + merged_bytes_ > answer_bytes_max_) return too_large(answer_bytes_max_);
    if (has_memory()) return {};
    return never_fits() ? too_large(cells_.size() + merged_bytes_) : no_answer_memory();
  }
  // Would an unpaged answer not fit either if this request had the memory to itself, but for an eighth?
  bool never_fits(size_t more_bytes = 0) const {
    return !paged_ && wanted_memory(more_bytes) + reading_.held() > context_.memory->bytes() / 8 * 7;
  }
  std::unexpected<Error> too_large(size_t bytes) const {
    const char* advice = request_.bound.nearest ? "ANN results are returned in one page: select fewer rows or columns"
                                                : "use paging, or a LIMIT";
    return answer_too_large("the response is larger than " + std::to_string(bytes >> 10) + " KiB: " + advice);
  }

  // --- the nearest rows: a heap of LIMIT of them, the farthest on top ---
  struct Near {
    double similarity;
    uint64_t order;  // of arrival: equally near ones stay in it
    Bytes cells;
    std::pair<double, uint64_t> farness() const { return {-similarity, order}; }
  };

  Status keep_if_near(const cql::BoundNearness& nearness) {
    const auto similarity = nearness.of(input_);
    const bool full = nearest_.size() == limit_;
    if (!similarity || (full && *similarity <= nearest_.front().similarity)) return {};
    if (full) {
      std::ranges::pop_heap(nearest_, {}, &Near::farness);
      merged_bytes_ -= nearest_.back().cells.size();
      nearest_.pop_back();
    }
    Near near{*similarity, counts_.rows, {}};
    TRY_STATUS(run_.add(input_, near.cells));
    merged_bytes_ += near.cells.size();
    nearest_.push_back(std::move(near));
    std::ranges::push_heap(nearest_, {}, &Near::farness);
    if (sieve_ && nearest_.size() == limit_) sieve_->set_similarity_to_beat(nearest_.front().similarity);
    return check_size();
  }

  void put_nearest() {
    std::ranges::sort_heap(nearest_, {}, &Near::farness);
    for (const Near& near : nearest_) cells_ += near.cells;
    merged_rows_ = static_cast<uint32_t>(nearest_.size()) - run_.rows();  // as run_merged() does
  }

  // IN on the partition key with ORDER BY: rows of all partitions in one order. Never paged (the plan refuses that).
  Task<Status> run_merged() {
    struct Placed {
      Bytes position, cells;  // position: of the columns that ORDER BY names
      size_t order;           // of arrival: equal positions stay in partition order
    };
    std::vector<Placed> all;
    const cql::BoundSelect& bound = request_.bound;
    const uint64_t limit = limit_;
    for (size_t i = 0; i < bound.range_count() && !bound.where.nothing; ++i) {
      ReadRange range = bound.read_range(i);
      if (context_.trace != nullptr) range.counts = &counts_.sources;
      limit_ = limit;
      reading_.set(kPartitionReadBytesCharged);
      CO_TRY(const auto read, co_await source_.read(range, rows_hint(), context_));
      LiveRows rows(read->stream(), request_.now, range.reversed, tombstones_max(), plan_.table().get());
      Status status;
      LiveItem item;
      for (bool more = true; more && status && !done();) {
        const auto step = rows.next(item);
        if (!step)
          status = fail(step.error());
        else if (*step == Step::end)
          more = false;
        else if (*step == Step::blocked)
          status = co_await read->stream().load(context_);
        else {
          const size_t before = cells_.size();
          if (is_large(item)) status = co_await make_room(item);
          if (memory_.held() != 0) has_large_answer_ = true;
          if (status) status = take(item, rows);
          if (cells_.size() != before) {
            all.push_back({sorted_by_, cells_.substr(before), all.size()});
            merged_bytes_ += cells_.size() - before;
            cells_.resize(before);
          }
          if (status) status = check_size();
          if (status && is_time_to_look(item)) {
            status = context_.check();
            co_await Executor::current()->yield_if_due();
          }
        }
      }
      counts_.tombstones += rows.tombstones();
      co_await read->close();
      CO_TRY_STATUS(status);
    }
    std::ranges::sort(all, [this](const Placed& a, const Placed& b) {
      if (a.position == b.position) return a.order < b.order;
      return plan_.reversed() ? a.position > b.position : a.position < b.position;
    });
    if (all.size() > limit) all.resize(limit);
    for (const Placed& row : all) cells_ += row.cells;
    merged_rows_ = static_cast<uint32_t>(all.size()) - run_.rows();  // wraps: row_count adds run_.rows() back
    co_return Status{};
  }

  const SelectRequest& request_;
  const cql::SelectPlan& plan_;
  ReadSource& source_;
  RequestContext context_;
  cql::SelectionRun run_;
  const std::unique_ptr<RowSieve> sieve_ = RowSieve::of(request_, run_);
  cql::RowInput input_;
  uint64_t limit_;
  uint64_t rows_left_in_page_ = UINT64_MAX, left_in_partition_ = UINT64_MAX;
  const bool groups_ = plan_.selection().groups();
  bool paged_ = false, page_full_ = false, paused_ = false;
  bool has_tested_tags_ = false, had_static_ = false, had_row_ = false, partition_done_ = false;
  bool reversed_ = plan_.reversed(), stops_early_ = false, folds_runs_ = false;
  uint32_t rows_until_try_ = 0;
  std::unique_ptr<RunFolder> folder_;  // made at the first run
  std::optional<PagingState> resumed_;
  PagingState state_;
  Bytes cells_;
  MemoryShare memory_, reading_;
  std::atomic<bool> has_large_answer_{false};
  size_t page_bytes_max_ = kPageBytesMax, answer_bytes_max_ = kUnpagedResultBytesMax;
  size_t merged_bytes_ = 0;
  std::vector<Near> nearest_;
  uint32_t merged_rows_ = 0;
  WorkPace pace_;
  SelectCounts counts_;
  Bytes& prefix_ = counts_.prefix;
  Bytes partition_key_, static_row_;
  Bytes sorted_by_, next_sorted_by_;  // of sorted partitions: where the last result row stands, and the one being made
  std::vector<BytesView> key_parts_, clustering_views_;
  std::vector<Bytes> clustering_;
};

std::optional<cql::ScanPlan> scan_of(const SelectRequest& request) {
  const cql::Selection& selection = request.plan.selection();
  if (request.series.coordinator == nullptr || !(request.plan.distinct() || selection.aggregates() ||
                                                 selection.groups() || request.bound.per_partition_limit == 1))
    return std::nullopt;
  auto plan = cql::plan_scan(request.bound, cql::SelectionRun(selection, request.evaluation).state());
  if (!plan) return plan;
  plan->scan.now = request.now;
  if (request.plan.group_plan() == nullptr && plan->floor) {
    const uint64_t page = request.page_size > 0 ? static_cast<uint64_t>(request.page_size) : UINT64_MAX;
    plan->scan.rows_hint = static_cast<uint32_t>(
        std::min<uint64_t>({plan->scan.rows_hint, page, request.bound.limit, request.bound.per_partition_limit}));
  }
  return plan;
}

// Meanwhile, some shards may have the old rows and others the new ones.
bool is_being_replaced(Shards& shards, const TableId& id) {
  ShardId home{0};
  while (!shards[home].executor.is_current()) ++home.raw;
  const TableRef current = shards[home].schema->table(id);
  return current && !TableWatch(shards, current).check();
}

Task<Status> await_replacement(const SeriesSource& series, const RequestContext& context) {
  while (is_being_replaced(series.coordinator->shards(), series.table->id)) {
    CO_TRY_STATUS(context.check());
    co_await Executor::current()->sleep_until(context.clock.now() + millis(10));
  }
  co_return Status{};
}

}  // namespace

Task<Result<RowsResult>> run_select(const SelectRequest& asked, ReadSource& source, const RequestContext& context,
                                    std::vector<std::string>& warnings, ReadSize& size) {
  SelectRequest request = asked;
  const auto report = [&](Result<RowsResult> result, auto& reader) -> Result<RowsResult> {
    const SelectCounts& counts = reader.counts();
    if (context.trace != nullptr) [[unlikely]]
      trace_counts(counts, *context.trace);
    size = {counts.rows, counts.tombstones};
    if (!result) return read_failure(std::move(result).error(), request.text, counts.prefix);
    if (size.tombstones > request.tombstones.warn)
      warnings.push_back(tombstone_warning(size.rows, size.tombstones, request.text, counts.prefix));
    if (request.plan.selection().aggregates() && reader.selection_state().has_wrapped_sum)
      warnings.emplace_back(
          "A sum is wrong, because it has wrapped around in its integer type: use sum(cast(COLUMN AS varint))");
    return result;
  };
  const bool has_group_plan = request.plan.group_plan() != nullptr;
  for (auto scan = scan_of(request); scan || has_group_plan; scan.reset()) {
    const auto reader =
        (has_group_plan ? make_grouped_select : make_scanned_select)(request, source, context, scan ? &*scan : nullptr);
    std::optional<TableWatch> watch;  // a page may take several scans
    if (scan || may_list_matches(request) || (context.only != nullptr && !request.plan.table()->is_virtual))
      watch.emplace(request.series.coordinator->shards(), request.series.table);
    auto result = co_await reader->run();
    if (watch && (!watch->check() || (!result && result.error().code == Errc::schema_conflict))) {
      request.lists_matches = false;
      CO_TRY_STATUS(co_await await_replacement(request.series, context));
      continue;
    }
    if (reader->needs_rows()) continue;
    warnings.insert(warnings.end(), reader->warnings().begin(), reader->warnings().end());
    co_return report(std::move(result), *reader);
  }
  for (;; request.lists_matches = false) {
    std::optional<TableWatch> watch;  // the listed partitions are read one by one
    if (may_list_matches(request) || (context.only != nullptr && !request.plan.table()->is_virtual))
      watch.emplace(request.series.coordinator->shards(), request.series.table);
    SelectRun run(request, source, context);
    auto result = co_await run.run();
    if (!watch || watch->check()) co_return report(std::move(result), run);
    CO_TRY_STATUS(co_await await_replacement(request.series, context));
  }
}

}  // namespace ringlet
