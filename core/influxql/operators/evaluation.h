// Turns the input of one group into the rows of one result series. Pure.
//
// The caller reads the group once for each range that next_read() asks for, and takes the finished rows after every step. There are
// several reads if calls need different ranges, or if the windows or the values to rank do not fit into memory at once.
#pragma once

#include "core/influxql/operators/call_stream.h"
#include "core/influxql/operators/reducer.h"

namespace ringlet::influxql {

Window times_to_read(const Plan& plan, series::Windows& windows,
                     Window times);  // with all that calls and fills need around them
bool needs_order(const Plan& plan);  // of time across all series of a group; otherwise they come one after another

class Evaluation {
 public:
  // Windows beyond `window_bytes` wait for another read. `filled` is CallStream's.
  // A step that outgrows `bytes_limit` is abandoned. From then on bytes() exceeds the limit, and the rows must not be used.
  Evaluation(const Plan& plan, series::Windows& windows, Window times, size_t window_bytes, uint64_t& filled,
             size_t bytes_limit = SIZE_MAX);

  std::optional<Window> next_read();            // also ends the previous one
  Window whole_read() const { return whole_; }  // of which that is a part

  // Returns false if the rest of this series is not needed. The rows must stay until they are drained.
  bool add(Values rows);
  // The same for one window of a series, with a summary for each call or null. `selected` is a selector's point.
  struct Partial {
    const series::Summary* summary = nullptr;
    Time time = 0;
    Value selected;
  };
  bool add(Time window_first, std::span<const Partial> partials, Values tags);

  void drain(Rows& out, size_t bytes_max);           // appends finished rows until `out` has that size
  bool is_complete() const { return is_complete_; }  // no further input would add a row
  size_t bytes() const;

 private:
  using OpenWindows = std::map<Time, std::vector<Reducer>>;  // by rank()

  Time rank(Time time) const { return plan_.is_descending ? ~time : time; }
  bool is_read(size_t call) const { return plan_.calls[call].lead == lead_; }
  bool overflows(size_t more = 0) { return has_overflowed_ |= window_bytes_ + queued_bytes_ + more > bytes_limit_; }
  Reducer* open_window(Time first);
  void postpone_windows();
  void close_windows(size_t keep);
  bool repeats_read();
  bool begin_next_lead();
  bool join_calls();
  const Value* next_raw_row();
  void set(size_t slot, Value value, ValueType type);

  const Plan& plan_;
  series::Windows& windows_;
  const Window times_;
  const size_t window_bytes_max_, bytes_limit_;
  const bool is_ordered_;
  std::vector<CallStream> streams_;
  std::vector<series::Needs> needs_;

  int64_t lead_ = -1;  // of the calls that are being read
  Window whole_, wanted_, reading_;
  int repeats_ = 0;  // of `reading_`, for ranks
  size_t rank_bytes_ = SIZE_MAX;
  bool is_looking_back_ = false, is_complete_ = false;
  OpenWindows open_;
  OpenWindows::iterator recent_ = open_.end();
  size_t window_bytes_ = 0, windows_max_ = SIZE_MAX;
  size_t queued_bytes_ = 0;  // given to the streams since the last drain()
  bool has_overflowed_ = false;

  Values raw_;
  uint64_t raw_count_ = 0;
  std::vector<Value> row_;
  std::vector<Point> held_;  // for each slot, what its text lives in
  std::vector<Point> results_;
};

}  // namespace ringlet::influxql
