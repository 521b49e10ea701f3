// Follows the ring in the catalog. Peers is created when the node first has a ring that lists it, and is then kept for good.
#include "core/membership/membership.h"

#include "core/catalog/member_names.h"
#include "core/env/run_on.h"
#include "core/membership/formation.h"
#include "core/membership/invitations.h"
#include "core/membership/missed_node.h"
#include "core/membership/peers.h"
#include "core/membership/readmission.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/ring_keys.h"
#include "core/membership/ring_secret.h"
#include "core/membership/version_gate.h"
#include "core/peer/node_services.h"
#include "core/replication/left_batches.h"
#include "core/replication/rules/replication_change.h"
#include "core/replication/rules/ring_plan.h"

namespace ringlet {

constexpr Duration kPropagationTimeout = seconds(2);

static Error why_not_member(bool was_rebuilt, bool is_listed) {
  const std::string problem =
      was_rebuilt ? "this node has lost its host ID, because its metadata.db was corrupt and had to be rebuilt"
                  : "this node has left its ring, and never rejoins it by itself";
  if (was_rebuilt && is_listed) return {kMembershipLost, problem};
  const char* const admission =
      is_listed     ? "--members"
      : was_rebuilt ? "a token from `ringlet invite`, with --replace if the ring still lists its address"
                    : "a token from `ringlet invite`";
  return {Errc::config,
          problem + ". `serve --export-only` reads its rows. To join again, start it with an empty --data and " +
              admission};
}

Membership::Membership(Parts parts, RingEntry entry)
    : parts_(std::move(parts)),
      entry_(std::move(entry)),
      ring_keeper_(std::make_unique<RingKeeper>(
          parts_.env, parts_.local, parts_.catalog, parts_.info, parts_.seed_address, parts_.on_ring_event,
          parts_.members.secret.empty() ? Bytes() : secret_fingerprint(parts_.members.secret))),
      missed_node_(
          std::make_unique<MissedNode>(parts_.env, parts_.local, parts_.catalog, parts_.info, parts_.is_new_node)),
      keys_(std::make_unique<RingKeys>(parts_.env, parts_.local, parts_.catalog, *this)),
      invitations_(std::make_unique<Invitations>(parts_.env, parts_.local, *this, parts_.versions, parts_.info,
                                                 parts_.members.secret)),
      formation_(std::make_unique<Formation>(parts_, *this)),
      version_in_force_(parts_.catalog.schema()->version) {
  ring_keeper_->on_fetching([this] { note_progress(); });
  ring_keeper_->stay_while([this] {
    const SchemaRef schema = parts_.catalog.schema();
    return repairs() == nullptr || repairs()->has_to_hand_over(*schema) || has_filling_keyspace(*schema);
  });
  parts_.services.add_unowned(*keys_);
}

Membership::~Membership() = default;

Task<Status> Membership::start() {
  if (parts_.info.is_export_only) co_return Status{};
  const Status member = co_await check_not_removed(parts_.local);
  if (!member && member.error().code == Errc::config && has_member_list())
    co_return fail(kMembershipLost, "this node was removed from its ring while it was unreachable");
  CO_TRY_STATUS(member);
  // A node that joins is no longer the empty stranger that the ring found here, so its CQL port opens again.
  const bool joins = entry_.has_to_ask() || entry_.is_let_in();
  CO_TRY_STATUS(co_await (joins ? missed_node_->forget() : missed_node_->load()));
  co_await keys_->follow_catalog();
  RingRef ring = co_await parts_.catalog.ring();
  if (ring && is_released(*ring, parts_.catalog.members(), parts_.info.host_id)) {
    CO_TRY(const auto was_in_ring, co_await parts_.local.setting(kInRingSetting));  // a rebuild loses the settings
    co_return fail(why_not_member(!was_in_ring, has_member_list()));
  }
  if (!ring && entry_.is_let_in()) CO_TRY_STATUS(co_await take_part_in_admitting_ring());
  co_return co_await follow_ring(std::move(ring));
}

// The join sequence ends here and not in join(), because it could otherwise create Peers after the network has stopped.
Task<void> Membership::stop() {
  ring_keeper_->stop();
  missed_node_->stop();
  keys_->close();
  cancel_join();
  co_await joining_.join();
}

void Membership::cancel_join() {
  is_stopped_ = true;
  formation_->stop();
  note_progress();
}

bool Membership::is_forming() const {
  if (parts_.info.is_export_only) return false;
  const bool awaits_catalog = entry_.is_let_in() && parts_.catalog.schema()->version.raw == 0;
  return entry_.asks_members || (awaits_catalog && !parts_.members.names.empty()) ||
         parts_.catalog.entries()->contains(kFormingEntry);
}

Task<Status> Membership::join() {
  co_await ring_keeper_->join();
  co_await missed_node_->join();
  co_await formation_->wait_until_stopped();
  co_await keys_->wait_until_closed();
  co_return Status{};
}

Task<Status> Membership::take_part(RingRef ring) {
  MUST(ring && ring->find(parts_.info.host_id));
  if (!peers_) {
    CO_TRY(const auto was_in_ring, co_await parts_.local.setting(kInRingSetting));
    CO_TRY_STATUS(co_await parts_.local.set_setting(kInRingSetting, "yes"));
    const PaxosMedium paxos{&parts_.time, parts_.periodic_log};
    const HistoryGuard::Parts history{parts_.env, parts_.local,  parts_.catalog,
                                      parts_.log, parts_.budget, parts_.is_declared_copy};
    peers_ = std::make_unique<Peers>(history, parts_.shards, parts_.coordinators, parts_.router, parts_.is_restoring,
                                     parts_.info, paxos, parts_.time);
    peers_->fence().report_version(parts_.versions.own_version());
    parts_.versions.take_versions_from([this](const NodeId& peer) { return peers_->fence().version_of(peer); });
    peers_->observe_copies(parts_.before_copy);
    if (was_in_ring && !parts_.stopped_cleanly) peers_->suspect_missed_writes();
  }
  CO_TRY_STATUS(co_await peers_->take_part(std::move(ring)));
  parts_.left_batches.go_through(*replicas());
  co_return Status{};
}

// Until the Raft log has brought a ring, the node knows its peers from its admission.
Task<Status> Membership::take_part_in_admitting_ring() {
  CO_TRY(RingRef ring, Ring::decode(entry_.ring));
  if (!ring->find(parts_.info.host_id))
    co_return fail(Errc::corrupt, "the ring admitted this node but does not list it");
  co_return co_await take_part(std::move(ring));
}

Task<Status> Membership::follow_ring(RingRef ring) {
  if (!ring) co_return Status{};
  if (ring->has_left(parts_.info.host_id))
    parts_.env.log.warning("ring", "this node has left its ring and owns no data: stop it");
  if (!ring->find(parts_.info.host_id)) co_return Status{};
  CO_TRY_STATUS(co_await take_part(ring));
  parts_.versions.ring_changed(ring);
  ring_keeper_->ring_changed(std::move(ring), *replicas());
  co_return Status{};
}

Task<void> Membership::catalog_changed(const CatalogState& before, const CatalogState& after) {
  if (before.ring != after.ring || before.entries != after.entries || before.format != after.format)
    co_await keys_->follow_catalog();
  if (before.ring != after.ring) {
    const Status followed = co_await follow_ring(after.ring);
    if (!followed)
      parts_.env.log.warning("ring", "this node cannot participate in its ring: " + followed.error().detail);
  }
  version_in_force_ = after.schema->version;
  note_progress();
}

void Membership::note_progress() {
  ++progress_count_;
  progress_.notify_all();
}

Task<void> Membership::wait_until_peers_have_change() {
  if (replicas() != nullptr)
    co_await replicas()->detector().await_propagation(parts_.env.clock.now() + kPropagationTimeout);
}

// The replica service rejects every request of a node that its shard's ring lacks. That ring may lag behind the list of keys.
Task<Bytes> Membership::reject_outsider(PeerRequest request) {
  uint16_t here = 0;
  while (!parts_.shards[ShardId{here}].executor.is_current()) MUST(++here < parts_.shards.count());
  Replicas* const replicas = parts_.coordinators[here]->replicas();
  if (request.traffic != Traffic::data || replicas == nullptr) co_return Bytes();
  if (const auto asked = decode_check_in(request.bytes)) {
    const auto reject = [&] {
      return peers_->fence().reject(request.from, *asked, keys_->list().find(request.from) != nullptr);
    };
    co_return co_await run_on(*parts_.env.shards.front(), reject);
  }
  if (replicas->ring()->find(request.from)) co_return Bytes();
  // The replica service would call a version message corrupt, as release 0.1.0 does.
  if (is_version_message(request.bytes))
    co_return encode_refusal({}, {Errc::unauthorized, "the requesting node is not in the ring", {}});
  co_return co_await replicas->service().respond(std::move(request));
}

RingNode Membership::own_node() const {
  const NodeInfo& info = parts_.info;
  return {info.host_id,
          info.address,
          info.peer_port,
          info.cql_port,
          info.data_center,
          info.rack,
          {},
          info.is_witness ? RingNode::State::witness : RingNode::State::joining};
}

bool Membership::is_cut_off(ShardId shard) const {
  const Replicas* const replicas = parts_.coordinators[shard.raw]->replicas();
  return replicas != nullptr && replicas->member().is_cut_off;
}

Repairs* Membership::repairs() { return peers_ ? peers_->repairs() : nullptr; }

}  // namespace ringlet
