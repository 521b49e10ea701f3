// ReportPeriod: the windows of a report, and the blocks in which they are read. Pure.
//
// Always holds
//   - the blocks follow each other without a gap from the period's start to its end, and no window is in two of them
//   - the windows of a block with several are those of CQL's floor()
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/series/windows.h"

namespace ringlet::http {

struct PeriodText {  // as the user wrote it; empty: not given
  std::string month, from, to, every, zone;
};

struct ReportBlock {
  std::vector<series::Time> starts;  // of its windows, in milliseconds; the period may cut off the first and the last
  series::Time end = 0;              // excluded
};

class ReportPeriod {
 public:
  static Result<ReportPeriod> parse(const PeriodText& text, series::Time now);  // Errc::invalid

  series::Window times_left() const { return {next_, end_ - 1}; }
  bool has_ended() const { return next_ >= end_; }
  ReportBlock take_block(size_t windows_max);  // REQUIRES: !has_ended()
  const series::WindowRule& rule() const { return windows_.rule(); }
  std::string local_text(series::Time time);  // 2026-12-01 06:00:00

 private:
  ReportPeriod(series::Windows windows, series::Time from, series::Time to)
      : windows_(std::move(windows)), next_(from), end_(to) {}

  series::Windows windows_;
  series::Time next_, end_;
};

}  // namespace ringlet::http
