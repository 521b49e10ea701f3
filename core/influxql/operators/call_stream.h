// The results of one call for one series: it takes aggregated windows or raw points, then fills, transforms and pages them. Pure.
//
// Always holds
//   - empty windows are made when they are asked for, so they take no memory
#pragma once

#include "core/influxql/operators/rows.h"
#include "core/influxql/plan.h"

namespace ringlet::influxql {

// About how many windows begin in the range. REQUIRES: the windows are not whole.
double windows_in(const series::WindowRule& rule, Window times);
series::FillKind fill_of(const Plan& plan, const Call& call);
Value fill_value(const Fill& fill, ValueType type);  // null unless the fill is a number

class CallStream {
 public:
  // `filled` counts the statement's empty windows. The stream stops once they would exceed kFilledWindows, and then they do.
  CallStream(const Plan& plan, const Call& call, series::Windows& windows, Window times, uint64_t& filled);

  void seed(Point point);  // a result from before the times, for fill(previous)
  void push(Point point);  // in the plan's order
  void finish();

  const Point* peek();                // null: it needs more points, or has ended
  void pop() { has_front_ = false; }  // the point stays valid until the next peek()
  bool has_ended() const { return is_finished_ || passed_ >= plan_.rows.end(); }  // if peek() is null
  size_t bytes() const;

 private:
  void enqueue(Point point);
  void enqueue_area(std::optional<series::Sample> area);
  void step_past(Time time);
  bool next_filled(Point& point);
  void fill_window(Point& point, const Point* after);
  bool transform(Point& point);

  const Plan& plan_;
  const Call& call_;
  series::Windows& windows_;
  const Window times_;
  uint64_t& filled_;
  const series::FillKind fill_;
  series::Integral integral_;
  std::vector<series::Transform> transforms_;
  std::vector<Point> queue_;
  size_t taken_ = 0, queue_bytes_ = 0;
  std::optional<Window> expected_;  // the next window to show
  Point previous_, front_;
  int64_t gap_ = 0;  // the empty windows since `previous_`
  uint64_t passed_ = 0;
  bool has_front_ = false, is_finished_ = false;
};

}  // namespace ringlet::influxql
