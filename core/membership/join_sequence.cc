// The join sequence of membership.h. `ringlet serve` and the simulator both run it, each with its own PeerPort.
#include <algorithm>

#include "core/membership/formation.h"
#include "core/membership/membership.h"
#include "core/membership/missed_node.h"
#include "core/membership/peer_port.h"
#include "core/membership/peers.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/ring_keys.h"
#include "core/membership/version_gate.h"
#include "core/peer/admission_client.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/ring_plan.h"

namespace ringlet {
namespace {

constexpr Duration kAdmissionRetryPause = seconds(1), kAdmissionTimeout = seconds(20);
constexpr Duration kSchemaTimeout = seconds(60), kCatchUpTimeout = seconds(10), kRemovalCheckPause = seconds(1);

Error join_cancelled() { return {Errc::cancelled, "the node is shutting down", {}}; }

}  // namespace

Task<Status> Membership::join_ring(PeerPort& port, std::string token) {
  if (is_stopped_) co_return fail(join_cancelled());
  MUST(joining_.running() == 0);
  joining_.enter();
  Status joined = co_await run_join_sequence(port, std::move(token));
  joining_.leave();
  co_return joined;
}

Task<Status> Membership::run_join_sequence(PeerPort& port, std::string token) {
  if (entry_.asks_members) CO_TRY_STATUS(co_await formation_->enter(port));
  if (entry_.has_to_ask()) CO_TRY_STATUS(co_await get_admitted(port, std::move(token)));
  if (is_alone() && !has_member_list()) co_return Status{};
  CO_TRY_STATUS(co_await open_peer_port(port));
  CO_TRY_STATUS(co_await formation_->wait_until_formed(port));
  CO_TRY_STATUS(co_await formation_->watch_for_rivals(port));
  if (is_alone()) co_return Status{};
  const Status caught_up = co_await wait_for_schema(parts_.env.clock.now() + kSchemaTimeout);
  // The next start asks whether the node was replaced (readmission.h).
  if (!caught_up && has_member_list() && co_await peers_->fence().store_removal())
    co_return fail(Errc::stale_ring, caught_up.error().detail);
  CO_TRY_STATUS(caught_up);
  co_await formation_->find_rivals_unless_in_majority();
  co_return Status{};
}

Task<Status> Membership::get_admitted(PeerPort& port, std::string token) {
  auto admission = co_await ask_until_admitted(port, std::move(token));
  if (!admission)
    co_return fail(admission.error().code,
                   "cannot join the ring through " + entry_.through + ": " + admission.error().detail);
  co_return co_await accept_admission(port, entry_.through, *std::move(admission));
}

Task<Status> Membership::found_ring(CatalogCommand first) {
  CO_TRY_STATUS(co_await parts_.catalog.found(std::move(first)));
  entry_.asks_members = false;
  if (replicas() == nullptr) co_return fail(Errc::io, "this node cannot take part in its new ring: see its log");
  co_return Status{};
}

Task<Status> Membership::accept_admission(PeerPort& port, std::string through, Admission admission) {
  CO_TRY_STATUS(co_await keys_->store_admission(port, admission));
  entry_.through = std::move(through);
  entry_.asks_members = false;
  entry_.token.clear();
  entry_.cluster_name = parts_.info.cluster_name = std::move(admission.cluster_name);
  entry_.ring = std::move(admission.ring);
  CO_TRY_STATUS(co_await store_ring_entry(parts_.local, entry_));
  co_return co_await take_part_in_admitting_ring();
}

// A rejection is final. Any other error may be temporary: the other node may be starting, or its ring may be electing a leader.
Task<Result<Admission>> Membership::ask_until_admitted(PeerPort& port, std::string token) {
  CO_TRY(const JoinToken parsed, parse_join_token(token));
  CO_TRY(const std::string key, co_await port.store_node_key());
  co_await port.set_clock_from(entry_.through, parsed);
  const Clock& clock = parts_.env.clock;
  const Instant deadline = clock.now() + kAdmissionTimeout;
  while (!is_stopped_) {
    auto admission = co_await ask_for_admission(port.guest_net(), clock, entry_.through, parsed, own_node(), deadline,
                                                parts_.versions.supported(), key, parts_.info.advertised_name);
    const Instant retry_at = clock.now() + kAdmissionRetryPause;
    if (admission || admission.error().code == Errc::unauthorized || retry_at > deadline) co_return admission;
    if (!is_stopped_) (void)co_await progress_.wait_until(retry_at);
  }
  co_return fail(join_cancelled());
}

Task<Status> Membership::open_peer_port(PeerPort& port) {
  CO_TRY_STATUS(co_await keys_->open(port));
  ring_keeper_->use(port.guest_net());
  missed_node_->use(port.guest_net());
  keys_->on_authority([this](const RingAuthority& authority) { invitations_->speak_for(authority); });
  co_return listen(port);
}

Status Membership::listen(PeerPort& port) {
  if (!is_listening_) TRY_STATUS(port.listen(*formation_));
  is_listening_ = true;
  return {};
}

// A node that was removed while it was down gets no Raft log, so it asks its peers. A node that was down does not serve clients with its
// old schema, unless it cannot catch up in time because the ring has no majority.
Task<Status> Membership::wait_for_schema(Instant deadline) {
  const Clock& clock = parts_.env.clock;
  const NodeInfo& info = parts_.info;
  const Instant serve_anyway_at = clock.now() + kCatchUpTimeout;
  Replicas* const peers = replicas();
  Instant check_removal_at{};
  while (!is_stopped_) {
    const uint64_t progress_seen = progress_count_;
    const RingRef ring = co_await parts_.catalog.ring();
    const bool has_schema = ring && ring->find(info.host_id) && version_in_force_ == parts_.catalog.schema()->version;
    bool is_removed = has_schema && is_released(*ring, parts_.catalog.members(), info.host_id);
    if (has_schema || clock.now() >= check_removal_at) {
      if (peers != nullptr && co_await peers->detector().check_removed()) is_removed = true;
      if (peers != nullptr) co_await peers->member().fence->await_check(deadline);
      check_removal_at = clock.now() + kRemovalCheckPause;
    }
    if (peers != nullptr && peers->member().is_too_old) co_return fail(Errc::config, too_old_copy(info.address));
    if (peers_ && !peers_->fence().stop_reason().empty()) co_return fail(Errc::config, peers_->fence().stop_reason());
    if (is_removed)
      co_return fail(Errc::config,
                     "this node was removed from its ring: to join again, start it with an empty --data and a new "
                     "token from `ringlet invite`");
    const bool is_current =
        peers == nullptr || (peers->view().has_caught_up() && !peers->member().generations.has_to_fetch());
    if (has_schema && (is_current || clock.now() >= serve_anyway_at)) co_return Status{};
    if (clock.now() >= deadline)
      co_return fail(
          Errc::timeout,
          "the ring admitted this node but has not sent it the schema: check that the other nodes can reach " +
              info.address + ":" + std::to_string(info.peer_port));
    const Instant wake_at = std::min({check_removal_at, deadline, has_schema ? serve_anyway_at : kNever});
    if (progress_seen == progress_count_) (void)co_await progress_.wait_until(wake_at);
  }
  co_return fail(join_cancelled());
}

}  // namespace ringlet
