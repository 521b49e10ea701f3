// WriteOrder: the state machine that makes the last writer win, whatever the clocks say. Pure: each step takes the time as an argument.
//
// It remembers the newest timestamps in each slot, which stands for all partitions whose tokens end alike, and places a write by its source:
//
//   statement   is never changed, and changes nothing here
//   node        gets the node's time, or the timestamp just above the slot's newest
//   owner       gets the earlier of the client's default and the node's time, or the timestamp just above the slot's newest
//   client      is unchanged while only other drivers' timestamps are above it. Below one that a node assigned, it is translated to the
//               node's time of the moment when it was sent. So are the driver's next writes, which keeps their order. It enters the future
//               only to pass an assigned timestamp that is there already
//   importer    is placed like a client's write, but wins over drivers with fast clocks, and counts as assigned for drivers that follow
//
// Two rules apply to all sources:
//   - When the node's clock steps back, the timestamps that it had already passed count as assigned by the node.
//   - A distance of more than kClocksApartMicros is deliberate and is left alone, unless the client's clock keeps running that far behind
//     (client_clock.h) or the node's clock is in doubt. It is in doubt while it is behind the data, or while all clients agree on another
//     time. Then the order of arrival alone decides.
#pragma once

#include <algorithm>
#include <array>
#include <optional>

#include "core/data/write_stamp.h"

namespace ringlet {

struct NodeTime {
  int64_t wall = 0;
  int64_t newest = 0;  // timestamp in the data that is evidence of the time
  bool is_behind_data = false;
};

class WriteOrder {
 public:
  struct Placed {
    Timestamp at;
    StampMarks marks;
  };

  void begin(Timestamp newest);       // every later write is placed above it
  void forget_future(Timestamp now);  // the clock is right, so timestamps ahead of it were wrong

  // REQUIRES: the timestamp is not final.
  Placed place(Token token, const WriteStamp& stamp, const NodeTime& time);
  // `at`, or the timestamp just above the slot's newest unless that is deliberately far ahead.
  Timestamp above_newest(Token token, Timestamp at, const NodeTime& time) const;
  // These two complete above_newest() to place() for a timestamp of the node. Partitions that are placed together take the steps
  // separately, so that those in one slot do not raise each other.
  void assign(Token token, Timestamp at) {
    Slot& slot = slots_[slot_of(token)];
    slot.assigned = std::max(slot.assigned, at.raw);
    slot.newest = std::max(slot.newest, at.raw);
  }
  static StampMarks marks_of(const WriteStamp& stamp, int64_t at, const NodeTime& time);

  // For a write that was placed elsewhere. If it is late, the first returns the timestamp that it needs in order to win.
  std::optional<Timestamp> needed_by(Token token, const Placed& copy, const NodeTime& time) const;
  void record(Token token, const Placed& copy);

 private:
  static constexpr size_t kSlots = 1024;
  struct Slot {
    int64_t newest = 0;      // of all placed writes; the other members are the newest of some of them
    int64_t assigned = 0;    // by a node
    int64_t translated = 0;  // from a client's time to the node's
    int64_t imported = 0;
    int64_t past = 0;  // translated, imported, or from a client and not ahead of the wall clock when it arrived
  };
  // The clients' clocks run at this distance from the node's, and none has agreed with the node since.
  struct Dissent {
    int64_t distance = 0, since = 0, until = 0;
  };

  static size_t slot_of(Token token) { return static_cast<size_t>(static_cast<uint64_t>(token.raw) % kSlots); }
  int64_t place_own(Token token, const WriteStamp& stamp, const NodeTime& time);
  int64_t place_client(Slot& slot, const WriteStamp& stamp, const NodeTime& time);
  int64_t place_late(Slot& slot, const WriteStamp& stamp, const NodeTime& time) const;
  void observe_client(int64_t at, int64_t wall);
  bool is_in_doubt(const NodeTime& time) const;

  std::optional<Dissent> dissent_;
  std::array<Slot, kSlots> slots_{};
};

}  // namespace ringlet
