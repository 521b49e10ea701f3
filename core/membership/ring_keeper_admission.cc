// How a node gets into the ring. Every check is made against the catalog version that the command is based on, so a member with an
// outdated catalog admits nobody.
#include "core/catalog/reminder_entry.h"
#include "core/membership/change_blockers.h"
#include "core/membership/formation_plan.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/stalled_replacement.h"
#include "core/replication/rules/current_copies.h"

namespace ringlet {
namespace {

Task<void> probe_until_known(Replicas& replicas, NodeId node) {
  for (int i = 0; i < PeerState::kMissedHeartbeatsUntilDown && !replicas.health().is_down(node); ++i)
    if (co_await replicas.detector().heartbeat(node)) co_return;
}

SetEntry replacement_reminder(const std::string& member, const std::string& what) {
  const Reminder reminder{member, member + " " + what};
  return {reminder_name(kMemberReplaced, reminder), encode_reminder(reminder)};
}

}  // namespace

Task<Result<NodeId>> RingKeeper::find_lost(std::string which) {
  const RingRef ring = co_await catalog_.ring();
  const RingNode* lost = ring ? find_node(*ring, which) : nullptr;
  if (lost == nullptr) co_return fail(Errc::invalid, "the ring has no node " + which);
  if (lost->id == info_.host_id || replicas_ == nullptr || !replicas_->health().is_down(lost->id))
    co_return fail(Errc::invalid, "node " + lost->address + " is up: only a node that is down can be replaced");
  const RingState state = state_of(ring, {});
  const NodeSet excused = stalling_nodes(state, *catalog_.entries()) | given_up_nodes(*ring, *catalog_.entries());
  if (!excused[ring->find(lost->id)->raw])
    CO_TRY_STATUS(check_change_can_finish(state, *lost, RingNode::State::replacing));
  returned_.erase(lost->id);  // it may go down and return between two looks
  co_return lost->id;
}

Task<Status> RingKeeper::check_replacement_is_lossless(std::string which, Replications unrepaired) {
  CO_TRY(const NodeId lost, co_await find_lost(which));
  const RingRef ring = co_await catalog_.ring();
  const auto index = ring->find(lost);
  if (!index) co_return fail(Errc::invalid, "the ring has no node " + which);
  const RingState state = state_of(ring, std::move(unrepaired));
  CO_TRY_STATUS(check_stalls_nothing(state, lost));
  co_return check_removal_is_lossless(state, *index, Removal::replace);
}

Task<Status> RingKeeper::accept_loss_of(std::string which) {
  const SchemaVersion base = catalog_.schema()->version;
  CO_TRY(const NodeId lost, co_await find_lost(std::move(which)));
  const RingRef ring = co_await catalog_.ring();
  if (is_only_current_copy(*ring, lost))
    CO_TRY_STATUS(co_await catalog_.propose({base, give_up_current_copy(*ring, lost)}));
  if (!check_stalls_nothing(state_of(ring, {}), lost)) {
    CatalogCommand command{base, {give_up(*ring, lost)}};
    CO_TRY_STATUS(co_await catalog_.propose(std::move(command)));
  }
  co_return Status{};
}

Status RingKeeper::check_stalls_nothing(const RingState& state, const NodeId& node) const {
  const auto index = state.ring->find(node);
  if (!index || !stalling_nodes(state, *catalog_.entries())[index->raw]) return {};
  return fail(Errc::invalid, advice_for_stall(state, *index));
}

// An erased node can be back before its former self, or another replica, counts as down.
Task<void> RingKeeper::refresh_health() {
  const RingRef ring = ring_;
  TaskGroup probes;
  for (const RingNode& node : ring->nodes())
    if (node.id != info_.host_id) probes.spawn(probe_until_known(*replicas_, node.id));
  co_await probes.join();
}

bool RingKeeper::has_member_named(const std::string& name, uint16_t peer_port) const {
  return ring_ && find_named(*ring_, *catalog_.entries(), name, peer_port) != nullptr;
}

Task<Result<RingRef>> RingKeeper::let_in(AskEntry entry, Permit permit) {
  if (entry.node.is_witness()) CO_TRY_STATUS(require_format(catalog_.format(), kWitnessFormat, "a witness"));
  if (ring_ && find_named(*ring_, *catalog_.entries(), entry.name) != nullptr) co_await refresh_health();
  while (true) {
    RingRef ring = co_await catalog_.ring();
    CO_TRY_STATUS(check_joining_format(entry.format, catalog_.format()));
    if (permit.has_secret) CO_TRY_STATUS(check_secret(ring, entry));
    if (ring && ring->find(entry.node.id)) co_return ring;
    CO_TRY(CatalogCommand command, plan_admission(ring, entry, permit));
    // A check commits only its reminder, which proves that the ring has a majority and that this node's catalog is current.
    if (permit.only_checks) {
      if (!has_member_named(entry.name, entry.node.peer_port))
        co_return fail(Errc::busy, "the member " + entry.name + " has been removed");
      command.changes = {replacement_reminder(entry.name, "is setting its data directory aside")};
    }
    const auto done = co_await catalog_.propose(std::move(command));
    if (done && permit.only_checks) co_return ring;
    if (!done && done.error().code != Errc::schema_conflict) co_return fail(done.error());
  }
}

Status RingKeeper::check_secret(const RingRef& ring, const AskEntry& entry) const {
  if (ring ? replicas_ == nullptr : !catalog_.members().voters.contains(info_.host_id))
    return fail(Errc::unavailable, "it is still joining the ring itself");
  TRY_STATUS(require_format(catalog_.format(), kMemberNamesFormat, "joining with --members"));
  if (is_retired_secret(*catalog_.entries(), secret_))
    return fail(Errc::unauthorized,
                "the ring's secret was retired when a dead member was removed: put a new one into --ring-secret-file "
                "on every node, and restart them one by one");
  if (const auto index = ring ? ring->find(entry.node.id) : std::nullopt;
      index && (ring->node(*index).state == RingNode::State::normal ||
                member_name(*catalog_.entries(), entry.node.id) != entry.name))
    return fail(Errc::unauthorized,
                "this node's directory is an early copy of a member's: start it with its present directory, or with "
                "an empty --data");
  return {};
}

Result<std::optional<NodeId>> RingKeeper::choose_replaced(const RingRef& ring, const AskEntry& entry,
                                                          const Permit& permit) const {
  if (!ring || permit.replaced) return permit.replaced;
  if (permit.has_secret)
    return plan_return(state_of(ring, permit.unrepaired ? permit.unrepaired() : Replications{}), *catalog_.entries(),
                       entry, permit.approved, !permit.only_checks);
  // Running nodes may share a name, as gateways do that keep their default. note_refused() explains a known address.
  const RingNode* const former = find_named(*ring, *catalog_.entries(), entry.name, entry.node.peer_port);
  if (former == nullptr || sight_of(former->id).answers || former->address == entry.node.address) return std::nullopt;
  return fail(Errc::invalid, "the member " + entry.name +
                                 " is down, and this node has its name. If its disk is not mounted, mount it. If its "
                                 "data is lost, use the token from `ringlet invite --replace " +
                                 entry.name + "`. A further node needs a name of its own");
}

Result<CatalogCommand> RingKeeper::plan_admission(const RingRef& ring, const AskEntry& entry,
                                                  const Permit& permit) const {
  const CatalogEntriesRef entries = catalog_.entries();
  RingNode guest = entry.node;
  if (!guest.is_witness()) guest.state = RingNode::State::joining;
  guest.copy = RingNode::Copy::current;
  guest.tokens.clear();
  guest.move = {};
  TRY(const std::optional<NodeId> replaced, choose_replaced(ring, entry, permit));
  CatalogCommand command{catalog_.schema()->version, {}};
  if (ring) {
    for (const RingNode& node : ring->nodes())
      if (node.is_at(guest.address, guest.peer_port) && node.id != replaced)
        return fail(Errc::invalid, "each node of a ring needs its own address");
    TRY_STATUS(check_place_for(*ring, guest.is_witness(), replaced));
  } else {
    command.changes.emplace_back(PutNode{own_entry()});
  }
  if (replaced) TRY_STATUS(replace(ring, *replaced, guest, command));
  if (ring && guest.state == RingNode::State::joining)
    TRY_STATUS(check_change_can_finish(state_of(ring, {}), guest, RingNode::State::joining));
  command.changes.emplace_back(PutNode{guest});
  if (catalog_.format() < kMemberNamesFormat) return command;

  ListedMember listing{.name = entry.name};
  if (permit.has_secret) listing.secrets = {secret_};
  if (ring)
    for (CatalogChange& change : plan_member_entries(*ring, *entries, guest.id, listing))
      command.changes.push_back(std::move(change));
  else if (!listing.name.empty())
    command.changes.emplace_back(member_entry(guest.id, listing));
  if (permit.replaced) retire_secrets_of({ring->node(*ring->find(*replaced))}, *entries, command);
  if (permit.has_secret && guest.state == RingNode::State::replacing && !entries->contains(kFormingEntry))
    command.changes.emplace_back(replacement_reminder(entry.name, "returned empty and replaced its former self"));
  return command;
}

// With the same tokens in the same rack nothing moves: `guest` only has to fetch what `lost` had.
Status RingKeeper::replace(const RingRef& ring, const NodeId& lost, RingNode& guest, CatalogCommand& command) const {
  const auto at = ring ? ring->find(lost) : std::nullopt;
  if (!at)
    return fail(Errc::invalid,
                "the node to be replaced is no longer in the ring: join with a token from plain `ringlet invite`");
  const RingNode& node = ring->node(*at);
  if (!replicas_->health().is_down(lost))
    return fail(Errc::invalid, "node " + node.address + " is up: only a node that is down can be replaced");
  TRY_STATUS(check_stalls_nothing(state_of(ring, {}), lost));
  command.changes.emplace_back(DropNode{lost});
  if (node.state == RingNode::State::joining || node.is_witness()) return {};  // it had no rows
  if (node.state != RingNode::State::normal && node.state != RingNode::State::replacing)
    return fail(Errc::invalid,
                "node " + node.address +
                    " is joining or leaving and cannot be replaced: join with a token from plain `ringlet invite`");
  if (node.data_center != guest.data_center || node.rack != guest.rack)
    return fail(Errc::invalid, "the replacement for node " + node.address +
                                   " must be in the same data center and rack: --dc " + node.data_center + " --rack " +
                                   node.rack);
  guest.state = RingNode::State::replacing;
  guest.tokens = node.tokens;
  if (node.copy != RingNode::Copy::current) guest.copy = RingNode::Copy::stale;
  TRY_STATUS(make_way(*ring, node, command));
  return check_change_can_finish(state_of(ring, {}), node, RingNode::State::replacing);
}

}  // namespace ringlet
