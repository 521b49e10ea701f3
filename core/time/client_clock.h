// ClientClock: how far a client's clock lies behind this node's, by the default timestamps that come over one connection.
//
//   - Each timestamp tells it, and the time that its request took to come as well: the least of the last seconds is nearest to the truth.
//     A request that is sent again carries its old timestamp, and changes nothing here.
//   - Of two timestamps that come after each other the newer one stays the newer one when both are moved, even where the second one took
//     less time to come.
//   - More than kClocksApartMicros behind may be meant: who copies old data writes with old timestamps. Those stand still or leap; a clock
//     that is set to another time zone goes on as time does.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <limits>

namespace ringlet {

inline constexpr int64_t kClocksApartMicros = 3'600'000'000;

class ClientClock {
 public:
  // The client says that it has asked this node for the time, as an import does. Its writes then are the node's own in one respect:
  // they win over earlier ones of clients whose clocks are ahead of the node's.
  bool has_node_time = false;

  // Call before behind_by(), with the node's wall clock minus its monotonic clock. After a step forward, the distances seen so far are too
  // small, and the client's next writes would be placed before its earlier ones.
  void follow_steps(int64_t wall_offset_us) {
    if (wall_offset_us - wall_offset_us_ > kStepMicros) least_ = before_ = kNothing;
    wall_offset_us_ = wall_offset_us;
  }

  // Microseconds; 0 where the client's clock is ahead, or none is known. At most wall - timestamp, some microseconds apart: a timestamp
  // moved by so much is none of the future.
  int64_t behind_by(int64_t timestamp, int64_t wall) {
    if (wall >= until_ || wall < until_ - kPeriodMicros) {
      before_ = wall >= until_ && wall < until_ + kPeriodMicros ? least_ : kNothing;
      least_ = kNothing;
      until_ = wall + kPeriodMicros;
    }
    least_ = std::min(least_, wall - timestamp);
    int64_t behind = std::max<int64_t>(0, std::min(least_, before_));
    if (behind > kClocksApartMicros && !goes_on(wall - timestamp, wall)) behind = 0;
    if (timestamp > last_ && timestamp - last_ <= last_behind_ - behind)
      behind = last_behind_ + 1 - (timestamp - last_);
    last_ = timestamp;
    return last_behind_ = behind;
  }

 private:
  bool goes_on(int64_t apart, int64_t wall) {
    const int64_t passed = wall - since_;
    if (since_ != 0 && passed >= 0 && std::abs(apart - apart_) <= kUnderWayMicros + passed / 8)
      return passed >= kTimeOfItsOwnMicros;
    apart_ = apart;
    since_ = wall;
    return false;
  }

  static constexpr int64_t kPeriodMicros = 1'000'000, kNothing = std::numeric_limits<int64_t>::max();
  static constexpr int64_t kUnderWayMicros = 5'000, kTimeOfItsOwnMicros = 50'000;
  static constexpr int64_t kStepMicros = 1'000;
  int64_t wall_offset_us_ = 0;
  int64_t last_ = 0, last_behind_ = 0;
  int64_t until_ = 0, least_ = kNothing, before_ = kNothing;
  int64_t apart_ = 0, since_ = 0;  // a clock that is far behind, since when it goes on
};

}  // namespace ringlet
