// Of equal values a selector takes the earlier one, and of points at one time the larger one.
#include "core/influxql/operators/reducer.h"

#include <algorithm>
#include <cmath>

#include "core/influxql/operators/evaluate.h"
#include "core/series/ranks.h"

namespace ringlet::influxql {
namespace {

// Unlike compare(), it is a total order: NaN is above all.
std::weak_ordering rank_order(Value a, Value b) {
  const std::partial_ordering order = compare(a, b);
  if (order == std::partial_ordering::unordered) return std::isnan(a.real()) <=> std::isnan(b.real());
  return (order > 0) <=> (order < 0);
}

bool beats(Aggregate aggregate, Time time, Value value, Time other_time, Value other) {
  using enum Aggregate;
  if (other.is_null()) return true;
  if (aggregate == first || aggregate == last)
    return time == other_time ? rank_order(value, other) > 0 : (time < other_time) == (aggregate == first);
  const std::weak_ordering order = rank_order(value, other);
  return order == 0 ? time < other_time : (order > 0) == (aggregate == max || aggregate == top);
}

void sort_points(std::vector<Point>& points, Aggregate by, bool has_larger_first) {
  std::ranges::sort(points, [=](const Point& a, const Point& b) {
    if (a.time == b.time)
      return rank_order(a.value, b.value) ==
             (has_larger_first ? std::weak_ordering::greater : std::weak_ordering::less);
    return beats(by, a.time, a.value, b.time, b.value);
  });
}

bool shows_point_time(const Plan& plan) { return plan.is_selector && plan.windows.is_whole(); }

void append_key(Value value, std::string& key) {
  const auto bytes =
      std::bit_cast<std::array<char, 8>>(value.type == ValueType::text ? uint64_t{value.size} : value.word);
  key.append(bytes.data(), bytes.size()).push_back(static_cast<char>(value.type));
  if (value.type == ValueType::text) key += value.text();
}

}  // namespace

series::Needs needs_of(const Plan& plan, const Call& call) {
  using namespace series;
  constexpr Needs kNeeds[] = {kNeedsCount, kNeedsSum,   kNeedsSum, kNeedsMin | kNeedsMax, kNeedsMoments, kNeedsMin,
                              kNeedsMax,   kNeedsFirst, kNeedsLast};
  if (call.aggregate > Aggregate::last) return 0;
  const bool needs_time =
      call.aggregate <= Aggregate::max && plan.is_selector && (plan.windows.is_whole() || plan.keeps_rows);
  return kNeeds[static_cast<size_t>(call.aggregate)] | (needs_time ? kNeedsExtremeTimes : 0);
}

series::Kind Reducer::kind(const Call& call) { return kind_of(call.input_type); }

void Reducer::replace(Point& kept, Point point) {
  point_bytes_ += point.bytes() - kept.bytes();
  kept = std::move(point);
}

void Reducer::offer(const Call& call, Time time, Value value, Values row) {
  if (beats(call.aggregate, time, value, best_.time, best_.value)) replace(best_, Point::of(time, value, row));
}

void Reducer::add_numbers(const Plan& plan, const Call& call, Values rows) {
  const size_t width = plan.input_width();
  const series::Needs needs = needs_of(plan, call);
  std::array<series::Word, 128> words;
  for (size_t at = call.slot; at < rows.size();) {
    size_t count = 0;
    for (; at < rows.size() && count < words.size(); at += width)
      if (!rows[at].is_null()) words[count++] = rows[at].word;
    summary_.add(kind(call), needs, {}, {words.data(), count});
  }
}

// Afterwards `best_` is the point that a new one has to beat.
void Reducer::keep_best(const Call& call) {
  sort_points(points_, call.aggregate, call.aggregate == Aggregate::top);
  for (; points_.size() > static_cast<size_t>(call.argument); points_.pop_back())
    point_bytes_ -= points_.back().bytes() + sizeof(Point);
  if (!points_.empty()) best_ = points_.back();
}

void Reducer::add_point(const Plan& plan, const Call& call, Values row) {
  if (!beats(call.aggregate, row[0].integer(), row[call.slot], best_.time, best_.value)) return;
  points_.push_back(Point::of(row[0].integer(), row[call.slot], plan.keeps_rows ? row : Values{}));
  point_bytes_ += points_.back().bytes() + sizeof(Point);
  if (call.is_ranking() && points_.size() >= 2 * static_cast<size_t>(call.argument)) keep_best(call);
}

// A key that is dropped can only enter the result with a better point, so its earlier ones do not matter.
void Reducer::keep_best_tallies(const Call& call) {
  std::vector<Point> ranked;
  for (const auto& [_, tally] : tallies_) ranked.push_back(tally.point);
  sort_points(ranked, call.aggregate, call.aggregate == Aggregate::top);
  auto ties = static_cast<int64_t>(call.argument);
  const Point& worst = ranked[static_cast<size_t>(ties) - 1];
  std::erase_if(tallies_, [&](const auto& entry) {
    const Point& point = entry.second.point;
    if (beats(call.aggregate, point.time, point.value, worst.time, worst.value) ||
        (!beats(call.aggregate, worst.time, worst.value, point.time, point.value) && ties-- > 0))
      return false;
    point_bytes_ -= 3 * sizeof(Tally) + entry.first.size() + point.bytes() - sizeof(Point);
    return true;
  });
}

void Reducer::tally(const Plan& plan, const Call& call, Values row, std::string& key) {
  key.clear();
  if (call.per.empty()) append_key(row[call.slot], key);
  for (const uint32_t slot : call.per) append_key(row[slot], key);
  Tally& tally = tallies_[key];
  if (tally.count++ == 0) point_bytes_ += 3 * sizeof(Tally) + key.size();
  const Aggregate by = call.is_ranking() ? call.aggregate : plan.is_descending ? Aggregate::last : Aggregate::first;
  if (beats(by, row[0].integer(), row[call.slot], tally.point.time, tally.point.value))
    replace(tally.point, Point::of(row[0].integer(), row[call.slot], plan.keeps_rows ? row : Values{}));
  if (call.is_ranking() && tallies_.size() > 3 * static_cast<size_t>(call.argument)) keep_best_tallies(call);
}

void Reducer::add(const Plan& plan, const Call& call, Values rows, size_t bytes_limit, size_t rank_bytes) {
  using enum Aggregate;
  const Aggregate aggregate = call.aggregate;
  const size_t width = plan.input_width();
  if (aggregate <= stddev) return add_numbers(plan, call, rows);
  if (aggregate == median || (aggregate == percentile && !plan.keeps_rows)) {
    if (!search_) search_ = std::make_unique<RankSearch>(call, shows_point_time(plan), rank_bytes);
    return search_->add(rows, width);
  }
  Values best;
  std::string key;
  for (; !rows.empty() && point_bytes_ <= bytes_limit; rows = rows.subspan(width)) {
    const Values row = rows.first(width);
    if (row[call.slot].is_null()) continue;
    if (aggregate >= mode || !call.per.empty())
      tally(plan, call, row, key);
    else if (aggregate >= percentile)
      add_point(plan, call, row);
    else if (best.empty() || beats(aggregate, row[0].integer(), row[call.slot], best[0].integer(), best[call.slot]))
      best = row;
  }
  if (!best.empty()) offer(call, best[0].integer(), best[call.slot], plan.keeps_rows ? best : Values{});
}

bool Reducer::end_pass() {
  is_repeating_ = search_ && !search_->is_decided();
  if (is_repeating_) search_->begin_next_pass();
  return is_repeating_;
}

// The deviation of one value is NaN: it shows as null, but its window is not empty.
Value Reducer::number(const Call& call) {
  using enum Aggregate;
  const series::Kind input = kind(call);
  const bool is_real = input == series::Kind::real;
  if (summary_.count == 0 && points_.empty() && tallies_.empty()) return {};
  switch (call.aggregate) {
    case sum:
      return is_real ? Value::of_real(summary_.sum(input)) : Value::of_integer(summary_.integer_sum.wrapped);
    case mean:
      return Value::of_real(summary_.mean(input));
    case spread:
      if (!is_real) return {summary_.max.value - summary_.min.value, 0, ValueType::integer};
      return Value::of_real(real_of(input, summary_.max.value) - real_of(input, summary_.min.value));
    case stddev:
      return Value::of_real(summary_.count > 1 ? summary_.standard_deviation() : NAN);
    case percentile: {
      std::vector<series::Word> words;
      for (const Point& point : points_) words.push_back(point.value.word);
      const auto word = series::percentile(input, words, call.argument);
      return word ? Value{*word, 0, call.input_type} : Value{};
    }
    default:
      return {summary_.count + tallies_.size(), 0, ValueType::integer};
  }
}

void Reducer::finish(const Plan& plan, const Call& call, std::vector<Point>& results) {
  using enum Aggregate;
  if (call.is_ranking() || call.aggregate == distinct) {
    for (auto& [_, tally] : tallies_) points_.push_back(std::move(tally.point));
    if (call.is_ranking()) keep_best(call);
    sort_points(points_, plan.is_descending ? last : first, call.aggregate == top);
    results = std::move(points_);
    return;
  }
  if (search_) {
    best_ = search_->result();
  } else if (call.aggregate == mode) {
    uint64_t most = 0;
    for (const auto& [_, tally] : tallies_) {
      if (tally.count > most || (tally.count == most && compare(tally.point.value, best_.value) < 0))
        best_ = tally.point;
      most = std::max(most, tally.count);
    }
  } else if (call.aggregate < min || call.aggregate > last) {
    best_ = {INT64_MAX, number(call)};
    if (best_.value.is_null()) return;
    for (const Point& point : points_)
      if (point.value.word == best_.value.word && point.time <= best_.time) best_ = point;
  }
  if (!best_.value.is_null()) results.push_back(std::move(best_));
}

}  // namespace ringlet::influxql
