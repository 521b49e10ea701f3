// The state of one aggregate in one window. Points and summaries may arrive in any order. Pure.
#pragma once

#include "core/influxql/operators/rows.h"
#include "core/influxql/plan.h"

namespace ringlet::influxql {

series::Needs needs_of(const Plan& plan, const Call& call);  // 0: a summary is not enough

class Reducer {
 public:
  void add(const Plan& plan, const Call& call, Values rows, size_t bytes_limit);  // stops once bytes() exceeds it
  void add(const Call& call, series::Needs needs, const series::Summary& summary) {
    summary_.merge(kind(call), needs, summary);
  }
  void offer(const Call& call, Time time, Value value, Values row = {});  // to min, max, first or last
  // Puts the results into an empty vector, in the plan's order. Only those of selectors have a time.
  void finish(const Plan& plan, const Call& call, std::vector<Point>& results);
  size_t bytes() const {
    return sizeof(Reducer) + (words_.capacity() + 2 * samples_.capacity()) * sizeof(series::Word) + point_bytes_;
  }

 private:
  struct Tally {
    Point point;
    uint64_t count = 0;
  };

  static series::Kind kind(const Call& call);
  void add_numbers(const Plan& plan, const Call& call, Values rows);
  void add_point(const Plan& plan, const Call& call, Values row);
  void tally(const Plan& plan, const Call& call, Values row, std::string& key);
  void replace(Point& kept, Point point);
  void keep_best(const Call& call);
  void keep_best_tallies(const Call& call);
  Value number(const Call& call);

  series::Summary summary_;
  Point best_;
  std::vector<series::Word> words_;
  std::vector<series::Sample> samples_;  // to find the time of a percentile
  std::vector<Point> points_;
  std::map<std::string, Tally> tallies_;
  size_t point_bytes_ = 0;
};

}  // namespace ringlet::influxql
