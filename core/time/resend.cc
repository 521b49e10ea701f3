// A driver whose clock is not behind needs no entry in the DriverOrder, because a translation would not move its write.
#include "core/time/resend.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/timestamps.h"
#include "core/time/client_clock.h"
#include "core/time/clock_trust.h"

namespace ringlet {
namespace {

void assign_timestamp(Mutation& mutation, Timestamp at) {
  MUST(at > mutation.stamp.at);
  move_timestamps(mutation, mutation.stamp.at, at);
  mutation.stamp.at = at;
  mutation.marks.given = true;
}

}  // namespace

Resend::Resend(ResendOrder& order, const Mutation& unplaced, Kind kind, Timestamp wall) : arrived_(wall) {
  const WriteStamp& stamp = unplaced.stamp;
  proposed_ = stamp.at;
  translated_ = Timestamp{stamp.at.raw + stamp.client_behind_us};
  if (kind == Kind::logged_batch && stamp.client_behind_us > kClocksAgreeMicros) passes_up_to_ = translated_;
  const bool is_plain = kind == Kind::plain_write && !stamp.is_mixed;
  is_stamped_by_node_ = is_plain && stamp.by == StampedBy::node;
  const bool means_now =
      stamp.by == StampedBy::node || (stamp.is_from_client() && translated_.raw >= wall.raw - kClocksApartMicros);
  if (means_now && !stamp.is_mixed) in_line_ = std::make_shared<ArrivalOrder::Write>(order.raised, unplaced.token);
  if (!stamp.is_from_client() || stamp.client_behind_us == 0) return;
  of_driver_ = std::make_shared<DriverOrder::Write>(order.translated, unplaced.token, stamp.at, stamp.client_behind_us);
  if (!is_plain) (void)of_driver_->moves();  // decides now
}

void Resend::before_first_send(Mutation& placed) {
  MUST(placed.stamp.by == StampedBy::statement);
  // A coordinator that doubts its clock has placed the write by arrival, just above the little that it has seen.
  if (proposed_ < placed.stamp.at && placed.stamp.at < translated_) passes_up_to_ = translated_;
  if (of_driver_ && (placed.stamp.at != of_driver_->said() || of_driver_->is_decided())) {
    if (of_driver_->is_decided() && of_driver_->moves() && placed.stamp.at < of_driver_->in_nodes_time())
      assign_timestamp(placed, of_driver_->in_nodes_time());
    of_driver_.reset();
  }
  sent_ = placed.stamp.at;
}

void Resend::on_late(Timestamp needed, bool is_peer_ahead) {
  MUST(needed != kNoTimestamp);
  if (is_stamped_by_node_) needed_ = std::max(needed_, needed);
  if (of_driver_ && needed.raw <= translated_.raw + kClocksApartMicros) of_driver_->called_late(needed);
  const bool is_future = is_peer_ahead && needed.raw > arrived_.raw - kClocksAgreeMicros;
  if (in_line_ && (is_future || needed <= passes_up_to_)) in_line_->needs(needed);
}

Timestamp Resend::target() const {
  return std::max({needed_, of_driver_ && of_driver_->moves() ? of_driver_->in_nodes_time() : kNoTimestamp,
                   in_line_ ? in_line_->decide() : kNoTimestamp});
}

void Resend::restamp(Mutation& mutation) const {
  assign_timestamp(mutation, target());
  if (!is_stamped_by_node_ && is_in_future(mutation.stamp.at, arrived_))
    mutation.marks = {.given = true, .ahead = true};
}

}  // namespace ringlet
