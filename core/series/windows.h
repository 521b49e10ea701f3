// Cuts time into windows of a fixed length or of calendar months, in UTC or on the clocks of a time zone. Pure.
//
// Always holds
//   - each time lies in exactly one window, and each window is one stretch of time
//   - in a time zone, a window lasts as long as the clocks show one of its local times, so a day has 23 to 25 hours. A window that the
//     clocks show twice from its beginning to its end, such as the repeated hour in autumn, is two windows
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/base/result.h"

namespace ringlet::series {

// Ticks since 1970. CQL's ticks are milliseconds, and InfluxQL's are nanoseconds.
using Time = int64_t;
enum class Tick : uint8_t { millisecond = 0, nanosecond = 1 };
constexpr int64_t ticks_per_second(Tick tick) { return tick == Tick::millisecond ? 1000 : 1000000000; }

struct Window {
  Time first = INT64_MIN, last = INT64_MAX;  // both included
  bool contains(Time time) const { return first <= time && time <= last; }
  bool operator==(const Window&) const = default;
};

// With neither `length` nor `months`, all of time is one window.
struct WindowRule {
  Tick tick = Tick::nanosecond;
  int64_t length = 0;
  int32_t months = 0;
  int64_t offset = 0;     // moves all edges. Without it, one edge is at 1970-01-01 00:00 on the zone's clocks
  std::string zone = {};  // an IANA name; empty: UTC
  bool is_whole() const { return length == 0 && months == 0; }
};

// Remembers the zone's offsets, so each thread needs its own.
class Windows {
 public:
  // Errc::invalid for an unknown zone, a negative length, and a length together with months.
  static Result<Windows> make(WindowRule rule);

  const WindowRule& rule() const { return rule_; }
  Window at(Time time);            // the first and the last window are cut off at the limits of Time
  int64_t zone_offset(Time time);  // in ticks east of UTC

 private:
  struct Span {  // of times with one offset
    Window times;
    int64_t offset = 0;
  };

  explicit Windows(WindowRule rule) : rule_(std::move(rule)) {}
  Window local_window(Time local) const;
  Span span_at(Time time);
  Time first_of(Window local, Span span);
  Time last_of(Window local, Span span);
  int64_t day() const { return 86400 * ticks_per_second(rule_.tick); }

  WindowRule rule_;
  std::map<Time, Span> spans_;  // by their last time
};

}  // namespace ringlet::series
