// The envelope itself is in messages.cc.
#include "core/replication/rpc/horizon_exchange.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/data/eviction_key.h"

namespace ringlet {

Bytes HorizonExchange::add_to_request(const NodeId& peer, Bytes request) const {
  const Horizons& own = *context_.shard().horizons.exchanged;
  if (own.digest() == 0) return request;
  const auto known = peer_digests_.find(peer);
  return with_horizons(request, own, known == peer_digests_.end() || known->second != own.digest());
}

Bytes HorizonExchange::add_to_reply(const HorizonNote& of_request, Bytes reply) const {
  const Horizons& own = *context_.shard().horizons.exchanged;
  if (own.digest() == 0) return reply;
  return with_horizons(reply, own, of_request.digest != own.digest());
}

void HorizonExchange::record_reply(const NodeId& peer, const HorizonNote& note) {
  if (note.digest != 0 || !peer_digests_.empty()) peer_digests_[peer] = note.digest;
}

bool HorizonExchange::has_higher(const HorizonNote& note) const {
  const Shard& shard = context_.shard();
  if (shard.horizons.keeper == nullptr || PLANTED(horizon_not_carried)) return false;
  return std::ranges::any_of(note.horizons, [&](const auto& one) {
    if (one.second <= shard.horizons.exchanged->of(one.first)) return false;
    if (shard.horizons.table_of(one.first, *shard.schema) != nullptr) return true;
    const TableId evicted = table_of_eviction(one.first);
    return shard.schema->table(evicted) != nullptr &&
           is_eviction_news(one.second, shard.horizons.kept_from(evicted), context_.env.clock.wall());
  });
}

Task<void> HorizonExchange::adopt(const HorizonNote& note) {
  return context_.shard().horizons.keeper->adopt(note.horizons);
}

}  // namespace ringlet
