// The majority's time is the median of its clocks.
#include "core/time/majority_time.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

namespace ringlet {

std::optional<Timestamp> majority_time(NodeClock own, std::span<const NodeClock> peers, size_t nodes,
                                       std::optional<Timestamp> held) {
  constexpr int64_t kAgreeMicros = 600'000'000, kJitterMicros = 100'000;
  const auto is_near_held = [&](Timestamp time, int64_t apart) {
    return held && std::abs(time.raw - held->raw) <= apart;
  };
  const auto steadied = [&](Timestamp time) { return is_near_held(time, kJitterMicros) ? *held : time; };

  std::vector<Timestamp> trusted;
  if (own.is_trusted) trusted.push_back(own.wall);
  for (const NodeClock& peer : peers)
    if (peer.is_trusted) trusted.push_back(peer.wall);
  std::ranges::sort(trusted);
  const size_t majority = nodes / 2 + 1;
  for (size_t first = 0; nodes > 1 && first + majority <= trusted.size(); ++first)
    if (trusted[first + majority - 1].raw - trusted[first].raw <= kAgreeMicros)
      return steadied(trusted[first + majority / 2]);

  for (const NodeClock& peer : peers)
    if (is_near_held(peer.wall, kAgreeMicros) && (peer.is_trusted || !own.is_trusted)) return steadied(peer.wall);
  if (nodes > 1 && is_near_held(own.wall, kAgreeMicros)) return own.wall;
  return nodes > 1 && peers.empty() && !own.is_trusted ? held : std::nullopt;
}

}  // namespace ringlet
