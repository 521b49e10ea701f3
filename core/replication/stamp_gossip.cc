// All shards share the newest timestamp through one atomic.
#include "core/replication/stamp_gossip.h"

#include <algorithm>

#include "core/base/ring_limits.h"
#include "core/data/timestamps.h"
#include "core/time/resend.h"

namespace ringlet {
namespace {

// A node whose clock is not trusted may be the one that is wrong.
int64_t believable_part(int64_t of_peer, Timestamp own, const Shard& shard) {
  if (of_peer <= own.raw + kClocksApartMicros) return of_peer;
  return std::min(of_peer, own.raw + (shard.timestamps.is_clock_trusted() ? kClocksApartMicros : kLongestOffMicros));
}

}  // namespace

Timestamp newest_local_stamp(const ShardContext& context) {
  Timestamp newest{0};
  for (uint16_t shard = 0; shard < context.shards.count(); ++shard)
    newest = std::max(newest, context.shards[ShardId{shard}].stamps.newest_ahead());
  return newest;
}

void record_peer_stamp(ShardContext& context, Timestamp newest) {
  const int64_t believed = believable_part(newest.raw, context.shard().stamps.next(), context.shard());
  for (int64_t known = context.member.newest_stamp; believed > known;)
    if (context.member.newest_stamp.compare_exchange_weak(known, believed)) break;
}

void record_peer_time(const ShardContext& context, Timestamp time) {
  constexpr Duration kAheadLasts = seconds(10);
  if (time.raw > context.env.clock.wall().raw + kClocksAgreeMicros)
    context.member.peer_ahead_until = (context.now() + kAheadLasts).nanos;
}

bool follows_peer_to(const ShardContext& context, Timestamp needed) {
  record_peer_time(context, needed);
  return context.now().nanos < context.member.peer_ahead_until &&
         believable_part(needed.raw, context.shard().stamps.next(), context.shard()) == needed.raw;
}

void mark_clock_stamps(const ShardContext& context, Mutation& copy) {
  const Timestamp at = newest_timestamp(copy);
  const Timestamp local = newest_local_stamp(context), own = std::max(local, context.env.clock.wall());
  copy.marks.ahead = at <= local || at.raw <= believable_part(context.member.newest_stamp, own, context.shard());
  copy.marks.given = copy.marks.ahead && at > context.env.clock.wall();
}

}  // namespace ringlet
