// Generations belong to shard 0, so only its heartbeats carry them and only it acts on the reply.
#include "core/cluster/rpc/heartbeat.h"

#include <algorithm>

#include "core/cluster/stamp_gossip.h"

namespace ringlet {
namespace {

// Among the tables with more than one replica. INT64_MAX if there is none.
int64_t shortest_gc_grace_seconds(const Schema& schema) {
  int64_t shortest = INT64_MAX;
  for (const auto& [name, keyspace] : schema.keyspaces)
    if (ReplicationFactors::of(keyspace->replication).total > 1)
      for (const auto& [table_name, table] : keyspace->tables)
        shortest = std::min<int64_t>(shortest, table->options.gc_grace_seconds);
  return shortest;
}

// A peer that knows a generation which this node lacks proves that the node was started from an old copy of its data directory. The node
// then repairs itself, unless the copy is so old that it could bring deleted rows back.
void check_generation(ShardContext& context, Timestamp known_to_peer) {
  RingMember& member = context.member;
  Generations& generations = member.generations;
  if (context.home.raw != 0 || member.is_too_old || !lacks(generations.own(), known_to_peer)) return;
  if (!may_hold_deleted_rows(generations.own(), known_to_peer, context.env.clock.wall(),
                             shortest_gc_grace_seconds(*context.shard().schema)))
    return generations.hear_of_lack(known_to_peer);
  member.is_too_old = member.was_let_go = true;
  context.env.log.error("ring", too_old_copy(member.info.address));
}

}  // namespace

Greeting make_greeting(const ShardContext& context, const Ring& ring) {
  const NodeInfo& self = context.member.info;
  const auto index = ring.find(self.host_id);
  Greeting greeting;
  if (index && !ring.node(*index).is_at(self.address, self.peer_port))
    greeting.address = peer_address(self.address, self.peer_port);
  if (context.home.raw == 0) greeting.generations = context.member.generations.own();
  return greeting;
}

Task<Bytes> answer_greeting(ShardContext& context, const ShardView& view, NodeId sender, Greeting greeting,
                            RingVersion sender_ring) {
  RingMember& member = context.member;
  if (!greeting.address.empty() || sender_ring == view.known().ring)
    co_await member.places.heard(sender, std::move(greeting.address));
  auto compare = [&](Shard&) -> Task<Result<Timestamp>> {
    co_return member.generations.hear(sender, greeting.generations);
  };
  Result<Timestamp> lacking = Timestamp{0};  // if shard 0's mailbox is full, the next heartbeat compares them
  if (!greeting.generations.empty()) lacking = co_await context.shards.run_on(ShardId{0}, compare);
  co_return encode_welcome(view.known(), {.wall = context.env.clock.wall(),
                                          .newest = newest_local_stamp(context),
                                          .lacking = lacking.value_or(Timestamp{0}),
                                          .thousandths = member.thousandths,
                                          .serves_clients = member.serves_clients,
                                          .is_full = member.space.full(),
                                          .disk = member.own_disk,
                                          .holds_old_writes = member.holds_old_writes(view.known().ring)});
}

PeerReport apply_welcome(ShardContext& context, const Welcome& welcome) {
  const PeerReport report{
      .clock_ahead_s = to_seconds(welcome.wall).raw - context.wall_seconds().raw,
      .thousandths = welcome.thousandths,
      .disk = welcome.disk,
      .is_full = welcome.is_full,
      .serves_clients = welcome.serves_clients,
      .holds_old_writes = welcome.holds_old_writes,
      .wall_offset_us = std::clamp<int64_t>(welcome.wall.raw, 0, INT64_MAX / 2) - context.now().nanos / 1000};
  record_peer_stamp(context, welcome.newest);
  check_generation(context, welcome.lacking);
  return report;
}

}  // namespace ringlet
