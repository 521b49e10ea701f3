// A driver whose clock is not behind needs no entry in the DriverOrder, because a translation would not move its write.
#include "core/time/resend.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/timestamps.h"

namespace ringlet {

Resend::Resend(DriverOrder& order, const Mutation& unplaced, Kind kind) {
  const WriteStamp& stamp = unplaced.stamp;
  const bool is_allowed = kind == Kind::plain_write && !stamp.is_mixed;
  is_stamped_by_node_ = is_allowed && stamp.by == StampedBy::node;
  if (!stamp.is_from_client() || stamp.client_behind_us == 0) return;
  of_driver_ = std::make_shared<DriverOrder::Write>(order, unplaced.token, stamp.at, stamp.client_behind_us);
  if (!is_allowed) (void)of_driver_->moves();  // decides now
}

void Resend::before_first_send(Mutation& placed) {
  MUST(placed.stamp.by == StampedBy::statement);
  if (!of_driver_ || (placed.stamp.at == of_driver_->said() && !of_driver_->is_decided())) return;
  if (of_driver_->is_decided() && of_driver_->moves() && placed.stamp.at < of_driver_->in_nodes_time()) restamp(placed);
  of_driver_.reset();
}

void Resend::on_reply(Timestamp needed) {
  needed_ = std::max(needed_, needed);
  if (of_driver_ && needed != kNoTimestamp) of_driver_->called_late(needed);
}

bool Resend::is_due() { return of_driver_ ? of_driver_->moves() : is_stamped_by_node_ && needed_ != kNoTimestamp; }

void Resend::restamp(Mutation& mutation) const {
  const Timestamp at = of_driver_ ? of_driver_->in_nodes_time() : needed_;
  MUST(at != kNoTimestamp);
  move_timestamps(mutation, mutation.stamp.at, at);
  mutation.stamp.at = at;
  mutation.marks.given = true;
}

}  // namespace ringlet
