// Readings outside the pass still move the last reading of their series, so steps across the edge of a pass or a page are counted.
#include "core/cql/groups/group_table.h"

#include "core/cql/expr/number.h"

namespace ringlet::cql {
namespace {

constexpr size_t kGroupEntryBytes = 160, kAggregateStateBytes = 96;  // with the allocator's share
constexpr size_t kDateBytes = 4;

}  // namespace

Status GroupTable::bind() {
  percents_.resize(calls_.size());
  for (size_t i = 0; i < calls_.size(); ++i) {
    if (!calls_[i]->percent) continue;
    TRY(const TermValue value, calls_[i]->percent->value(state_.first.row, state_));
    percents_[i] = value.bytes().empty() ? -1 : to_double(calls_[i]->percent->type()->kind, value.bytes());
    const bool is_percent = percents_[i] >= 0 && percents_[i] <= 100;
    if (!is_percent) return invalid("percentile() takes a percentage from 0 to 100, as in percentile(value, 95)");
  }
  if (!plan_.window) return {};
  const auto floor = bind_floor(*plan_.window, state_);
  if (!floor) return invalid("an argument of floor() in GROUP BY is null, unset or invalid: give it a value");
  floor_ = *floor;
  TRY(window_, floor_.at(floor_.start));
  return {};
}

void GroupTable::begin_pass(Bytes first_key, size_t groups_max) {
  MUST(groups_.empty() && groups_max > 1);
  first_key_ = std::move(first_key);
  groups_max_ = groups_max;
  ceiling_.reset();
}

bool GroupTable::is_complete_before(BytesView prefix) {
  constexpr size_t kFinishedGroupsMax = 8192;  // more would only hold memory
  if (!plan_.is_per_partition) return false;
  if (!ceiling_ && size() >= kFinishedGroupsMax) ceiling_ = prefix;
  return ceiling_.has_value();
}

Status GroupTable::begin_partition(BytesView prefix, const RowInput& tags) {
  if (plan_.day == nullptr) {
    series_.clear();
    series_bytes_ = 0;
  }
  key_ = plan_.is_per_partition ? prefix : BytesView{};
  if (plan_.has_only_tags) TRY_STATUS(plan_.append_line(tags, state_, key_));
  partition_key_bytes_ = key_.size();
  wants_more_ = (key_ >= first_key_ || first_key_.starts_with(key_)) && (!ceiling_ || key_ < *ceiling_);
  wants_more_ |= plan_.day != nullptr;
  return {};
}

Status GroupTable::move_to_time(series::Time time) {
  if (!window_.contains(time)) {
    TRY(window_, floor_.at(time));
  }
  append_window(window_.first, key_);
  return {};
}

Status GroupTable::find_group(const RowInput& row) {
  if (group_ != nullptr && group_->first == key_) return {};
  group_ = nullptr;
  if (size() > groups_max_) drop_last();
  if (key_ < first_key_) return {};
  if (ceiling_ && key_ >= *ceiling_) {
    const bool keys_ascend =
        plan_.has_only_tags && (!plan_.window || plan_.window_column == select_.table()->clustering.data());
    wants_more_ = !keys_ascend || plan_.has_time_weights || plan_.day != nullptr;
    return {};
  }
  const auto [entry, is_new] = groups_.try_emplace(key_);
  group_ = &*entry;
  if (!is_new) return {};
  ByteWriter kept(entry->second.kept);
  for (const ColumnUse& use : plan_.kept) {
    TRY(const TermValue value, use.node->value(row, state_));
    kept.u8(value.is_null() ? 1 : 0);
    kept.sized_bytes(value.bytes());
    if (entry->second.kept.size() > state_.row_bytes_max) return row_too_large(state_.row_bytes_max);
  }
  for (size_t i = 0; i < calls_.size(); ++i) {
    entry->second.states.push_back(calls_[i]->start());
    if (calls_[i]->percent) entry->second.states[i]->set_percent(percents_[i]);
  }
  bytes_ += bytes_of(*entry);
  return {};
}

// A series is the rows that agree in the primary key apart from the time and the day.
void GroupTable::find_series(const RowInput& row) {
  Bytes name;
  for (size_t i = 0; i < row.clustering().size(); ++i) {
    const Column& column = select_.table()->clustering[i];
    if (&column != plan_.time && !is_nanos(column)) ByteWriter(name).sized_bytes(row.clustering()[i]);
  }
  if (plan_.day != nullptr) {
    for (size_t i = 0; i < row.partition_key().size(); ++i)
      if (i != plan_.day->position) ByteWriter(name).sized_bytes(row.partition_key()[i]);
    const BytesView day = row.partition_key()[plan_.day->position];
    name += day.size() == kDateBytes ? Bytes(day) : Bytes(kDateBytes, '\0');
  }
  const auto [entry, is_new] = series_.try_emplace(std::move(name), calls_.size());
  if (is_new)
    series_bytes_ += kGroupEntryBytes + entry->first.size() + calls_.size() * (sizeof(Ends) + 2 * key_.size());
  ends_ = &entry->second;
}

// Partitions come in token order, so the steps from one day of a series to its next are added last.
void GroupTable::end_pass() {
  std::vector<const Reading*> before(calls_.size());
  BytesView previous_name;
  for (const auto& [key, all_ends] : series_) {
    if (plan_.day == nullptr) break;
    const BytesView name = BytesView(key).substr(0, key.size() - kDateBytes);
    if (std::exchange(previous_name, name) != name) std::ranges::fill(before, nullptr);
    for (size_t call = 0; call < calls_.size(); ++call) {
      const Ends& ends = all_ends[call];
      const Reading* const last = ends.exist ? std::exchange(before[call], &ends.last) : nullptr;
      if (last == nullptr || last->sample.time >= ends.first.sample.time) continue;
      key_ = ends.first.key;
      const auto group = groups_.find(key_);
      group_ = group != groups_.end() ? &*group : nullptr;
      add_first_step(call, *last, ends.first.sample, ends.first.window_edge);
    }
  }
  series_.clear();
  series_bytes_ = 0;
}

Status GroupTable::add_row(const RowInput& row, BytesView position) {
  key_.resize(partition_key_bytes_);
  if (!plan_.has_only_tags) TRY_STATUS(plan_.append_line(row, state_, key_));
  if (plan_.window) {
    TRY(const TermValue time, plan_.window->arguments()[0]->value(row, state_));
    if (time.bytes().empty()) return {};  // a row without a time is in no window
    TRY_STATUS(move_to_time(milliseconds_of(plan_.window_column->type->kind, time.bytes())));
  }
  TRY_STATUS(find_group(row));
  if (plan_.has_steps) find_series(row);
  const size_t bytes_before = bytes_;
  for (size_t i = 0; i < calls_.size(); ++i) {
    const NodeRef& argument = calls_[i]->argument();
    TRY(const TermValue value, argument ? argument->value(row, state_) : TermValue::borrow({}));
    if (value.is_null()) continue;
    if (takes_steps(calls_[i]->kind())) {
      const size_t at = plan_.time->position;
      if (value.bytes().empty() || at >= row.clustering().size() || row.clustering()[at].empty()) continue;
      const series::Time time = milliseconds_of(plan_.time->type->kind, row.clustering()[at]);
      const series::Word word = to_word(*argument->type(), value.bytes());
      add_readings(i, {&time, 1}, {&word, 1});
    } else if (group_ != nullptr) {
      AggregateState& state = *group_->second.states[i];
      TRY_STATUS(state_.evaluation.context.work(value.bytes().size()));
      bytes_ -= state.bytes();
      state.has_value = true;
      TRY_STATUS(state.add_at(position, value.bytes()));
      bytes_ += state.bytes();
      if (bytes_ > bytes_before + state_.row_bytes_max) return row_too_large(state_.row_bytes_max);
    }
  }
  return {};
}

// An increase belongs to the group of the later reading. A value that holds belongs to its own group until its window ends, and to the
// next reading's window from where that begins.
void GroupTable::add_first_step(size_t call, const Reading& last, series::Sample next, series::Time window_first) {
  series::Sample from = last.sample;
  if (calls_[call]->kind() == AggregateKind::time_weighted && last.key != key_) {
    if (const auto own = groups_.find(last.key); own != groups_.end())
      own->second.states[call]->add_step(from, {next.time > last.window_edge ? last.window_edge + 1 : next.time});
    if (!plan_.window || line_of_key(last.key) != line_of_key(key_)) return;
    from.time = window_first;
  }
  if (group_ != nullptr) group_->second.states[call]->add_step(from, next);
}

void GroupTable::add_readings(size_t call, std::span<const series::Time> times, std::span<const series::Word> values) {
  if (values.empty()) return;
  const bool has_steps = takes_steps(calls_[call]->kind());
  if (has_steps) {
    Ends& ends = (*ends_)[call];
    if (std::exchange(ends.exist, true))
      add_first_step(call, ends.last, {times[0], values[0]}, window_.first);
    else
      ends.first = {{times[0], values[0]}, window_.first, key_};
    ends.last.sample = {times.back(), values.back()};
    ends.last.window_edge = window_.last;
    ends.last.key = key_;
  }
  if (group_ == nullptr) return;
  AggregateState& state = *group_->second.states[call];
  for (size_t i = 1; has_steps && i < values.size(); ++i)
    state.add_step({times[i - 1], values[i - 1]}, {times[i], values[i]});
  bytes_ -= state.bytes();
  state.has_value = true;
  state.add_numbers(values);
  bytes_ += state.bytes();
}

Status GroupTable::find_window_group(series::Time time, RowInput& tags) {
  key_.resize(partition_key_bytes_);
  if (!plan_.window) return find_group(tags);
  TRY_STATUS(move_to_time(time));
  char value[8];
  store_big(value, time);
  const BytesView clustering(value, sizeof value);
  TRY_STATUS(tags.row({&clustering, 1}, {}, tags.now()));
  Status found = find_group(tags);
  tags.no_row();
  return found;
}

Status GroupTable::add_summaries(const ScanPlan& scan, const series::Piece& piece, const series::Summary* summaries,
                                 uint64_t rows, const RowInput& tags) {
  for (size_t i = 0; group_ != nullptr && i < calls_.size(); ++i) {
    if (takes_points(calls_[i]->kind())) continue;
    AggregateState& state = *group_->second.states[i];
    bytes_ -= state.bytes();
    TRY_STATUS(scan.add(i, piece, summaries, rows, tags, state_, state));
    bytes_ += state.bytes();
  }
  return {};
}

Status GroupTable::add_points(const ScanPlan& scan, const series::Piece& piece, size_t begin, size_t end,
                              const RowInput& tags) {
  summaries_.assign(piece.columns.size(), {});
  for (size_t field = 0; field < piece.columns.size(); ++field) {
    times_.clear();
    values_.clear();
    for (size_t row = begin; row < end; ++row) {
      if (!piece.columns[field].has(row)) continue;
      times_.push_back(piece.times[row]);
      values_.push_back(piece.columns[field].values[row]);
    }
    summaries_[field].add(scan.kinds[field], scan.scan.fields[field].needs, times_, values_);
    for (size_t i = 0; i < calls_.size(); ++i)
      if (takes_points(calls_[i]->kind()) && scan.inputs[i].field == field) add_readings(i, times_, values_);
  }
  return add_summaries(scan, piece, summaries_.data(), end - begin, tags);
}

Status GroupTable::add_piece(const ScanPlan& scan, const series::Piece& piece, RowInput& tags) {
  for (size_t i = 0; i < piece.windows.size() && wants_more_; ++i) {
    TRY_STATUS(find_window_group(piece.windows[i].first, tags));
    TRY_STATUS(add_summaries(scan, piece, piece.summaries.data() + i * scan.kinds.size(), piece.windows[i].rows, tags));
  }
  if (plan_.has_steps) find_series(tags);
  for (size_t begin = 0, end = 0; begin < piece.times.size() && wants_more_; begin = end) {
    TRY_STATUS(find_window_group(piece.times[begin], tags));
    while (end < piece.times.size() && window_.contains(piece.times[end])) ++end;
    TRY_STATUS(add_points(scan, piece, begin, end, tags));
  }
  return {};
}

size_t GroupTable::bytes_of(const Groups::value_type& entry) {
  size_t bytes = kGroupEntryBytes + entry.first.size() + entry.second.kept.size();
  for (const auto& state : entry.second.states) bytes += kAggregateStateBytes + state->bytes();
  return bytes;
}

void GroupTable::erase(Groups::iterator entry) {
  bytes_ -= bytes_of(*entry);
  group_ = nullptr;
  groups_.erase(entry);
}

void GroupTable::drop_last() {
  MUST(size() > 1);
  ceiling_ = groups_.rbegin()->first;
  erase(std::prev(groups_.end()));
}

Result<FinishedGroup> GroupTable::take_first() {
  const auto& [key, group] = *groups_.begin();
  FinishedGroup finished{key, {}, std::vector<FunctionValue>(calls_.size())};
  finished.kept.reserve(plan_.kept.size());
  for (ByteReader in(group.kept); !in.done();) {
    const bool is_null = in.u8() != 0;
    const BytesView value = in.sized_bytes();
    finished.kept.push_back(is_null ? FunctionValue{} : Bytes(value));
  }
  // Cassandra's sum or mean of no values is 0, which these clauses would take for a reading.
  const bool shows_gaps = plan_.fill != Fill::Kind::none || !plan_.having.empty() || !plan_.order.empty();
  for (size_t i = 0; i < calls_.size(); ++i) {
    if (shows_gaps && calls_[i]->kind() == AggregateKind::sum && !group.states[i]->has_value) continue;
    TRY(finished.results[i], group.states[i]->result());
  }
  erase(groups_.begin());
  return finished;
}

}  // namespace ringlet::cql
