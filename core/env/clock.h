// Clock: the only source of time. Three times, never mixed: monotonic for timeouts, wall for stamps, boot to know a reboot.
#pragma once

#include <atomic>
#include <optional>

#include "core/base/types.h"

namespace ringlet {

struct Duration {
  int64_t nanos = 0;
  friend constexpr auto operator<=>(Duration, Duration) = default;
};
constexpr Duration micros(int64_t n) { return {n * 1000}; }
constexpr Duration millis(int64_t n) { return {n * 1000000}; }
constexpr Duration seconds(int64_t n) { return {n * 1000000000}; }

struct Instant {  // nanoseconds of the monotonic clock; means nothing outside this process
  int64_t nanos = 0;
  friend constexpr auto operator<=>(Instant, Instant) = default;
  friend constexpr Instant operator+(Instant at, Duration d) { return {at.nanos + d.nanos}; }
  friend constexpr Instant operator-(Instant at, Duration d) { return {at.nanos - d.nanos}; }
  friend constexpr Duration operator-(Instant a, Instant b) { return {a.nanos - b.nanos}; }
};
inline constexpr Instant kNever{INT64_MAX};

class Clock {
 public:
  virtual ~Clock() = default;
  virtual Instant now() const = 0;     // monotonic
  virtual Timestamp wall() const = 0;  // may jump, may be wrong by decades on a gateway without a battery
  virtual uint64_t boot() const = 0;   // a number that changes with every boot of the machine

  // Is the wall clock right? Asks the kernel: not for every request.
  bool trusted() const { return system_trusted() || uses_ring_time() || agrees_with_hub(); }
  void vouch(bool is_right) { vouched_.store(is_right, std::memory_order_relaxed); }  // an operator's word
  bool vouched() const { return vouched_.load(std::memory_order_relaxed); }

  // The machine's own clock. wall() differs from it only while it is more than an hour from the time of the node's ring.
  virtual Timestamp system_wall() const { return wall(); }
  bool system_trusted() const { return vouched() || synchronized(); }

  // The time of a trusted majority of the ring, which advances with now() from this call on. Any thread may read it.
  void set_ring_time(std::optional<Timestamp> time) {
    if (time) ring_offset_us_ = time->raw - now().nanos / 1000;
    ring_sample_us_ = time ? time->raw : kNoRingTime;
  }
  std::optional<Timestamp> ring_time() const {
    if (ring_sample_us_ == kNoRingTime) return std::nullopt;
    return Timestamp{ring_offset_us_ + now().nanos / 1000};
  }
  bool uses_ring_time() const {
    const std::optional<Timestamp> ring = ring_time();
    return ring && !is_near(system_wall().raw, ring->raw);
  }

  // The time of a site's hub, if the hub trusts it. It advances with now() too, and never corrects wall(), so a hub can only confirm
  // the site's own clock. The confirmation ends with a jump of that clock, and returns when the jump is taken back.
  void set_hub_time(std::optional<Timestamp> time) {
    hub_offset_us_ = time ? time->raw - now().nanos / 1000 : kNoHubTime;
  }
  bool agrees_with_hub() const {
    const int64_t offset = hub_offset_us_.load(std::memory_order_relaxed);
    if (offset == kNoHubTime) return false;
    const int64_t ahead = wall().raw - (offset + now().nanos / 1000);
    return -kHubApartMicros <= ahead && ahead <= kHubApartMicros;
  }

 protected:
  virtual bool synchronized() const { return false; }  // something keeps the wall clock right

  // What wall() returns for this reading of system_wall(). A reading near the last sample costs no second clock read.
  Timestamp corrected(Timestamp system) const {
    const int64_t sample = ring_sample_us_.load(std::memory_order_relaxed);
    if (sample == kNoRingTime || is_near(system.raw, sample)) return system;
    const Timestamp ring = ring_time().value_or(system);
    return is_near(system.raw, ring.raw) ? system : ring;
  }

 private:
  static constexpr int64_t kNoRingTime = INT64_MIN, kHourMicros = 3'600'000'000;
  static constexpr int64_t kNoHubTime = INT64_MIN, kHubApartMicros = 10'000'000;
  static bool is_near(int64_t a, int64_t b) { return a - b <= kHourMicros && b - a <= kHourMicros; }

  std::atomic<int64_t> ring_sample_us_{kNoRingTime}, ring_offset_us_{0}, hub_offset_us_{kNoHubTime};
  std::atomic<bool> vouched_{false};
};

inline Seconds to_seconds(Timestamp t) {
  return Seconds{t.raw >= 0 ? t.raw / 1000000 : -((-t.raw + 999999) / 1000000)};
}

}  // namespace ringlet
