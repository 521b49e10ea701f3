// Readings outside the pass still move the last reading of their series, so steps across the edge of a pass or a page are counted.
#include "core/cql/groups/group_table.h"

#include "core/cql/expr/number.h"

namespace ringlet::cql {
namespace {

constexpr size_t kAggregateStateBytes = 96;  // with the allocator's share

void add_scanned_numbers(const ScanPlan::Input& input, std::span<const series::Word> values, AggregateState& state) {
  if (input.widens == nullptr) return state.add_numbers(values);
  for (const series::Word value : values) {
    const series::Word real = input.widened(value);
    state.add_numbers({&real, 1});
  }
}

}  // namespace

Status GroupTable::bind(series::Window times) {
  if (plan_.has_steps) bind_tracks(times);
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
  carried_.clear();
}

bool GroupTable::is_complete_before(BytesView prefix) {
  constexpr size_t kFinishedGroupsMax = 8192;  // more would only hold memory
  if (!plan_.is_per_partition) return false;
  if (!ceiling_ && size() >= kFinishedGroupsMax) ceiling_ = prefix;
  return ceiling_.has_value();
}

Status GroupTable::begin_partition(BytesView prefix, const RowInput& tags) {
  if (plan_.has_steps) name_partition(tags);
  key_ = plan_.is_per_partition ? prefix : BytesView{};
  if (plan_.has_only_tags) TRY_STATUS(plan_.append_line(tags, state_, key_));
  partition_key_bytes_ = key_.size();
  wants_more_ = is_in_pass(key_);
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
    // The verdict on a meter's step can depend on the readings after it.
    wants_more_ = !keys_ascend || plan_.spans_partitions || (has_meters_ && is_in_pass(rules_[0].line_of(key_)));
    return {};
  }
  group_ = &make_group(key_);
  if (group_->second.content == Content::rows) return {};
  TRY(Bytes kept, kept_of(row));
  set_kept(group_->second, Content::rows, std::move(kept));
  return {};
}

GroupTable::Groups::value_type& GroupTable::make_group(const Bytes& key) {
  const auto [entry, is_new] = groups_.try_emplace(key);
  if (!is_new) return *entry;
  for (size_t i = 0; i < calls_.size(); ++i) {
    entry->second.states.push_back(calls_[i]->start());
    if (calls_[i]->percent) entry->second.states[i]->set_percent(percents_[i]);
  }
  bytes_ += bytes_of(*entry);
  return *entry;
}

Result<Bytes> GroupTable::kept_of(const RowInput& row) const {
  Bytes kept;
  ByteWriter out(kept);
  for (const ColumnUse& use : plan_.kept) {
    TRY(const TermValue value, use.node->value(row, state_));
    out.u8(value.is_null() ? 1 : 0);
    out.sized_bytes(value.bytes());
    if (kept.size() > state_.row_bytes_max) return row_too_large(state_.row_bytes_max);
  }
  return kept;
}

void GroupTable::set_kept(Group& group, Content content, Bytes kept) {
  bytes_ += kept.size() - group.kept.size();
  group.content = content;
  group.kept = std::move(kept);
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
  const size_t bytes_before = bytes_;
  for (size_t i = 0; group_ != nullptr && i < calls_.size(); ++i) {
    if (takes_steps(calls_[i]->kind())) continue;
    const NodeRef& argument = calls_[i]->argument();
    TRY(const TermValue value, argument ? argument->value(row, state_) : TermValue::borrow({}));
    if (value.is_null()) continue;
    AggregateState& state = *group_->second.states[i];
    TRY_STATUS(state_.evaluation.context.work(value.bytes().size()));
    bytes_ -= state.bytes();
    state.has_value = true;
    TRY_STATUS(state.add_at(position, value.bytes()));
    bytes_ += state.bytes();
    if (bytes_ > bytes_before + state_.row_bytes_max) return row_too_large(state_.row_bytes_max);
  }
  return add_to_tracks(row, nullptr);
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

Status GroupTable::add_points(const Points& points, const RowInput& tags) {
  TRY_STATUS(add_to_tracks(tags, &points));
  if (group_ == nullptr || rules_.size() == calls_.size()) return {};
  const auto& [scan, piece, begin, end] = points;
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
    for (size_t i = 0; i < calls_.size(); ++i) {
      if (calls_[i]->kind() != AggregateKind::rank || scan.inputs[i].field != field) continue;
      AggregateState& state = *group_->second.states[i];
      bytes_ -= state.bytes();
      add_scanned_numbers(scan.inputs[i], values_, state);
      bytes_ += state.bytes();
    }
  }
  return add_summaries(scan, piece, summaries_.data(), end - begin, tags);
}

Status GroupTable::add_piece(const ScanPlan& scan, const series::Piece& piece, RowInput& tags) {
  for (size_t i = 0; i < piece.windows.size() && wants_more_; ++i) {
    TRY_STATUS(find_window_group(piece.windows[i].first, tags));
    TRY_STATUS(add_summaries(scan, piece, piece.summaries.data() + i * scan.kinds.size(), piece.windows[i].rows, tags));
  }
  for (size_t begin = 0, end = 0; begin < piece.times.size() && wants_more_; begin = end) {
    TRY_STATUS(find_window_group(piece.times[begin], tags));
    while (end < piece.times.size() && window_.contains(piece.times[end])) ++end;
    TRY_STATUS(add_points({scan, piece, begin, end}, tags));
  }
  return {};
}

size_t GroupTable::bytes_of(const Groups::value_type& entry) {
  size_t bytes = kEntryBytes + entry.first.size() + entry.second.kept.size();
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

Result<bool> GroupTable::take_first(FinishedGroup& out) {
  const auto& [key, group] = *groups_.begin();
  out = {key, {}, std::vector<FunctionValue>(calls_.size())};
  if (plan_.window && plan_.has_time_weights) TRY_STATUS(carry_holds(group, out));
  const bool is_shown = group.content == Content::rows ||
                        (group.content == Content::held && (!plan_.window || plan_.fill == Fill::Kind::previous));
  if (is_shown) TRY_STATUS(read_group(group, out));
  erase(groups_.begin());
  return is_shown;
}

Status GroupTable::read_group(const Group& group, FinishedGroup& out) const {
  out.kept.reserve(plan_.kept.size());
  for (ByteReader in(group.kept); !in.done();) {
    const bool is_null = in.u8() != 0;
    const BytesView value = in.sized_bytes();
    out.kept.push_back(is_null ? FunctionValue{} : Bytes(value));
  }
  const bool is_empty_window = plan_.window && group.content != Content::rows;
  if (is_empty_window) plan_.show_window(out);
  // Cassandra's sum of no values is 0, which these clauses would take for a reading.
  const bool shows_gaps = plan_.fill != Fill::Kind::none || !plan_.having.empty() || !plan_.order.empty();
  for (size_t i = 0; i < calls_.size(); ++i) {
    const AggregateState& state = *group.states[i];
    if (is_empty_window && calls_[i]->kind() != AggregateKind::time_weighted) continue;
    if (state.is_mean_of_nothing() || (shows_gaps && calls_[i]->kind() == AggregateKind::sum && !state.has_value))
      continue;
    state_.has_wrapped_sum |= state.has_wrapped();
    TRY(out.results[i], state.result());
  }
  return {};
}

}  // namespace ringlet::cql
