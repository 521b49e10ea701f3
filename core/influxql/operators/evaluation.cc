// A row joins the results of all calls that have the same time. A call without one shows the fill.
#include "core/influxql/operators/evaluation.h"

#include <algorithm>
#include <cmath>

#include "core/influxql/operators/evaluate.h"
#include "core/influxql/time_range.h"

namespace ringlet::influxql {
namespace {

Window with_lead(const Plan& plan, series::Windows& windows, Window times, int64_t lead) {
  Time& edge = plan.is_descending ? times.last : times.first;
  if (plan.windows.months == 0) {
    int64_t length = 0;
    if (__builtin_mul_overflow(lead, plan.windows.length, &length)) length = INT64_MAX;
    edge = moved(edge, plan.is_descending ? length : -length);
    return times;
  }
  for (; lead > 0 && edge != INT64_MIN && edge != INT64_MAX; --lead)
    edge = plan.is_descending ? windows.at(moved(windows.at(edge).last, 1)).last
                              : windows.at(moved(windows.at(edge).first, -1)).first;
  return times;
}

size_t bytes_of(const std::vector<Reducer>& reducers) {
  size_t bytes = 0;
  for (const Reducer& reducer : reducers) bytes += reducer.bytes();
  return bytes;
}

}  // namespace

Window times_to_read(const Plan& plan, series::Windows& windows, Window times) {
  int64_t lead = 0;
  for (const Call& call : plan.calls) lead = std::max(lead, call.lead);
  times = with_lead(plan, windows, times, lead);
  return {moved(times.first, -plan.fill.look_back), times.last};
}

bool needs_order(const Plan& plan) { return plan.calls.empty() || std::ranges::any_of(plan.calls, &Call::needs_order); }

Evaluation::Evaluation(const Plan& plan, series::Windows& windows, Window times, size_t window_bytes, uint64_t& filled,
                       size_t bytes_limit)
    : plan_(plan),
      windows_(windows),
      times_(times),
      window_bytes_max_(window_bytes),
      bytes_limit_(bytes_limit),
      is_ordered_(needs_order(plan)),
      row_(plan.input_width() + plan.calls.size()),
      held_(row_.size()) {
  streams_.reserve(plan.calls.size());
  for (const Call& call : plan.calls) {
    streams_.emplace_back(plan, call, windows, with_lead(plan, windows, times, call.lead), filled);
    needs_.push_back(needs_of(plan, call));
  }
  const auto ranks = std::ranges::count_if(plan.calls, [](const Call& call) {
    return call.aggregate == Aggregate::median || call.aggregate == Aggregate::percentile;
  });
  if (ranks != 0 && !is_ordered_) rank_bytes_ = bytes_limit / 3 / static_cast<size_t>(ranks);
  if (plan.rows.end() < UINT32_MAX && plan.subqueries.empty()) windows_max_ = static_cast<size_t>(plan.rows.end());
}

// --- reads ---

bool Evaluation::begin_next_lead() {
  int64_t next = plan_.calls.empty() && lead_ < 0 ? 0 : INT64_MAX;
  for (size_t i = 0; i < streams_.size(); ++i) {
    if (is_read(i)) streams_[i].finish();
    if (plan_.calls[i].lead > lead_) next = std::min(next, plan_.calls[i].lead);
  }
  lead_ = next;
  if (next == INT64_MAX) return false;
  wanted_ = with_lead(plan_, windows_, times_, lead_);
  is_looking_back_ = plan_.fill.look_back != 0 && wanted_.first != INT64_MIN;
  if (is_looking_back_) wanted_ = {moved(wanted_.first, -plan_.fill.look_back), wanted_.first - 1};
  whole_ = wanted_;
  return true;
}

bool Evaluation::repeats_read() {
  constexpr int kRepeatsMax = 24;  // each one narrows the search at least fivefold, unless the data changes
  bool repeats = false;
  if (rank_bytes_ != SIZE_MAX)
    for (auto& [_, reducers] : open_)
      for (Reducer& reducer : reducers) repeats |= reducer.end_pass();
  repeats_ = repeats ? repeats_ + 1 : 0;
  has_overflowed_ |= repeats_ > kRepeatsMax;
  return repeats;
}

std::optional<Window> Evaluation::next_read() {
  if (repeats_read()) return reading_;
  if (reading_ != wanted_) windows_max_ = open_.size() + open_.size() / 4 + 1;  // about as many will fit next time
  close_windows(0);
  if (reading_.last < wanted_.last)
    wanted_.first = reading_.last + 1;
  else if (reading_.first > wanted_.first)
    wanted_.last = reading_.first - 1;
  else if (std::exchange(is_looking_back_, false))
    whole_ = wanted_ = with_lead(plan_, windows_, times_, lead_);
  else if (!begin_next_lead())
    return std::nullopt;
  return reading_ = wanted_;
}

// --- windows ---

// Null if the window was postponed.
Reducer* Evaluation::open_window(Time first) {
  if (has_overflowed_) return nullptr;
  if (reading_ != wanted_ && rank(first) > open_.rbegin()->first) return nullptr;
  if (recent_ != open_.end()) ++recent_;
  if (recent_ == open_.end() || recent_->first != rank(first)) recent_ = open_.try_emplace(recent_, rank(first));
  if (recent_->second.empty()) {
    recent_->second = std::vector<Reducer>(plan_.calls.size());
    window_bytes_ += bytes_of(recent_->second);
  }
  return recent_->second.data();
}

// A subquery may date rows outside its range. The cut must lie within it, so that every row belongs to one of the parts.
void Evaluation::postpone_windows() {
  if (is_ordered_) return;
  while (open_.size() > 1 && (window_bytes_ > window_bytes_max_ || open_.size() > windows_max_)) {
    const Window last = windows_.at(rank(std::next(open_.rbegin())->first));
    const Time cut = plan_.is_descending ? last.first : last.last;
    if (!wanted_.contains(cut) || cut == (plan_.is_descending ? wanted_.first : wanted_.last)) return;
    window_bytes_ -= bytes_of(open_.rbegin()->second);
    recent_ = open_.erase(std::prev(open_.end()));
    reading_ = plan_.is_descending ? Window{last.first, reading_.last} : Window{reading_.first, last.last};
  }
}

void Evaluation::close_windows(size_t keep) {
  const bool is_whole = plan_.windows.is_whole();
  for (; open_.size() > keep; open_.erase(open_.begin())) {
    auto& [key, reducers] = *open_.begin();
    window_bytes_ -= bytes_of(reducers);
    const Time time = !is_whole ? rank(key) : times_.first == INT64_MIN ? 0 : times_.first;
    for (size_t i = 0; i < reducers.size(); ++i) {
      results_.clear();
      reducers[i].finish(plan_, plan_.calls[i], results_);
      for (Point& point : results_) {
        if (!plan_.calls[i].is_ranking() && !(plan_.is_selector && is_whole)) point.time = time;
        queued_bytes_ += point.bytes();
        is_looking_back_ ? streams_[i].seed(std::move(point)) : streams_[i].push(std::move(point));
      }
    }
  }
  recent_ = open_.end();
}

bool Evaluation::add(Values rows) {
  const size_t width = plan_.input_width();
  if (plan_.calls.empty()) {
    raw_ = rows;
    return true;
  }
  while (!rows.empty()) {
    const Window window = windows_.at(rows[0].integer());
    size_t end = width;
    while (end < rows.size() && window.contains(rows[end].integer())) end += width;
    Reducer* const reducers = open_window(window.first);
    if (reducers == nullptr) return false;
    for (size_t i = 0; i < streams_.size(); ++i) {
      const Call& call = plan_.calls[i];
      if (!is_read(i) || (repeats_ != 0 && !reducers[i].is_repeating())) continue;
      if (!call.needs_order()) {
        window_bytes_ -= reducers[i].bytes();
        reducers[i].add(plan_, call, rows.first(end), bytes_limit_, rank_bytes_);
        window_bytes_ += reducers[i].bytes();
      } else if (!is_looking_back_) {
        const size_t before = streams_[i].bytes();
        for (size_t at = 0; at < end; at += width)
          if (!rows[at + call.slot].is_null()) streams_[i].push({rows[at].integer(), rows[at + call.slot]});
        queued_bytes_ += streams_[i].bytes() - before;
      }
      if (overflows()) return false;
    }
    rows = rows.subspan(end);
    is_ordered_ ? close_windows(1) : postpone_windows();
  }
  return true;
}

bool Evaluation::add(Time window_first, std::span<const Partial> partials, Values tags) {
  Reducer* const reducers = open_window(plan_.windows.is_whole() ? INT64_MIN : window_first);
  if (reducers == nullptr) return false;
  for (size_t i = 0; i < partials.size(); ++i) {
    if (partials[i].summary == nullptr || !is_read(i)) continue;
    if (!plan_.calls[i].is_selector()) {
      reducers[i].add(plan_.calls[i], needs_[i], *partials[i].summary);
    } else if (!partials[i].selected.is_null()) {
      window_bytes_ -= reducers[i].bytes();
      reducers[i].offer(plan_.calls[i], partials[i].time, partials[i].selected, plan_.keeps_rows ? tags : Values{});
      window_bytes_ += reducers[i].bytes();
      if (overflows()) return false;
    }
  }
  postpone_windows();
  return true;
}

// --- rows ---

void Evaluation::set(size_t slot, Value value, ValueType type) {
  if (plan_.fill.kind != series::FillKind::previous) {
    row_[slot] = !value.is_null()             ? value
                 : type <= ValueType::integer ? fill_value(plan_.fill, type)
                                              : plan_.fill.constant;
  } else if (!value.is_null()) {
    held_[slot] = Point::of(0, value);
    row_[slot] = held_[slot].value;
  }
}

bool Evaluation::join_calls() {
  std::optional<Time> time;
  bool waits = false;
  for (CallStream& stream : streams_) {
    const Point* point = stream.peek();
    waits |= point == nullptr && !stream.has_ended();
    if (point != nullptr && (!time || rank(point->time) < rank(*time))) time = point->time;
  }
  is_complete_ = !waits && !time;
  if (waits || !time) return false;
  row_[0] = Value::of_time(*time);
  for (size_t i = 0; i < streams_.size(); ++i) {
    const Point* point = streams_[i].peek();
    if (point != nullptr && point->time != *time) point = nullptr;
    set(plan_.input_width() + i, point != nullptr ? point->value : Value{}, plan_.calls[i].type);
    if (point == nullptr) continue;
    if (plan_.keeps_rows)
      for (size_t slot = 1; slot < plan_.input_width(); ++slot)
        set(slot, point->row ? point->row->values[slot] : Value{}, plan_.inputs[slot - 1].type);
    streams_[i].pop();
  }
  return true;
}

// Null: there is none yet.
const Value* Evaluation::next_raw_row() {
  const size_t width = plan_.input_width();
  for (; !raw_.empty() && raw_count_ < plan_.rows.offset; ++raw_count_) raw_ = raw_.subspan(width);
  if (raw_.empty() || is_complete_) return nullptr;
  is_complete_ = ++raw_count_ == plan_.rows.end();
  const Value* row = std::exchange(raw_, raw_.subspan(width)).data();
  if (plan_.fill.kind <= series::FillKind::null) return row;
  row_[0] = row[0];
  for (size_t slot = 1; slot < width; ++slot) set(slot, row[slot], plan_.inputs[slot - 1].type);
  return row_.data();
}

void Evaluation::drain(Rows& out, size_t bytes_max) {
  queued_bytes_ = 0;
  while (!has_overflowed_ && out.bytes() < bytes_max) {
    const Value* row = plan_.calls.empty() ? next_raw_row() : join_calls() ? row_.data() : nullptr;
    if (row == nullptr) return;
    out.values.push_back(row[0]);
    for (const Expr& result : plan_.results) {
      const Value value = evaluate(result, row);
      if (value.type == ValueType::text && overflows(out.bytes() + value.size)) return;
      out.values.push_back(value.type == ValueType::real && !std::isfinite(value.real()) ? Value{} : out.keep(value));
    }
  }
}

size_t Evaluation::bytes() const {
  if (has_overflowed_) return bytes_limit_ + 1;
  size_t bytes = window_bytes_ + open_.size() * 2 * sizeof(OpenWindows);
  for (const CallStream& stream : streams_) bytes += stream.bytes();
  return bytes;
}

}  // namespace ringlet::influxql
