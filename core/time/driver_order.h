// DriverOrder: keeps the order of drivers' writes to one partition that are in flight together. Pure.
//
// A replica may call one of the writes late, for a timestamp that a node has given, and the late write moves to the nodes' time and goes again
// (resend.h). The other writes may meet their level without that replica.
//
// Always holds, for the writes that one shard coordinates
//   - a write that moves takes all later ones along: those in flight, and those to come until their driver's clock has passed the moved ones
//   - a write that keeps its timestamp makes the earlier ones keep theirs that would pass it
// Writes through other coordinators are unknown here.
#pragma once

#include <array>
#include <map>
#include <optional>

#include "core/base/types.h"

namespace ringlet {

class DriverOrder {
 public:
  class Write;

  DriverOrder() { moved_to_.fill(kNoTimestamp); }
  DriverOrder(const DriverOrder&) = delete;
  ~DriverOrder();

 private:
  using Undecided = std::multimap<std::pair<Token, Timestamp>, Write*>;
  void move_from(Undecided::iterator first);
  void decide(Undecided::iterator last);
  Timestamp& moved_to(Token token) { return moved_to_[static_cast<uint64_t>(token.raw) % moved_to_.size()]; }

  Undecided undecided_;
  std::array<Timestamp, 1024> moved_to_;  // the newest, of all partitions whose tokens end alike
};

// Made when the write arrives, before anything is waited for.
class DriverOrder::Write {
 public:
  // `said`: the driver's timestamp. `behind_us`, above 0: how far the driver's clock is slow (core/time/client_clock.h).
  Write(DriverOrder& order, Token token, Timestamp said, int64_t behind_us);
  Write(const Write&) = delete;
  ~Write();

  Timestamp said() const { return said_; }
  Timestamp in_nodes_time() const { return Timestamp{said_.raw + behind_us_}; }

  // A replica has a timestamp that a node has given, and the write would have to be at `above` to win.
  void called_late(Timestamp above);
  bool is_decided() const { return moves_.has_value(); }
  // Decides, if nothing has yet: ask when the write's level is met, or when the write could not go again later.
  bool moves();

 private:
  friend class DriverOrder;
  DriverOrder& order_;
  const Timestamp said_;
  const int64_t behind_us_;
  Undecided::iterator entry_;  // until decided
  bool is_late_ = false;
  std::optional<bool> moves_;
};

}  // namespace ringlet
