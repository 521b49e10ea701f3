// Generations belong to shard 0, so only its heartbeats carry them and only it acts on the reply.
#include "core/replication/rpc/heartbeat.h"

#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/env/disk_timer.h"
#include "core/replication/rpc/earlier_releases.h"
#include "core/replication/stamp_gossip.h"

namespace ringlet {
namespace {

constexpr FormatVersion kPaceFormat{5};  // release 0.4.0 rejects a Welcome that has a DiskPace

// Among the tables with more than one replica. INT64_MAX if there is none.
int64_t shortest_gc_grace_seconds(const Schema& schema) {
  int64_t shortest = INT64_MAX;
  for (const auto& [name, keyspace] : schema.keyspaces)
    if (ReplicationFactors::of(keyspace->replication).total > 1)
      for (const auto& [table_name, table] : keyspace->tables)
        shortest = std::min<int64_t>(shortest, table->options.gc_grace_seconds);
  return shortest;
}

}  // namespace

void declare_older_copy(const ShardContext& context, Timestamp lacking, bool is_age_known) {
  RingMember& member = context.member;
  MUST(context.home.raw == 0);
  if (member.is_too_old) return;
  if (!is_age_known || member.info.is_witness ||
      !may_hold_deleted_rows(member.generations.own(), lacking, context.env.clock.wall(),
                             shortest_gc_grace_seconds(*context.shard().schema)))
    return member.generations.hear_of_lack(lacking);
  member.is_too_old = member.was_let_go = true;
  context.env.log.error("ring", too_old_copy(member.info.address));
}

Greeting make_greeting(const ShardContext& context, const Ring& ring) {
  const NodeInfo& self = context.member.info;
  const auto index = ring.find(self.host_id);
  Greeting greeting;
  if (index && !ring.node(*index).is_at(self.address, self.peer_port))
    greeting.address = peer_address(self.address, self.peer_port);
  greeting.generations = generations_for_greeting(context);
  return greeting;
}

Task<Bytes> answer_greeting(ShardContext& context, const ShardView& view, NodeId sender, Greeting greeting,
                            RingVersion sender_ring, CacheHeat heat) {
  RingMember& member = context.member;
  if (!greeting.address.empty() || sender_ring == view.known().ring)
    co_await member.places.heard(sender, std::move(greeting.address));
  const Timestamp lacking = co_await compare_greeted_generations(context, sender, std::move(greeting.generations));
  co_return encode_welcome(view.known(),
                           {.wall = context.env.clock.wall(),
                            .newest = newest_local_stamp(context),
                            .lacking = lacking,
                            .thousandths = member.thousandths,
                            .serves_clients = member.serves_clients,
                            .is_full = member.space.full(),
                            .disk = member.own_disk,
                            .holds_old_writes = member.holds_old_writes(view.known().ring),
                            .pace = member.catalog.format() >= kPaceFormat ? member.disk_timer.pace() : DiskPace{},
                            .heat = all_report_heat(context) ? heat : CacheHeat{}});
}

PeerReport apply_welcome(ShardContext& context, const Welcome& welcome) {
  const PeerReport report{
      .clock_ahead_s = to_seconds(welcome.wall).raw - context.wall_seconds().raw,
      .thousandths = welcome.thousandths,
      .disk = welcome.disk,
      .is_full = welcome.is_full,
      .serves_clients = welcome.serves_clients,
      .holds_old_writes = welcome.holds_old_writes,
      .pace = welcome.pace,
      .heat = welcome.heat,
      .wall_offset_us = std::clamp<int64_t>(welcome.wall.raw, 0, INT64_MAX / 2) - context.now().nanos / 1000};
  record_peer_stamp(context, welcome.newest);
  record_peer_time(context, std::max(welcome.wall, welcome.newest));
  if (context.home.raw == 0 && lacks(context.member.generations.own(), welcome.lacking))
    declare_older_copy(context, welcome.lacking, true);
  return report;
}

}  // namespace ringlet
