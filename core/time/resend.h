// Resend: decides whether a coordinator sends a write once more with a higher timestamp, because a replica has reported it as late. Pure.
//
// Every write that was acknowledged before this one began is on one of the replicas that answer, so one resend is enough.
//   - A plain write that the node stamped goes above the replicas' newest timestamp.
//   - A driver's plain write is translated to the node's time, in the order that DriverOrder keeps.
//   - While another node is ahead, all of these and the parts of a logged batch go above the timestamps that were in the future when
//     they arrived, in the order that ArrivalOrder keeps. While the clocks agree, such a timestamp belongs to a concurrent write, and
//     passing it could reorder the writes that a driver has in flight through several coordinators.
#pragma once

#include <memory>

#include "core/data/mutation.h"
#include "core/time/arrival_order.h"
#include "core/time/driver_order.h"

namespace ringlet {

inline constexpr int64_t kClocksAgreeMicros = 10'000;

struct ResendOrder {  // of one shard
  DriverOrder translated;
  ArrivalOrder raised;
};

class Resend {
 public:
  // The parts of a logged batch keep their common timestamp while all clocks agree. Its holders replay the first timestamps.
  enum class Kind : uint8_t { plain_write, logged_batch };

  Resend() = default;  // never
  // When the write arrives: before it is placed, and before anything is awaited.
  Resend(ResendOrder& order, const Mutation& unplaced, Kind kind, Timestamp wall);

  // Translates a driver's write right away if its earlier writes were translated, unless placing it has moved it already.
  void before_first_send(Mutation& placed);
  // `needed` is a replica's TimestampPolicy::place_copy(), and is not kNoTimestamp.
  void on_late(Timestamp needed, bool is_peer_ahead);
  bool is_due() const { return target() > sent_; }  // once the consistency level is met
  void restamp(Mutation& mutation) const;           // REQUIRES: is_due()

 private:
  Timestamp target() const;

  std::shared_ptr<DriverOrder::Write> of_driver_;
  std::shared_ptr<ArrivalOrder::Write> in_line_;
  Timestamp arrived_{0}, sent_ = kNoTimestamp, needed_ = kNoTimestamp;
  Timestamp proposed_{0}, translated_{0};
  Timestamp passes_up_to_ = kNoTimestamp;  // even while no peer is ahead
  bool is_stamped_by_node_ = false;
};

}  // namespace ringlet
