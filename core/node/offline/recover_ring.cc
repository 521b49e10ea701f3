// Entries of the log whose commit is unknown are applied, because the lost majority may have acknowledged them.
#include "core/node/offline/recover_ring.h"

#include "core/catalog/member_names.h"
#include "core/membership/fence.h"
#include "core/node/offline/stopped_node.h"

namespace ringlet {
namespace {

constexpr Duration kSurvivorsReplyWithin = seconds(3), kAskAgainAfter = millis(300);
constexpr uint64_t kRaftLeap = uint64_t{1} << 32;

struct StoredRing {
  raft::Stored raft;
  AppliedCommands applied;
};

Task<Result<StoredRing>> read_stored_ring(LocalStore& local) {
  CO_TRY(const LocalStore::Catalog committed, co_await local.catalog());
  CO_TRY(CatalogState state, replay(committed));
  CO_TRY(const LocalStore::RaftLog log, co_await local.raft_log());
  StoredRing stored;
  if (!log.raft.empty()) {
    CO_TRY(stored.raft, raft::decode_state(log.raft));
  }
  raft::Output rest;
  for (const RaftRecord& record : log.entries) {
    CO_TRY(raft::Entry entry, raft::decode_entry(raft::LogIndex{record.index}, record.entry));
    if (const auto* members = std::get_if<raft::Members>(&entry.content)) stored.raft.applied.members = *members;
    rest.apply.push_back(std::move(entry));
  }
  CO_TRY(stored.applied, apply_committed(std::move(state), rest));
  co_return stored;
}

Task<void> probe_survivor(Env& env, NodeId node, RecoveryFacts& facts) {
  const CheckIn probe{.kind = CheckIn::Kind::probe, .ring = facts.catalog.ring->version(), .epoch = facts.epoch};
  for (const Instant deadline = env.clock.now() + kSurvivorsReplyWithin; env.clock.now() < deadline;) {
    if (const auto bytes = co_await env.net.call(node, Traffic::data, encode_check_in(probe), deadline)) {
      std::optional<CheckIn>& reply = facts.replies[node];
      if (auto decoded = decode_check_in(*bytes)) reply = *std::move(decoded);
      if (reply || !is_check_in(*bytes)) co_return;  // a corrupt reply is requested again
    }
    co_await Executor::current()->sleep_until(env.clock.now() + kAskAgainAfter);
  }
}

Task<void> probe_survivors(Env& env, RecoveryFacts& facts) {
  PeerPlaces(env).set_ring(*facts.catalog.ring, facts.self);
  TaskGroup probes;
  for (const RingNode& node : facts.catalog.ring->nodes())
    if (node.id != facts.self) probes.spawn(probe_survivor(env, node.id, facts));
  co_await probes.join();
  // Without a majority, the catalog cannot have a survivor's new address.
  std::vector<PeerAddress> named;
  for (const RingNode& node : facts.catalog.ring->nodes())
    if (const std::string name = member_name(*facts.catalog.entries, node.id);
        !name.empty() && node.id != facts.self && !facts.replies.contains(node.id))
      named.push_back({node.id, peer_address(name, node.peer_port)});
  env.net.set_peers(named);
  for (const PeerAddress& peer : named) probes.spawn(probe_survivor(env, peer.id, facts));
  co_await probes.join();
}

Task<Status> store_recovery(LocalStore& local, NodeId self, StoredRing stored, const RecoveryPlan& plan) {
  CO_TRY(const CatalogState recovered, apply(stored.applied.state, plan.command));
  const raft::Position start{raft::LogIndex{stored.raft.applied.at.index.raw + kRaftLeap},
                             raft::Term{stored.raft.ballot.term.raw + kRaftLeap}};
  CatalogEdit edit{.commands = std::move(stored.applied.commands), .applied = start.index.raw, .replaced = 0};
  edit.commands.push_back({recovered.schema->version, {}});
  ByteWriter command(edit.commands.back().command), state(edit.raft);
  encode_command(plan.command, command);
  raft::encode_state({start.term, {}}, {start, {{self}, {}}}, state);
  CO_TRY_STATUS(co_await store_epoch(local, plan.epoch));
  CO_TRY_STATUS(co_await local.edit_catalog(std::move(edit)));
  co_return co_await accept_copy(local);
}

}  // namespace

Task<Result<RecoveryPlan>> recover_ring(Env& env, RecoveryRequest request) {
  RecoveryPlan plan;
  const auto recover = [&](LocalStore& local, NodeId self) -> Task<Status> {
    CO_TRY_STATUS(co_await check_not_removed(local));
    CO_TRY(StoredRing stored, co_await read_stored_ring(local));
    RecoveryFacts facts{self, stored.applied.state, stored.raft.applied.members.voters, {}, {}, request.survivors};
    CO_TRY(facts.epoch, co_await load_epoch(local));
    CO_TRY(facts.split, co_await load_ring_split(local, facts.epoch.ids.size()));
    CO_TRY(facts.is_copy, co_await is_known_copy(local));
    if (facts.catalog.ring) {
      CO_TRY_STATUS(co_await request.connect(self, facts.catalog));
      co_await probe_survivors(env, facts);
    }
    CO_TRY(plan, plan_recovery(facts, uuid_from_bytes(env.rng.secret(16))));
    if (!request.is_confirmed) co_return Status{};
    if (!plan.current_copy.empty() && !request.accepts_data_loss)
      co_return fail(Errc::invalid,
                     "node " + plan.current_copy +
                         " may have the only current copy, with writes that this node has missed. "
                         "Start that node or the witness if you can. To give those writes up, add --accept-data-loss");
    co_return co_await store_recovery(local, self, std::move(stored), plan);
  };
  CO_TRY_STATUS(co_await with_stopped_node(env, recover));
  co_return plan;
}

}  // namespace ringlet
