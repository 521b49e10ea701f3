// All shards share the newest timestamp through one atomic.
#include "core/replication/stamp_gossip.h"

#include <algorithm>

#include "core/base/ring_limits.h"
#include "core/data/timestamps.h"

namespace ringlet {

Timestamp newest_local_stamp(const ShardContext& context) {
  Timestamp newest{0};
  for (uint16_t shard = 0; shard < context.shards.count(); ++shard)
    newest = std::max(newest, context.shards[ShardId{shard}].stamps.newest_ahead());
  return newest;
}

void record_peer_stamp(ShardContext& context, Timestamp newest) {
  const int64_t believed = std::min(newest.raw, context.shard().stamps.next().raw + kClocksApartMicros);
  for (int64_t known = context.member.newest_stamp; believed > known;)
    if (context.member.newest_stamp.compare_exchange_weak(known, believed)) break;
}

void mark_clock_stamps(const ShardContext& context, Mutation& copy) {
  const Timestamp at = newest_timestamp(copy);
  copy.marks.ahead = at.raw <= std::max(context.member.newest_stamp.load(), newest_local_stamp(context).raw);
  copy.marks.given = copy.marks.ahead && at > context.env.clock.wall();
}

}  // namespace ringlet
