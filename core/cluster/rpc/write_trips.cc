// Trips leave in the order in which they were begun.
#include "core/cluster/rpc/write_trips.h"

#include <algorithm>
#include <ranges>

#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/cluster/replicas.h"
#include "core/cluster/rpc/row_questions.h"

namespace ringlet {

struct WriteTrips::Trip {
  RingRef ring;
  NodeIndex peer;
  Traffic traffic;
  Instant earliest, latest;  // of the deadlines
  Bytes mutations{};
  std::vector<std::shared_ptr<CopyWaiter>> waiters{};

  bool has_room(Instant deadline) const {
    return waiters.size() < kTripRequestsMax && mutations.size() < kTripBytes &&
           std::max(latest, deadline) - std::min(earliest, deadline) <= millis(kTripDeadlinesApartMillis);
  }
};

bool WriteTrips::takes(const Mutation& mutation) { return mutation.bytes() <= kSmallWriteBytesMax; }

WriteTrips::Trip& WriteTrips::board(NodeIndex peer, Instant deadline, Traffic traffic) {
  for (const std::shared_ptr<Trip>& trip : boarding_ | std::views::reverse) {
    if (trip->peer != peer || trip->traffic != traffic) continue;
    if (trip->ring == replicas_.ring() && trip->has_room(deadline)) return *trip;
    break;
  }
  if (boarding_.size() == kTripsBoardingMax) depart();
  if (!std::exchange(departs_after_turn_, true)) replicas_.behind().spawn(depart_after_turn());
  return *boarding_.emplace_back(std::make_shared<Trip>(replicas_.ring(), peer, traffic, deadline, deadline));
}

void WriteTrips::send(NodeIndex peer, const Mutation& mutation, Instant deadline, Traffic traffic,
                      std::shared_ptr<CopyWaiter> waiter) {
  Trip& trip = board(peer, deadline, traffic);
  trip.earliest = std::min(trip.earliest, deadline);
  trip.latest = std::max(trip.latest, deadline);
  encoded_.clear();
  ByteWriter one(encoded_), all(trip.mutations);
  encode_mutation(mutation, one);
  all.sized_bytes(encoded_);
  trip.waiters.push_back(std::move(waiter));
}

void WriteTrips::depart() {
  for (std::shared_ptr<Trip>& trip : std::exchange(boarding_, {})) replicas_.behind().spawn(travel(std::move(trip)));
}

Task<void> WriteTrips::depart_after_turn() {
  co_await Executor::current()->yield();
  departs_after_turn_ = false;
  depart();
}

Status WriteTrips::check_ring(const Trip& trip) const {
  if (trip.ring->version() == replicas_.ring()->version()) return {};
  return fail(Errc::stale_ring, "the ring has changed");
}

Task<void> WriteTrips::travel(std::shared_ptr<Trip> trip) {
  Result<WritesTaken> taken;
  if (const Status current = check_ring(*trip); !current)
    taken = fail(current.error());
  else
    taken = co_await replicas_.peers().call<WritesTaken>(trip->ring->node(trip->peer),
                                                         encode_writes(replicas_.view().known(), trip->mutations),
                                                         trip->latest, trip->traffic);
  if (!taken) {
    co_await Executor::current()->yield();  // the call may have failed at once, within send()
    const Result<Timestamp> failed = fail(std::move(taken).error());
    for (const std::shared_ptr<CopyWaiter>& waiter : trip->waiters) waiter->copied(trip->peer, failed);
    co_return;
  }
  std::span<const WriteRemark> remarks = taken->remarks;
  ByteReader mutations(trip->mutations);
  for (size_t number = 0; number < trip->waiters.size(); ++number) {
    const BytesView mutation = mutations.sized_bytes();
    WriteRemark remark;
    if (!remarks.empty() && remarks.front().number == number && !PLANTED(remark_on_write_ignored)) {
      remark = remarks.front();
      remarks = remarks.subspan(1);
    }
    if (remark.is_left_out)
      replicas_.behind().spawn(send_alone(trip, remark, mutation));
    else
      std::exchange(trip->waiters[number], nullptr)->copied(trip->peer, remark.above);
  }
}

// The peer has given the write its place when it came first. Now it would call the write late for those that were sent after it.
Task<void> WriteTrips::send_alone(std::shared_ptr<Trip> trip, WriteRemark remark, BytesView mutation) {
  Result<Timestamp> written = remark.above;
  auto decoded = decode_mutation(mutation);
  MUST(decoded.has_value());
  const ReplicatedMutation what = replicas_.prepare(*std::move(decoded));
  if (const Status current = check_ring(*trip); !current)
    written = fail(current.error());
  else if (auto again = co_await replicas_.write(trip->ring->node(trip->peer), what, trip->latest, trip->traffic);
           !again)
    written = std::move(again);
  std::exchange(trip->waiters[remark.number], nullptr)->copied(trip->peer, written);
}

}  // namespace ringlet
