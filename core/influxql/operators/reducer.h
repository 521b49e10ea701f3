// The state of one aggregate in one window. Points and summaries may arrive in any order. Pure.
#pragma once

#include <memory>

#include "core/influxql/operators/rank_search.h"
#include "core/influxql/operators/rows.h"
#include "core/influxql/plan.h"

namespace ringlet::influxql {

series::Needs needs_of(const Plan& plan, const Call& call);  // 0: a summary is not enough

class Reducer {
 public:
  // Stops once bytes() exceeds the limit. Beyond `rank_bytes`, a median or a percentile needs further passes instead.
  void add(const Plan& plan, const Call& call, Values rows, size_t bytes_limit, size_t rank_bytes);
  void add(const Call& call, series::Needs needs, const series::Summary& summary) {
    summary_.merge(kind(call), needs, summary);
  }
  void offer(const Call& call, Time time, Value value, Values row = {});  // to min, max, first or last
  bool end_pass();                                                        // returns is_repeating()
  bool is_repeating() const { return is_repeating_; }                     // it needs the same rows again
  // Puts the results into an empty vector, in the plan's order. Only those of selectors have a time.
  void finish(const Plan& plan, const Call& call, std::vector<Point>& results);
  size_t bytes() const { return sizeof(Reducer) + (search_ ? search_->bytes() : 0) + point_bytes_; }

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
  std::unique_ptr<RankSearch> search_;
  bool is_repeating_ = false;
  std::vector<Point> points_;
  std::map<std::string, Tally> tallies_;
  size_t point_bytes_ = 0;
};

}  // namespace ringlet::influxql
