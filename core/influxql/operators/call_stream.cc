// As in InfluxDB, "previous" follows the order of the result, and a line counts windows instead of measuring time.
#include "core/influxql/operators/call_stream.h"

#include <cmath>

#include "core/influxql/limits.h"
#include "core/influxql/operators/evaluate.h"

namespace ringlet::influxql {

using series::FillKind;

double windows_in(const series::WindowRule& rule, Window times) {
  constexpr double kMonthNs = 2'629'746e9;
  if (times.first > times.last) return 0;
  return static_cast<double>(series::word_of(times.last) - series::word_of(times.first)) /
         (static_cast<double>(rule.length) + rule.months * kMonthNs);
}

FillKind fill_of(const Plan& plan, const Call& call) {
  if (plan.windows.is_whole() || !call.can_fill()) return FillKind::none;
  if (plan.fill.kind != FillKind::null) return plan.fill.kind;
  if (call.aggregate == Aggregate::count || call.aggregate == Aggregate::count_distinct) return FillKind::constant;
  return call.transforms.empty() ? FillKind::null : FillKind::none;
}

CallStream::CallStream(const Plan& plan, const Call& call, series::Windows& windows, Window times, uint64_t& filled)
    : plan_(plan),
      call_(call),
      windows_(windows),
      times_(times),
      filled_(filled),
      fill_(fill_of(plan, call)),
      integral_(call.argument),
      transforms_(call.transforms.begin(), call.transforms.end()) {
  const Time start = plan.is_descending ? times.last : times.first;
  if (fill_ != FillKind::none && start != INT64_MIN) expected_ = windows.at(start);
}

void CallStream::seed(Point point) { previous_ = std::move(point); }

void CallStream::enqueue(Point point) {
  if (has_ended()) return;
  if (taken_ > queue_.size() / 2)
    queue_.erase(queue_.begin(), queue_.begin() + static_cast<ptrdiff_t>(std::exchange(taken_, 0)));
  queue_bytes_ += point.bytes() - sizeof(Point);
  queue_.push_back(std::move(point));
}

// InfluxDB dates the whole integral of floats at 1970, and that of integers like other aggregates. It leaves out a series of
// integers that ends where the range begins.
void CallStream::enqueue_area(std::optional<series::Sample> area) {
  if (!area) return;
  if (plan_.windows.is_whole() && call_.input_type != ValueType::real && integral_.latest() == times_.first) return;
  if (plan_.windows.is_whole())
    area->time = times_.first == INT64_MIN || call_.input_type == ValueType::real ? 0 : times_.first;
  enqueue({area->time, {area->value, 0, ValueType::real}});
}

void CallStream::push(Point point) {
  if (call_.aggregate != Aggregate::integral) return enqueue(std::move(point));
  enqueue_area(integral_.next({point.time, series::word_of(point.value.real())}, windows_));
}

void CallStream::finish() {
  enqueue_area(integral_.finish());
  is_finished_ = true;
}

void CallStream::step_past(Time time) {
  const Window window = expected_ && expected_->first == time ? *expected_ : windows_.at(time);
  if (plan_.is_descending ? window.first <= times_.first : window.last >= times_.last)
    expected_.reset();
  else
    expected_ = windows_.at(plan_.is_descending ? window.first - 1 : window.last + 1);
}

void CallStream::fill_window(Point& point, const Point* after) {
  const ValueType type = call_.aggregate_type;
  point = fill_ == FillKind::previous ? previous_ : Point{};
  point.time = expected_->first;
  if (fill_ == FillKind::constant)
    point.value = plan_.fill.constant.is_null() ? Value::of_integer(0) : fill_value(plan_.fill, type);
  if (fill_ != FillKind::linear || after == nullptr || !previous_.value.is_number()) return;
  const auto steps = [&](Time time) {
    return std::llround(windows_in(plan_.windows, {std::min(previous_.time, time), std::max(previous_.time, time)}));
  };
  const series::Sample from{0, previous_.value.word},
      to{std::max<Time>(steps(after->time), gap_ + 1), after->value.word};
  point.value = {*series::fill({fill_}, kind_of(type), gap_, from, to), 0, type};
}

bool CallStream::next_filled(Point& point) {
  Point* const next = taken_ < queue_.size() ? &queue_[taken_] : nullptr;
  if (next != nullptr && (!expected_ || !is_before(expected_->first, next->time, plan_.is_descending))) {
    queue_bytes_ -= next->bytes() - sizeof(Point);
    point = std::move(queue_[taken_++]);
    if (fill_ == FillKind::none) return true;
    previous_ = point;
    gap_ = 0;
  } else {
    const Time end = next != nullptr ? next->time : plan_.is_descending ? times_.first : times_.last;
    if (!expected_ || (next == nullptr && (!is_finished_ || previous_.value.is_null() || end == INT64_MIN)))
      return false;
    if (gap_++ == 0 && plan_.rows.end() > kFilledWindows.most &&
        windows_in(plan_.windows, {std::min(expected_->first, end), std::max(expected_->first, end)}) >
            kFilledWindows.most)
      filled_ += kFilledWindows.most;
    if (++filled_ > kFilledWindows.most) return false;
    fill_window(point, next);
  }
  step_past(point.time);
  return true;
}

bool CallStream::transform(Point& point) {
  if (transforms_.empty()) return true;
  if (point.value.is_null()) return false;
  std::optional<series::Word> word = point.value.word;
  for (series::Transform& step : transforms_)
    if (word) word = step.next({point.time, *word});
  point.value = {word.value_or(0), 0, call_.type};
  return word.has_value();
}

const Point* CallStream::peek() {
  while (!has_front_ && passed_ < plan_.rows.end() && next_filled(front_))
    has_front_ = transform(front_) && passed_++ >= plan_.rows.offset;
  return has_front_ ? &front_ : nullptr;
}

size_t CallStream::bytes() const {
  size_t bytes = sizeof(CallStream) + queue_bytes_ + queue_.capacity() * sizeof(Point);
  for (const series::Transform& step : transforms_) bytes += step.bytes();
  return bytes;
}

Value fill_value(const Fill& fill, ValueType type) {
  if (fill.kind != FillKind::constant) return {};
  if (type == ValueType::text) return Value::of_text("");
  return type == ValueType::boolean ? Value::of_boolean(false) : cast(fill.constant, type);
}

}  // namespace ringlet::influxql
