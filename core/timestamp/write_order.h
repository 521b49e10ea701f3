// WriteOrder: whoever writes last wins, whatever the clocks say. The shard that owns a partition sees its writes arrive, and moves the
// timestamps of one that would lie below what came before it.
//
//   USING TIMESTAMP        stays as it is, always
//   the driver's default   stays as it is, unless a node has given the place a newer timestamp: then it becomes the node's time of the
//                          moment when it was sent, and so do those that follow, which keeps the order in which drivers wrote them.
//                          It never becomes a time to come: what another node stamps later has to win
//                          What had passed by this node's clock when it came counts as given by the node, once that clock has stepped
//                          back behind it
//   an import's default    is the node's time: above what faster clocks have written, and below what drivers write later. Among
//                          themselves its rows keep their order, however they arrive
//   none                   the node's time, or just above what the place has seen
//   conditions, counters   the client's default or the node's time, whichever is earlier, or just above what the place has seen
//
// A place stands for all partitions whose tokens end alike: one look into an array. It knows the timestamps that came since the
// start; all places begin at the newest time in the data, that of fast clients included. Differences above kClocksApartMicros are meant (a driver may write
// what happened last week), unless the client's clock goes on that far behind (client_clock.h) or the node's own clock is wrong: it stands before the data (Stamps::behind), or all clients show
// the same other time. Then arrival alone counts.
// The shard's thread only.
#pragma once

#include <array>
#include <optional>

#include "core/data/mutation.h"
#include "core/timestamp/client_clock.h"
#include "core/timestamp/stamps.h"

namespace ringlet {

class WriteOrder {
 public:
  WriteOrder(const Clock& clock, Stamps& stamps) : clock_(clock), stamps_(stamps) {}
  void begin(Timestamp newest);  // before the first write

  // Gives a write its place before it is applied, and moves its timestamps there.
  void place(Mutation& mutation);

  // For a write that depends on what is there (StampedBy::owner), drawn while its partition is locked. It has to lie above what is
  // read there as well.
  Timestamp next_for(Token token, std::optional<int64_t> client_default);

  // Where a write that another node has stamped `at` has to lie. No node means a time long ago: however far its clock is behind, it is wrong.
  Timestamp above_earlier(Token token, Timestamp at);

  // Has a node given the place of a client's write a newer timestamp, within the time that clocks may differ?
  bool is_below_given(Token token, Timestamp clients) {
    return clients <= given(token) && micros_between(clients.raw, given(token).raw) <= kClocksApartMicros;
  }
  Timestamp given(Token token) { return Timestamp{place_of(token).given}; }  // the newest

  void forget_future(Timestamp now);  // the clock is right: what lies ahead of it was wrong

 private:
  struct Place {
    int64_t newest = 0;    // of what no statement stamped
    int64_t given = 0;     // of those, by a node: a client's clock may not have reached it
    int64_t moved = 0;     // of those, a client's in a node's time: its next ones follow, until they are above anyway
    int64_t passed = 0;    // of those, a client's that was not ahead of the wall clock when it came
    int64_t imported = 0;  // of those, of a client that has the node's time: given by the node, for all other clients
  };
  // Statements and drivers may name any number: one so old that the difference has no number of its own is as far away as can be.
  static int64_t micros_between(int64_t older, int64_t newer) {
    int64_t between = 0;
    return __builtin_sub_overflow(newer, older, &between) ? INT64_MAX : between;
  }
  Place& place_of(Token token) { return places_[static_cast<uint64_t>(token.raw) % places_.size()]; }
  int64_t settle(const Mutation& mutation) {
    Place& place = place_of(mutation.token);
    const int64_t at = mutation.stamp.raw;
    if (mutation.stamped_by != StampedBy::client) return settle_own(place, at, mutation.stamped_by);
    if (mutation.client_has_node_time) return settle_imported(place, mutation);
    if (at > soon_ || at < soon_ - kClocksApartMicros) [[unlikely]]
      hear_other_time(at);
    else
      heard_apart_ = 0;  // a client that agrees
    if (at <= place.newest) return settle_late(place, mutation);
    if (mutation.client_behind_us > 0) place.passed = at;
    return place.newest = at;
  }
  int64_t settle_own(Place& place, int64_t at, StampedBy by);
  int64_t settle_imported(Place& place, const Mutation& mutation);
  int64_t settle_late(Place& place, const Mutation& mutation);
  void hear_other_time(int64_t at);
  void hear_of_replica(const Mutation& mutation);
  bool clock_is_wrong() {
    return (heard_apart_ != 0 && heard_until_ - heard_since_ >= kHeardMicros) || stamps_.behind();
  }
  bool is_mistake(int64_t apart) { return apart <= kClocksApartMicros || clock_is_wrong(); }
  void look_at_clock();
  void note(Mutation& mutation);

  static constexpr int64_t kHeardMicros = 2'000'000;

  const Clock& clock_;
  Stamps& stamps_;
  int64_t soon_ = 0;  // up to here a timestamp tells what time it is; from when the clock was looked at last
  // Clients are so far from the wall clock's time, their time goes on as it does, and none agrees with it; 0: nothing of that kind.
  int64_t heard_apart_ = 0, heard_since_ = 0, heard_until_ = 0;
  std::array<Place, 1024> places_{};
};

}  // namespace ringlet
