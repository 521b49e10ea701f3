// Empty windows are made one at a time, so a long gap takes no memory.
#include "core/cql/groups/group_filler.h"

#include <algorithm>

#include "core/cql/expr/number.h"
#include "core/series/fill.h"

namespace ringlet::cql {
namespace {

constexpr uint64_t kFilledWindowsMax = 1'000'000;

size_t waiting_bytes(const FinishedGroup& group) {
  size_t bytes = sizeof group + group.key.size();
  for (const auto* values : {&group.kept, &group.results, &group.held})
    for (const FunctionValue& value : *values) bytes += sizeof value + (value ? value->size() : 0);
  return bytes;
}

}  // namespace

Status GroupFiller::bind(const Evaluation& evaluation, series::Window times, series::Time holds_until,
                         BytesView wanted_from) {
  wanted_from_ = wanted_from;
  holds_until_ = holds_until;
  if (times.first != INT64_MIN) first_ = times.first;
  if (times.last != INT64_MAX) last_ = times.last;
  constants_.resize(selection_.calls().size());
  if (!plan_.fill_constant) return {};
  TRY(const TermValue constant, plan_.fill_constant->evaluate(evaluation));
  if (constant.is_unset()) return invalid("Invalid unset value for FILL");
  for (size_t i = 0; i < constants_.size() && !constant.is_null(); ++i) {
    const TypeKind from = plan_.fill_constant->type()->kind, to = selection_.calls()[i]->type()->kind;
    if (from == to) {
      constants_[i] = constant.bytes();
    } else if (is_number(from) && is_number(to) && !constant.bytes().empty()) {
      TRY(constants_[i], convert_number(from, constant.bytes(), to == TypeKind::counter ? TypeKind::bigint : to));
    }
  }
  return {};
}

void GroupFiller::push(FinishedGroup group) {
  bytes_ += waiting_bytes(group);
  waiting_.push_back(std::move(group));
}

bool GroupFiller::is_in_line(size_t index) const {
  return index < waiting_.size() && line_of_key(waiting_[index].key) == line_of_key(line_->key);
}

Status GroupFiller::begin_line() {
  line_ = waiting_.front();
  neighbours_.assign(constants_.size(), {});
  held_.assign(constants_.size(), {});
  TRY(first_window_, floor_.at(std::min(first_.value_or(INT64_MAX), window_of_key(line_->key))));
  time_ = first_window_.first;
  return check_length(std::max(time_, last_.value_or(time_)));
}

Status GroupFiller::check_length(series::Time last) const {
  const uint64_t first = series::word_of(first_window_.first), length = series::word_of(first_window_.last) - first + 1;
  if ((series::word_of(last) - first) / length < kFilledWindowsMax) return {};
  return invalid(
      "FILL exceeds the limit \"filled windows\" of 1,000,000 for a series: use longer windows or a shorter range of "
      "time");
}

bool GroupFiller::find_values_after() {
  for (size_t i = 0; i < neighbours_.size(); ++i) {
    if (!neighbours_[i].before) continue;
    size_t& after = neighbours_[i].after;
    while (is_in_line(after) && !waiting_[after].results[i]) ++after;
    if (after == waiting_.size() && !has_ended_) return false;
  }
  return true;
}

void GroupFiller::take_waiting(FinishedGroup& out) {
  out = std::move(waiting_.front());
  waiting_.pop_front();
  bytes_ -= waiting_bytes(out);
  held_.swap(out.held);
  for (Neighbours& neighbours : neighbours_) neighbours.after -= neighbours.after != 0 ? 1 : 0;
}

void GroupFiller::make_empty(FinishedGroup& out) const {
  out.key = line_of_key(line_->key);
  append_window(time_, out.key);
  out.kept = line_->kept;
  out.results.assign(constants_.size(), {});
  plan_.show_window(out);
}

Result<FunctionValue> GroupFiller::gap_value(size_t call) const {
  const auto& [before, before_time, after] = neighbours_[call];
  if (plan_.fill == Fill::Kind::previous && selection_.calls()[call]->kind() == AggregateKind::time_weighted)
    return time_ < holds_until_ ? held_[call] : FunctionValue{};
  if (plan_.fill == Fill::Kind::previous) return before;
  if (plan_.fill != Fill::Kind::linear) return constants_[call];
  const Type& type = *selection_.calls()[call]->type();
  if (!before || !is_in_line(after) || word_kind(type) == series::Kind::bytes) return FunctionValue{};
  const Bytes& next = *waiting_[after].results[call];
  if (before->empty() || next.empty()) return FunctionValue{};
  const series::Sample from{before_time, to_word(type, *before)},
      to{window_of_key(waiting_[after].key), to_word(type, next)};
  return from_word(type, *series::fill({series::FillKind::linear}, word_kind(type), time_, from, to));
}

Result<bool> GroupFiller::next(FinishedGroup& out) {
  if (waiting_.empty() && !has_ended_) return false;
  if (line_ && wanted_from_.size() >= kWindowBytes && line_of_key(wanted_from_) == line_of_key(line_->key))
    time_ = std::max(time_, window_of_key(wanted_from_));
  if (line_ && !is_in_line(0) && (!last_ || time_ > *last_)) line_.reset();
  if (!line_ && waiting_.empty()) return false;
  if (!line_) TRY_STATUS(begin_line());
  if (plan_.fill == Fill::Kind::linear && !find_values_after()) return false;
  if (is_in_line(0) && window_of_key(waiting_.front().key) <= time_) {
    take_waiting(out);
    time_ = window_of_key(out.key);
  } else {
    if (is_in_line(0)) TRY_STATUS(check_length(window_of_key(waiting_.front().key)));
    make_empty(out);
  }
  for (size_t i = 0; i < out.results.size(); ++i) {
    if (out.results[i]) {
      neighbours_[i] = {out.results[i], time_, 0};
    } else {
      TRY(out.results[i], gap_value(i));
    }
  }
  TRY(const series::Window window, floor_.at(time_));
  if (window.last == INT64_MAX)
    line_.reset();
  else
    time_ = window.last + 1;
  return true;
}

}  // namespace ringlet::cql
