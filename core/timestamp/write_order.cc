// The less usual cases of WriteOrder: clocks that disagree.
#include "core/timestamp/write_order.h"

#include <cstdlib>

#include "core/base/planted.h"
#include "core/data/timestamps.h"

namespace ringlet {
namespace {

// While the node's clock is certainly wrong clients know the time better, and nobody knows how long the node was off.
constexpr int64_t kTenYearsMicros = int64_t{3653} * 86400 * 1'000'000;
constexpr int64_t kSameTimeMicros = 200'000, kForgottenMicros = 10'000'000;
// What a client sends in one go may be moved to a little beyond the wall clock (client_clock.h).
constexpr int64_t kMovedAheadMicros = 10'000;

}  // namespace

void WriteOrder::begin(Timestamp newest) { places_.fill({newest.raw, newest.raw}); }

void WriteOrder::place(Mutation& mutation) {
  if (mutation.stamped_by == StampedBy::statement) return hear_of_replica(mutation);
  const Timestamp at{settle(mutation)};
  mutation.given = mutation.stamped_by != StampedBy::client || at != mutation.stamp;
  if (at != mutation.stamp) move_timestamps(mutation, mutation.stamp, at);
  mutation.stamp = at;
  note(mutation);
}

int64_t WriteOrder::settle_own(Place& place, int64_t at, StampedBy by) {
  if (by == StampedBy::record) return at;
  // A conditional write or counter update lies above its own partition's data, which a statement may have dated far ahead. Other
  // partitions share this place, and must not inherit that.
  const int64_t known = std::max({place.newest, stamps_.newest().raw, clock_.wall().raw});
  if (by == StampedBy::owner && at > known && micros_between(known, at) > kClocksApartMicros) return at;
  if (by == StampedBy::node && place.newest >= at && is_mistake(micros_between(at, place.newest)))
    at = place.newest + 1;
  place.given = std::max(place.given, at);
  place.newest = std::max(place.newest, at);
  return at;
}

// Such a client tells nothing of whether the node's clock is right.
int64_t WriteOrder::settle_imported(Place& place, const Mutation& mutation) {
  if (place.newest > std::max({place.moved, place.passed, place.imported})) place.given = place.newest;
  const int64_t at = mutation.stamp.raw <= place.newest ? settle_late(place, mutation) : mutation.stamp.raw;
  place.newest = std::max(place.newest, at);
  place.imported = std::max(place.imported, at);
  return at;
}

int64_t WriteOrder::settle_late(Place& place, const Mutation& mutation) {
  int64_t at = mutation.stamp.raw;
  const int64_t behind_us = mutation.client_behind_us, wall = clock_.wall().raw;
  if (const int64_t was_past = std::max({place.moved, place.passed, place.imported});
      was_past > wall + kMovedAheadMicros)
    place.given = std::max(place.given, was_past);  // the clock has stepped back
  if (!mutation.client_has_node_time) place.given = std::max(place.given, place.imported);
  const int64_t above = std::max(place.given, place.moved);
  if (at > above || PLANTED(late_write_keeps_its_time))
    return at;  // only drivers are above it, and their order is theirs
  if (clock_is_wrong()) return place.given = ++place.newest;
  if (micros_between(at, above) > kClocksApartMicros && behind_us <= kClocksApartMicros) return at;
  at += behind_us;  // when it was sent, by this node's clock
  if (at <= place.given && place.given > wall)
    at = ++place.given;
  else
    place.moved = std::max(place.moved, at);
  place.newest = std::max(place.newest, at);
  return at;
}

Timestamp WriteOrder::next_for(Token token, std::optional<int64_t> client_default) {
  const int64_t now = stamps_.next().raw;
  const int64_t at = client_default ? std::min(*client_default, now) : now;
  const Place& place = place_of(token);
  return Timestamp{place.newest >= at && is_mistake(micros_between(at, place.newest)) ? place.newest + 1 : at};
}

Timestamp WriteOrder::above_earlier(Token token, Timestamp at) {
  const int64_t newest = place_of(token).newest;
  return newest >= at.raw && is_mistake(micros_between(stamps_.next().raw, newest)) ? Timestamp{newest + 1} : at;
}

// Old or coming times that are meant tell nothing: they stand still or leap, and are soon over.
void WriteOrder::hear_other_time(int64_t at) {
  if (at < 0) return;  // before 1970: no clock says that
  look_at_clock();
  const int64_t wall = clock_.wall().raw, apart = at - wall;
  if (std::abs(apart) <= kClocksApartMicros) {
    heard_apart_ = 0;
  } else if (heard_apart_ != 0 && std::abs(apart - heard_apart_) <= kSameTimeMicros) {
    heard_until_ = wall;
  } else if (heard_apart_ == 0 || std::abs(wall - heard_until_) > kForgottenMicros) {
    heard_apart_ = apart;
    heard_since_ = heard_until_ = wall;
  }
}

void WriteOrder::look_at_clock() {
  soon_ = clock_.wall().raw + kClockStepMicros;
  if (stamps_.behind()) soon_ = stamps_.newest().raw + kTenYearsMicros;
}

// Another node has given a write its place, or this one before it went to several: what comes later has to lie above.
void WriteOrder::hear_of_replica(const Mutation& mutation) {
  if (!mutation.by_clock && !mutation.ahead) return;
  const Timestamp newest = newest_timestamp(mutation);
  Place& place = place_of(mutation.token);
  place.newest = std::max(place.newest, newest.raw);
  if (mutation.given) place.given = std::max(place.given, newest.raw);
  if (mutation.by_clock) stamps_.note(newest);
  if (mutation.ahead) stamps_.note_ahead(newest);
}

void WriteOrder::note(Mutation& mutation) {
  if (mutation.stamped_by == StampedBy::record || mutation.mixed) return;
  if (mutation.stamp.raw > soon_) look_at_clock();
  mutation.by_clock = mutation.stamp.raw <= soon_;
  mutation.ahead = !mutation.by_clock && mutation.stamp.raw <= soon_ + kClocksApartMicros;
  if (mutation.by_clock) stamps_.note(mutation.stamp);
  if (mutation.ahead) stamps_.note_ahead(mutation.stamp);
}

void WriteOrder::forget_future(Timestamp now) {
  soon_ = 0;
  stamps_.forget_future(now);
  for (Place& place : places_)
    if (place.newest > now.raw) place = {now.raw, std::min(place.given, now.raw)};
}

}  // namespace ringlet
