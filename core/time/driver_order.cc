// A write is in the map until it is decided. Answers mostly come in order, so that a decision finds no earlier write there.
#include "core/time/driver_order.h"

#include <algorithm>

#include "core/time/client_clock.h"

namespace ringlet {

// A clock that is less behind goes with the nodes': what the node sees of it is the time on the wire.
constexpr int64_t kSameClockMicros = 2'000;

DriverOrder::~DriverOrder() {
  for (const auto& [key, write] : undecided_) write->moves_ = false;
}

void DriverOrder::move_from(Undecided::iterator first) {
  const Token token = first->first.first;
  Timestamp& newest = moved_to(token);
  for (auto entry = first; entry != undecided_.end() && entry->first.first == token; entry = undecided_.erase(entry)) {
    entry->second->moves_ = true;
    newest = std::max(newest, entry->second->in_nodes_time());
  }
}

// The write moves where it is late, or an earlier one is. Else it stays, and so does each earlier one whose move would pass a write that stays.
void DriverOrder::decide(Undecided::iterator last) {
  const auto [token, said] = last->first;
  const auto is_late = [](const auto& entry) { return entry.second->is_late_; };
  const auto end = std::next(last);
  const auto late = std::find_if(undecided_.lower_bound({token, Timestamp{INT64_MIN}}), end, is_late);
  if (late != end) return move_from(late);
  Timestamp stays = said;
  for (auto entry = end; entry != undecided_.begin() && std::prev(entry)->first.first == token;) {
    Write& write = *(--entry)->second;
    if (write.in_nodes_time() < stays) continue;
    stays = write.said();
    write.moves_ = false;
    entry = undecided_.erase(entry);
  }
}

DriverOrder::Write::Write(DriverOrder& order, Token token, Timestamp said, int64_t behind_us)
    : order_(order), said_(said), behind_us_(behind_us), entry_(order.undecided_.insert({{token, said}, this})) {
  const Timestamp moved_to = order.moved_to(token);
  if (said > moved_to) return;
  const bool is_meant_so_old = moved_to.raw - said.raw > kClocksApartMicros && behind_us <= kClocksApartMicros;
  if (!is_meant_so_old) order.move_from(entry_);
}

DriverOrder::Write::~Write() {
  if (!is_decided()) order_.undecided_.erase(entry_);
}

// The replica names only the newest timestamp that it knows for several partitions: a slow clock may be below others, too. With a right clock, a
// move that stays below the newest one is in vain, and could pass the driver's writes through other coordinators.
void DriverOrder::Write::called_late(Timestamp above) {
  is_late_ |= above <= in_nodes_time() || behind_us_ > kSameClockMicros;
}

bool DriverOrder::Write::moves() {
  if (!is_decided()) order_.decide(entry_);
  return *moves_;
}

}  // namespace ringlet
