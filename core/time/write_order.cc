// The rules of write_order.h, one function for each source.
#include "core/time/write_order.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/must.h"
#include "core/base/planted.h"
#include "core/time/client_clock.h"
#include "core/time/stamps.h"

namespace ringlet {
namespace {

constexpr int64_t kSameDistanceMicros = 200'000, kDissentCountsMicros = 2'000'000, kDissentEndsMicros = 10'000'000;
// A burst of writes may be translated to slightly beyond the wall clock (client_clock.h).
constexpr int64_t kBurstMicros = 10'000;

// Clients may send any number, so the difference can overflow.
bool is_far_below(int64_t older, int64_t newer) {
  int64_t distance = 0;
  return older < newer && (__builtin_sub_overflow(newer, older, &distance) || distance > kClocksApartMicros);
}

void raise_to(int64_t& mark, int64_t at) { mark = std::max(mark, at); }

}  // namespace

StampMarks WriteOrder::marks_of(const WriteStamp& stamp, int64_t at, const NodeTime& time) {
  StampMarks marks{.given = !stamp.is_from_client() || at != stamp.at.raw};
  if (stamp.by == StampedBy::record || stamp.is_mixed) return marks;
  const int64_t present = time.is_behind_data ? time.newest + kLongestOffMicros : time.wall + kClockStepMicros;
  marks.by_clock = at <= present;
  marks.ahead = !marks.by_clock && !is_far_below(present, at);
  return marks;
}

void WriteOrder::begin(Timestamp newest) { slots_.fill({.newest = newest.raw, .assigned = newest.raw}); }

void WriteOrder::forget_future(Timestamp now) {
  for (Slot& slot : slots_)
    if (slot.newest > now.raw) slot = {.newest = now.raw, .assigned = std::min(slot.assigned, now.raw)};
}

WriteOrder::Placed WriteOrder::place(Token token, const WriteStamp& stamp, const NodeTime& time) {
  MUST(stamp.by != StampedBy::statement && stamp.client_behind_us >= 0);
  Slot& slot = slots_[slot_of(token)];
  const int64_t at = stamp.is_from_client() ? place_client(slot, stamp, time) : place_own(token, stamp, time);
  MUST(at >= stamp.at.raw);
  MUST(slot.assigned <= slot.newest && slot.past <= slot.newest);
  return {Timestamp{at}, marks_of(stamp, at, time)};
}

int64_t WriteOrder::place_own(Token token, const WriteStamp& stamp, const NodeTime& time) {
  if (stamp.by == StampedBy::record) return stamp.at.raw;
  const Slot& slot = slots_[slot_of(token)];
  // An owner's write lies above its partition's data, which a statement may have dated far ahead. The slot's other partitions must not
  // inherit that.
  if (stamp.by == StampedBy::owner && is_far_below(std::max({slot.newest, time.newest, time.wall}), stamp.at.raw))
    return stamp.at.raw;
  const int64_t at = (stamp.by == StampedBy::node ? above_newest(token, stamp.at, time) : stamp.at).raw;
  assign(token, Timestamp{at});
  return at;
}

int64_t WriteOrder::place_client(Slot& slot, const WriteStamp& stamp, const NodeTime& time) {
  const bool is_import = stamp.by == StampedBy::importer, is_late = stamp.at.raw <= slot.newest;
  if (!is_import) observe_client(stamp.at.raw, time.wall);
  if (is_import && slot.newest > slot.past) slot.assigned = slot.newest;
  const int64_t at = is_late ? place_late(slot, stamp, time) : stamp.at.raw;
  raise_to(slot.newest, at);
  if (is_import) raise_to(slot.imported, at);
  if (is_import || (!is_late && stamp.client_behind_us > 0)) raise_to(slot.past, at);
  return at;
}

int64_t WriteOrder::place_late(Slot& slot, const WriteStamp& stamp, const NodeTime& time) const {
  if (slot.past > time.wall + kBurstMicros) raise_to(slot.assigned, slot.past);  // the clock has stepped back
  if (stamp.by != StampedBy::importer) raise_to(slot.assigned, slot.imported);
  const int64_t at = stamp.at.raw, to_pass = std::max(slot.assigned, slot.translated);
  if (at > to_pass || PLANTED(late_write_keeps_its_time)) return at;
  if (is_in_doubt(time)) return slot.assigned = slot.newest + 1;
  if (is_far_below(at, to_pass) && stamp.client_behind_us <= kClocksApartMicros) return at;
  const int64_t sent = at + stamp.client_behind_us;
  if (sent <= slot.assigned && slot.assigned > time.wall) return ++slot.assigned;
  raise_to(slot.translated, sent);
  raise_to(slot.past, sent);
  return sent;
}

Timestamp WriteOrder::above_newest(Token token, Timestamp at, const NodeTime& time) const {
  const int64_t newest = slots_[slot_of(token)].newest;
  return newest >= at.raw && (!is_far_below(at.raw, newest) || is_in_doubt(time)) ? Timestamp{newest + 1} : at;
}

// A node never means an old time, however far its clock is behind. For a driver's write, only the coordinator knows whether it does.
std::optional<Timestamp> WriteOrder::needed_by(Token token, const Placed& copy, const NodeTime& time) const {
  const Slot& slot = slots_[slot_of(token)];
  const int64_t to_pass = copy.marks.given ? slot.newest : slot.assigned;
  const bool is_late = copy.marks.orders_later_writes() && copy.at.raw >= 0 && to_pass >= copy.at.raw &&
                       (!is_far_below(time.wall, to_pass) || is_in_doubt(time));
  return is_late ? std::optional(Timestamp{to_pass + 1}) : std::nullopt;
}

void WriteOrder::record(Token token, const Placed& copy) {
  MUST(copy.marks.orders_later_writes());
  Slot& slot = slots_[slot_of(token)];
  raise_to(slot.newest, copy.at.raw);
  if (copy.marks.given) raise_to(slot.assigned, copy.at.raw);
}

// Deliberate timestamps stand still or leap, so only a running clock keeps its distance.
void WriteOrder::observe_client(int64_t at, int64_t wall) {
  if (at < 0) return;  // no clock shows a time before 1970
  const int64_t distance = at - wall;
  if (std::abs(distance) <= kClocksApartMicros)
    dissent_.reset();
  else if (dissent_ && distance - kSameDistanceMicros <= dissent_->distance &&
           dissent_->distance - kSameDistanceMicros <= distance)
    dissent_->until = wall;
  else if (!dissent_ || std::abs(wall - dissent_->until) > kDissentEndsMicros)
    dissent_ = Dissent{distance, wall, wall};
}

bool WriteOrder::is_in_doubt(const NodeTime& time) const {
  return time.is_behind_data || (dissent_ && dissent_->until - dissent_->since >= kDissentCountsMicros);
}

}  // namespace ringlet
