// Resend: decides whether a coordinator sends a write once more with a higher timestamp, because a replica has reported it as late. Pure.
//
// Every write that was acknowledged before this one began is on one of the replicas that answer, so one resend is enough.
// A write that the node stamped goes above the replicas' newest timestamp. A driver's write is translated to the node's time, in the order
// that DriverOrder keeps. No other write is resent.
#pragma once

#include <memory>

#include "core/data/mutation.h"
#include "core/time/driver_order.h"

namespace ringlet {

class Resend {
 public:
  // The holders of a logged batch replay its parts with their first timestamps, so those are never resent.
  enum class Kind : uint8_t { plain_write, logged_batch };

  Resend() = default;  // never
  // When the write arrives: before it is placed, and before anything is awaited.
  Resend(DriverOrder& order, const Mutation& unplaced, Kind kind);

  // Translates a driver's write right away if its earlier writes were translated, unless placing it has moved it already.
  void before_first_send(Mutation& placed);
  void on_reply(Timestamp needed);         // TimestampPolicy::place_copy() of a replica
  bool is_due();                           // once the consistency level is met
  void restamp(Mutation& mutation) const;  // REQUIRES: is_due()

 private:
  std::shared_ptr<DriverOrder::Write> of_driver_;
  Timestamp needed_ = kNoTimestamp;
  bool is_stamped_by_node_ = false;
};

}  // namespace ringlet
