// Rows are pushed from the scans through subqueries to the sink. They are collected only where several sources have to be ordered by time.
#include "core/features/influxql/select.h"

#include "core/features/influxql/row_sorter.h"
#include "core/features/influxql/table_source.h"
#include "core/influxql/limits.h"
#include "core/influxql/operators/evaluate.h"
#include "core/influxql/time_range.h"

namespace ringlet::influxql {
namespace {

class Selection final : RowConsumer {
 public:
  Selection(Execution& execution, const Plan& plan, bool may_cut, size_t depth, bool is_outermost = false)
      : execution_(execution),
        plan_(plan),
        depth_(depth),
        is_outermost_(is_outermost),
        sources_memory_(execution),
        memory_(execution),
        part_{.is_descending = plan.is_descending} {
    // SLIMIT counts in ascending order.
    if (may_cut && (!plan.is_descending || plan.series.is_all())) part_.cut = ListPart::Cut::by_group;
  }

  Task<Status> open(Window outer_times);  // finds the next groups. REQUIRES: it is closed
  bool has_more_groups() const { return !part_.last.empty(); }
  void rewind() {
    part_.last.clear();
    counted_ = 0;
  }
  size_t groups() const { return groups_.size(); }
  GroupKey key(size_t group) const { return key_of(groups_[group].front()); }
  Task<Status> run(size_t group, Window outer_times, RowConsumer& output);
  Task<void> close() {
    for (const auto& source : sources_) co_await source->close();
  }
  series::Windows& windows() { return *windows_; }

 private:
  struct Member {  // the series of one source in one group
    size_t source, begin, end;
  };

  GroupKey key_of(const Member& member) const {
    return GroupKey(sources_[member.source]->series[member.begin].key).first(plan_.tags.size() + 1);
  }
  Window times_within(Window outer) const;
  void form_groups();
  Status check_windows(Window times) const;
  bool wants_one_end() const;
  Task<Status> read(std::span<const Member> members, Window times);
  Task<Status> read_members(std::span<const Member> members, SourceRead read, RowConsumer& consumer);
  Task<Result<bool>> take(Values rows) override;

  Execution& execution_;
  const Plan& plan_;
  const size_t depth_;  // the number of statements around it that hold windows
  const bool is_outermost_;
  Charge sources_memory_, memory_;
  ListPart part_;
  std::string counted_name_;  // the last measurement,
  uint64_t counted_ = 0;      // and its groups so far
  std::optional<series::Windows> windows_;
  std::vector<std::unique_ptr<Source>> sources_;
  std::vector<Member> members_;
  std::vector<std::span<const Member>> groups_;
  Source* last_read_ = nullptr;

  std::optional<Evaluation> evaluation_;
  RowConsumer* output_ = nullptr;  // null: the group needs no more rows
  Rows batch_;
};

// If all its groups belong to one outer group, they need not fit into memory together.
class SubquerySource final : public Source, RowConsumer {
 public:
  SubquerySource(Execution& execution, const Plan& outer, const Plan& inner, size_t depth)
      : outer_(outer),
        inner_(inner),
        selection_(execution, inner, outer.tags.empty() && inner.measurements.size() == 1 && inner.subqueries.empty(),
                   depth),
        series_memory_(execution),
        row_(outer.input_width()),
        is_known_(row_.size()),
        columns_(row_.size()) {
    for (size_t slot = 1; slot < row_.size(); ++slot) {
      const Input& input = outer.inputs[slot - 1];
      const auto column = std::ranges::find_if(
          inner.columns, [&](const Key& key) { return key.name == input.name && key.is_tag == input.is_tag; });
      is_known_[slot] = column == inner.columns.end();
      columns_[slot] = static_cast<size_t>(column - inner.columns.begin()) + 1;
    }
  }

  Task<Status> open(Window times, ListPart&) override {
    CO_TRY_STATUS(co_await selection_.open(times));
    listed_times_ = times;
    if (selection_.has_more_groups()) {
      series.push_back({.key = {inner_.measurements[0]->name}, .is_folded = true});
      co_return Status{};
    }
    for (size_t group = 0; group < selection_.groups(); ++group) {
      co_await Executor::current()->yield_if_due();
      if (enter(group); condition_.is_false()) continue;
      const GroupKey key = selection_.key(group).first(outer_.tags.size() + 1);
      series.push_back({.key = {key.begin(), key.end()}, .group = group});
      CO_TRY_STATUS(series_memory_.add(series_bytes(series.back())));
    }
    co_return Status{};
  }
  bool can_merge() const override { return false; }
  Task<Status> read(SourceRead read, RowConsumer& consumer) override {
    consumer_ = &consumer;
    read.times = resume(read.times, read.whole);
    if (series[read.begin].is_folded) co_return co_await read_in_parts(read.times);
    for (size_t index = read.begin; index < read.end; ++index) {
      enter(series[index].group);
      CO_TRY_STATUS(co_await selection_.run(series[index].group, read.times, *this));
    }
    co_return Status{};
  }
  Task<void> close() override { return selection_.close(); }

 private:
  // Returns the range on which the subquery must run to continue with `part`. The consumer ends the part.
  Window resume(Window part, Window whole) {
    unread_ = {};
    if (inner_.is_descending ? part.last == whole.last : part.first == whole.first) return whole;
    const auto from = [this](Window start) {
      return inner_.is_descending ? Window{INT64_MIN, start.last} : Window{start.first, INT64_MAX};
    };
    unread_ = from(part);
    if (!can_start_at_any_window(inner_)) return whole;
    return overlap(whole, from(selection_.windows().at(inner_.is_descending ? part.last : part.first)));
  }

  Task<Status> read_in_parts(Window times) {
    selection_.rewind();
    do {
      CO_TRY_STATUS(co_await selection_.open(listed_times_));
      for (size_t group = 0; group < selection_.groups(); ++group)
        if (enter(group); !condition_.is_false()) CO_TRY_STATUS(co_await selection_.run(group, times, *this));
      co_await selection_.close();
    } while (selection_.has_more_groups());
    co_return Status{};
  }

  void enter(size_t group) {
    for (size_t slot = 1; slot < row_.size(); ++slot) {
      const Input& input = outer_.inputs[slot - 1];
      if (!input.is_tag) continue;
      if (input.name == kNameTag) row_[slot] = Value::of_text(selection_.key(group)[0]);
      for (size_t i = 0; i < inner_.tags.size(); ++i)
        if (inner_.tags[i] == input.name) row_[slot] = Value::of_text(selection_.key(group)[i + 1]);
    }
    condition_ = residual(outer_.condition, row_.data(), is_known_);
  }

  void map_row(Values inner) {
    if (!unread_.contains(inner[0].integer())) return;
    row_[0] = inner[0];
    for (size_t slot = 1; slot < row_.size(); ++slot) {
      if (is_known_[slot] == 0) row_[slot] = cast(inner[columns_[slot]], outer_.inputs[slot - 1].type);
    }
    if (evaluate(condition_, row_.data()).is_true()) mapped_.insert(mapped_.end(), row_.begin(), row_.end());
  }

  Task<Result<bool>> take(Values rows) override {
    bool wants_more = true;
    while (wants_more && !rows.empty()) {
      mapped_.clear();
      for (; !rows.empty() && mapped_.size() * sizeof(Value) < kBatchBytes;
           rows = rows.subspan(inner_.columns.size() + 1))
        map_row(rows);
      CO_TRY(wants_more, co_await consumer_->take(mapped_));
    }
    co_return wants_more;
  }

  const Plan &outer_, &inner_;
  Selection selection_;
  Charge series_memory_;
  std::vector<Value> row_, mapped_;
  std::vector<uint8_t> is_known_;  // for each slot: the group decides its value
  std::vector<size_t> columns_;    // for each other slot: its place in the subquery's rows
  Window listed_times_, unread_;
  Expr condition_;
  RowConsumer* consumer_ = nullptr;
};

Window Selection::times_within(Window outer) const {
  Window times = overlap(plan_.times, outer);
  if (times.last == INT64_MAX && !plan_.windows.is_whole()) times.last = execution_.now;
  return times;
}

// SLIMIT and SOFFSET count the groups of each measurement in ascending order.
void Selection::form_groups() {
  const auto is_same = [this](const Member& a, const Member& b) { return std::ranges::equal(key_of(a), key_of(b)); };
  for (size_t source = 0; source < sources_.size(); ++source)
    for (size_t index = 0; index < sources_[source]->series.size(); ++index) {
      const Member member{source, index, index};
      if (!part_.contains(key_of(member))) continue;
      if (members_.empty() || members_.back().source != source || !is_same(members_.back(), member))
        members_.push_back(member);
      ++members_.back().end;
    }
  std::ranges::sort(members_, [&](const Member& a, const Member& b) {
    return is_same(a, b) ? a.source < b.source : std::ranges::lexicographical_compare(key_of(a), key_of(b));
  });
  for (size_t begin = 0, end = 0; begin < members_.size(); begin = end) {
    while (end < members_.size() && is_same(members_[begin], members_[end])) ++end;
    if (const std::string& name = key_of(members_[begin])[0]; std::exchange(counted_name_, name) != name) counted_ = 0;
    if (plan_.series.contains(counted_++)) groups_.emplace_back(&members_[begin], end - begin);
  }
  if (has_more_groups() && part_.last[0] == counted_name_ && counted_ >= plan_.series.end())
    part_.last.resize(1);  // skips the rest of the measurement
  if (plan_.is_descending) std::ranges::reverse(groups_);
}

Status Selection::check_windows(Window times) const {
  const auto filling = std::ranges::count_if(
      plan_.calls, [this](const Call& call) { return fill_of(plan_, call) != series::FillKind::none; });
  if (filling == 0 || times.first == INT64_MIN) return {};
  const double each = std::min(windows_in(plan_.windows, times), static_cast<double>(plan_.rows.end()));
  return each * static_cast<double>(filling) * static_cast<double>(groups()) > kFilledWindows.most
             ? exceeded(kFilledWindows)
             : Status{};
}

Task<Status> Selection::open(Window outer_times) {
  constexpr size_t kSourceBytes = 1024, kSlotBytes = 64;
  part_.after = std::exchange(part_.last, {});
  groups_.clear();
  members_.clear();
  sources_.clear();
  last_read_ = nullptr;
  CO_TRY_STATUS(sources_memory_.set(0));
  CO_TRY(windows_, series::Windows::make(plan_.windows));
  Window times = times_within(outer_times);
  if (times.first > times.last || plan_.results.empty()) co_return Status{};
  const size_t tables = plan_.measurements.size(), slots = plan_.input_width() + plan_.calls.size() + plan_.tags.size();
  const size_t inner_depth = depth_ + (plan_.calls.empty() || plan_.windows.is_whole() ? 0 : 1);
  for (size_t i = 0; i < tables + plan_.subqueries.size(); ++i) {
    CO_TRY_STATUS(sources_memory_.add(kSourceBytes + slots * kSlotBytes));
    co_await Executor::current()->yield_if_due();
    sources_.push_back(
        i < tables ? table_source(execution_, plan_, *plan_.measurements[i], plan_.tags, false)
                   : std::make_unique<SubquerySource>(execution_, plan_, plan_.subqueries[i - tables], inner_depth));
  }
  const size_t bytes_max = (execution_.bytes + execution_.bytes_max()) / 2;
  for (size_t i = 0; i < sources_.size(); ++i) {
    Source& source = *sources_[plan_.is_descending ? sources_.size() - 1 - i : i];
    CO_TRY_STATUS(co_await source.open(times_to_read(plan_, *windows_, times), part_));
    if (part_.cut == ListPart::Cut::never || execution_.bytes <= bytes_max || source.series.empty() ||
        i + 1 == sources_.size())
      continue;
    const GroupKey last = GroupKey(source.series.back().key).first(plan_.tags.size() + 1);
    if (part_.contains(last)) part_.last.assign(last.begin(), last.end());  // many short lists fill a part too
  }
  form_groups();
  co_return check_windows(times);
}

// Whether each series is read from one end, up to its first value.
bool Selection::wants_one_end() const {
  return plan_.is_selector && plan_.windows.is_whole() && plan_.subqueries.empty() &&
         (plan_.calls[0].aggregate == Aggregate::first || plan_.calls[0].aggregate == Aggregate::last);
}

Task<Result<bool>> Selection::take(Values rows) {
  bool wants_more = output_ != nullptr && evaluation_->add(rows);
  if (wants_one_end())
    for (size_t at = plan_.calls[0].slot; at < rows.size(); at += plan_.input_width()) wants_more &= rows[at].is_null();
  while (output_ != nullptr) {
    batch_.clear();
    evaluation_->drain(batch_, kBatchBytes);
    if (execution_.filled_windows > kFilledWindows.most) co_return exceeded(kFilledWindows);
    CO_TRY_STATUS(memory_.set(evaluation_->bytes() + batch_.bytes()));
    if (Executor::current()->yield_due()) {
      co_await Executor::current()->give_way();
      CO_TRY_STATUS(execution_.context.check());
    }
    if (batch_.values.empty()) break;
    CO_TRY(const bool is_wanted, co_await output_->take(batch_.values));
    if (!is_wanted || evaluation_->is_complete()) output_ = nullptr;
  }
  co_return wants_more&& output_ != nullptr;
}

// Series are merged while each gets a useful buffer. Beyond that it is cheaper to read each once, and to sort the rows that match.
Task<Status> Selection::read(std::span<const Member> members, Window times) {
  constexpr size_t kSeriesPerRow = 64;  // beyond this, sorting the first rows takes less memory than merging
  constexpr size_t kMergedRowsMin = 64;
  const Member& first = members.front();
  const size_t count = first.end - first.begin;
  const bool must_sort =
      needs_order(plan_) && (members.size() > 1 || (count > 1 && !sources_[first.source]->can_merge()) ||
                             sources_[first.source]->series[first.begin].is_folded ||
                             (plan_.calls.empty() && plan_.rows.end() <= count / kSeriesPerRow));
  const size_t merge_bytes = 2 * count * kMergedRowsMin * plan_.input_width() * sizeof(Value);
  const bool is_crowded = needs_order(plan_) && plan_.calls.empty() && merge_bytes > execution_.buffer_bytes();
  SourceRead read{0, 0, times, plan_.is_descending, false, UINT32_MAX, &*evaluation_};
  read.whole = evaluation_->whole_read();
  if (plan_.calls.empty()) read.rows_hint = std::min(read.rows_hint, plan_.rows.end());
  if (wants_one_end()) {
    read.is_descending = plan_.calls[0].aggregate == Aggregate::last;
    read.rows_hint = 1;
  }
  if (must_sort || (is_crowded && count > 1)) {
    const size_t bytes_left = execution_.bytes_max() - std::min(execution_.bytes, execution_.bytes_max());
    // The other statements of a nest need their memory while this one sorts.
    const bool is_alone = is_outermost_ && plan_.subqueries.empty();
    const size_t bytes_max = is_alone ? bytes_left / 4 * 3 : std::min(bytes_left / 2, execution_.buffer_bytes());
    RowSorter sorter(execution_, plan_, bytes_max, !must_sort);
    Status sorted = co_await read_members(members, read, sorter);
    if (sorted) sorted = co_await sorter.finish();
    if (sorted) co_return co_await sorter.drain(*this);
    if (must_sort || !sorter.has_failed_to_spill()) co_return sorted;
    co_await close();  // a merge needs no disk
  }
  read.is_merged = needs_order(plan_);
  co_return co_await read_members(members, read, *this);
}

Task<Status> Selection::read_members(std::span<const Member> members, SourceRead read, RowConsumer& consumer) {
  for (const Member& member : members) {
    Source* const source = sources_[member.source].get();
    if (Source* const before = std::exchange(last_read_, source); before != nullptr && before != source)
      co_await before->close();
    read.begin = member.begin;
    read.end = member.end;
    CO_TRY_STATUS(co_await source->read(read, consumer));
  }
  co_return Status{};
}

Task<Status> Selection::run(size_t group, Window outer_times, RowConsumer& output) {
  const Window times = times_within(outer_times);
  if (times.first > times.last) co_return Status{};
  // Nested statements hold their windows at the same time, so the inner ones get less memory.
  evaluation_.emplace(plan_, *windows_, times, execution_.buffer_bytes() / (depth_ * depth_ + 1),
                      execution_.filled_windows, execution_.bytes_max());
  output_ = &output;
  for (;;) {
    const std::optional<Window> next = evaluation_->next_read();
    CO_TRY(const bool wants_more, co_await take({}));
    if (!next || !wants_more) break;
    CO_TRY_STATUS(co_await read(groups_[group], *next));
  }
  evaluation_.reset();
  batch_.clear();
  co_return memory_.set(0);
}

class SeriesWriter final : public RowConsumer {
 public:
  SeriesWriter(const Plan& plan, ResultSink& sink) : plan_(plan), sink_(sink) {
    head_.columns.push_back(plan.time_name);
    for (const Key& column : plan.columns) head_.columns.push_back(column.name);
    for (const std::string& tag : plan.tags) head_.tags.emplace_back(tag, "");
  }
  void begin(GroupKey key, series::Windows& windows) {
    head_.name = key[0];
    for (size_t i = 0; i < head_.tags.size(); ++i) head_.tags[i].second = key[i + 1];
    head_.zone = plan_.windows.zone.empty() ? nullptr : &windows;
    is_new_ = true;
  }
  Task<Result<bool>> take(Values rows) override {
    CO_TRY_STATUS(co_await sink_.write(head_, std::exchange(is_new_, false), rows));
    co_return true;
  }

 private:
  const Plan& plan_;
  ResultSink& sink_;
  SeriesHead head_;
  bool is_new_ = false;
};

}  // namespace

Task<Status> run_select(Execution& execution, const Plan& plan, ResultSink& sink) {
  Selection selection(execution, plan, true, 0, true);
  SeriesWriter writer(plan, sink);
  Status status;
  do {
    status = co_await selection.open({});
    for (size_t group = 0; status && group < selection.groups(); ++group) {
      writer.begin(selection.key(group), selection.windows());
      status = co_await selection.run(group, {}, writer);
    }
    co_await selection.close();
  } while (status && selection.has_more_groups());
  co_return status;
}

}  // namespace ringlet::influxql
