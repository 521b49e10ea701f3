// The side of the fence that asks. A pause shows as a lease that the periodic task did not renew in time.
#include "core/membership/fence.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/base/planted.h"
#include "core/env/run_on.h"
#include "core/membership/stalled_replacement.h"
#include "core/replication/rpc/earlier_releases.h"
#include "core/time/client_clock.h"
#include "core/time/time_service.h"

namespace ringlet {
namespace {

constexpr const char* kRemovedSetting = "removed-from-ring";  // the text of the reason
constexpr Duration kTickEvery = millis(500), kCheckInTimeout = seconds(1);
constexpr Duration kCheckAgainAfter = millis(110);
// Peers need two missed heartbeats before a node can be removed.
constexpr int64_t kLeaseMicros = 1'800'000;
static_assert(kLeaseMicros < PeerState::kMissedHeartbeatsUntilDown * kPeerGreetingMillis * 1000);
constexpr int kUnreachedUntilCutOff = 2, kFailuresUntilClosed = 2;
constexpr Duration kComparisonLasts = seconds(2);  // of a peer that this node hears but cannot reach
constexpr Duration kLeaderLasts = seconds(10), kRivalLasts = seconds(60);
// Peers hear of the first write after so long at once. So they know of writes that a copy lacks, however soon the node is killed.
constexpr Duration kAnnounceEvery = millis(250);

std::string reason_to_stop(const CheckIn& reply, bool is_witness) {
  const std::string remedy =
      std::string(is_witness ? ""
                             : ". Its rows are kept: to export them, start it with `ringlet serve --export-only`") +
      ". To join the ring again, start it with an empty --data and a new token from `ringlet invite`, or with an empty "
      "--data and --members";
  if (reply.standing == Standing::clone)
    return "this node is a clone: another node with the same ID is already running at " + reply.twin + remedy;
  return (reply.standing == Standing::lost
              ? "this node was removed from its ring when the ring was recovered without it, as node "
              : "this node was removed from its ring while it was unreachable, as node ") +
         reply.address + " reports" + remedy;
}

}  // namespace

Task<Status> check_not_removed(LocalStore& local) {
  CO_TRY(auto reason, co_await local.setting(kRemovedSetting));
  co_return reason ? fail(Errc::config, *std::move(reason)) : Status{};
}

Fence::Fence(const HistoryGuard::Parts& parts, RingMember& member, TimeService& time)
    : env_(parts.env),
      local_(parts.local),
      catalog_(parts.catalog),
      member_(member),
      time_(time),
      run_(env_.rng.stream("run")->next() | 1),
      history_(parts, member),
      gates_(env_.shards.size()),
      task_(env_.clock, kTickEvery, [this] { return tick(); }) {
  member.fence = this;
  catalog_.rest_by([this] { return raft_calm(); });
  catalog_.send_only_to([this](const NodeId& peer) { return may_send_raft(peer); });
}

Task<Status> Fence::open() {
  CO_TRY(epoch_, co_await load_epoch(local_));
  CO_TRY_STATUS(co_await history_.open(epoch_));
  if (member_.generations.has_earlier_run()) lease_end_us_ = INT64_MIN;  // a restart counts as a pause
  co_await publish();
  co_return Status{};
}

void Fence::start(Replicas& replicas) {
  replicas_ = &replicas;
  history_.start(replicas);
  task_.start(PeriodicTask::FirstRun::now);
}

bool Fence::may_send_raft(const NodeId& peer) const { return is_open(ShardId{0}, peer) && !member_.has_diverged; }

NodeSet Fence::given_up(const Ring& ring) const { return given_up_nodes(ring, *catalog_.entries()); }

void Fence::stop() {
  task_.stop();
  checked_.notify_all();
}

Task<void> Fence::join() {
  co_await task_.join();
  co_await checks_.join();
}

std::vector<NodeId> Fence::peers_to_ask() const {
  std::vector<NodeId> peers;
  for (const RingNode& node : replicas_->ring()->nodes())
    if (stop_reason_.empty() && !replicas_->is_self(node) && !epoch_.lost.contains(node.id)) peers.push_back(node.id);
  return peers;
}

Task<void> Fence::tick() {
  const bool has_paused = was_paused();
  if (has_paused)
    co_await check_after_pause();
  else
    renew_lease();
  std::erase_if(peers_, [this](const auto& peer) { return !replicas_->ring()->find(peer.first); });
  review_peers();
  checked_.notify_all();
  const Instant now = env_.clock.now();
  if (catalog_.leader()) had_leader_at_ = now;
  const bool announces = std::exchange(announces_, false);
  if (announces) announce_again_at_ = now + kAnnounceEvery;
  if (now >= announce_again_at_)
    member_.wants_progress = true;
  else
    task_.run_by(announce_again_at_);
  const Sighting own = history_.own();
  const RingRef ring = replicas_->ring();
  const bool is_calm = raft_calm() == RaftCalm::calm;
  for (const NodeId& id : peers_to_ask()) {
    const Peer& peer = peers_[id];
    const auto index = ring->find(id);
    const bool has_news = peer.told != own && index && !ring->node(*index).is_witness();
    if (!peer.is_checking && (!peer.is_open || is_due(id, is_calm) || (announces && has_news)))
      checks_.spawn(check_periodically(id));
  }
  checks_.spawn(history_.store());
}

Task<void> Fence::check_periodically(NodeId peer) {
  peers_[peer].is_checking = true;
  peers_[peer].asked_at = env_.clock.now();
  peers_[peer].told = history_.own();
  (void)co_await ask(peer, CheckIn::Kind::request, env_.clock.now() + kCheckInTimeout, peers_[peer].is_open);
  peers_[peer].is_checking = false;
}

Task<void> Fence::announce_progress() {
  const auto wake = [this] {
    announces_ = true;
    task_.wake();
  };
  co_await run_on(*env_.shards.front(), wake);
}

// --- pauses ----------------------------------------------------------------------------------------------------------

void Fence::renew_lease() { lease_end_us_ = env_.clock.system_wall().raw + kLeaseMicros; }

bool Fence::was_paused() const {
  return env_.clock.system_wall().raw > lease_end_us_.load() && !PLANTED(pause_not_noticed);
}

Task<void> Fence::await_check(Instant deadline) {
  const auto wait = [&]() -> Task<void> {
    if (was_paused()) task_.wake();
    while (was_paused() && !task_.is_stopping() && co_await checked_.wait_until(deadline)) continue;
  };
  co_await run_on(*env_.shards.front(), wait);
}

Task<void> Fence::verify_with(NodeId peer, Instant deadline) {
  co_await await_check(deadline);
  const auto verify = [&]() -> Task<void> {
    if (!history_.has_compared(peer) && replicas_->ring()->find(peer))
      std::ignore = co_await ask(peer, CheckIn::Kind::request, std::min(deadline, env_.clock.now() + kCheckInTimeout));
    co_await publish();
  };
  co_await run_on(*env_.shards.front(), verify);
}

// The new lease counts from before the questions, so that a second pause during them is noticed too.
Task<void> Fence::check_after_pause() {
  const int64_t lease_end_us = env_.clock.system_wall().raw + kLeaseMicros;
  history_.note_pause();
  history_.review_votes(true);
  co_await publish();
  std::vector<NodeId> peers = peers_to_ask();
  const auto is_down = [this](const NodeId& peer) { return replicas_->health().is_down(peer); };
  if (!std::ranges::all_of(peers, is_down)) std::erase_if(peers, is_down);
  TaskGroup asking;
  for (const NodeId& peer : peers) asking.spawn(check_until(peer, env_.clock.now() + kCheckInTimeout));
  co_await asking.join();
  if (const auto reply = std::exchange(deferred_rejection_, std::nullopt))
    co_await take_rejection(reply->first, reply->second);
  lease_end_us_ = lease_end_us;
}

// A connection may have been closed during the pause. A peer of release 0.1.0 reports a removal only in reply to a heartbeat.
Task<void> Fence::check_until(NodeId peer, Instant deadline) {
  while (!co_await ask(peer, CheckIn::Kind::request, deadline)) {
    const Instant again = env_.clock.now() + kCheckAgainAfter;
    if (again >= deadline || !stop_reason_.empty() || !co_await task_.sleep_until(again)) co_return;
  }
  if (peers_[peer].run == 0) (void)co_await replicas_->detector().heartbeat(peer);
}

// --- check-ins -------------------------------------------------------------------------------------------------------

CheckIn Fence::own_message(CheckIn::Kind kind, const NodeId& peer) const {
  // A node that was decommissioned still replies as a member, but its peers need not report it as an intruder.
  const bool has_left = kind != CheckIn::Kind::reply && replicas_->ring()->has_left(member_.info.host_id);
  return {.kind = kind,
          .run = stop_reason_.empty() && !has_left ? run_ : 0,
          .address = peer_address(member_.info.address, member_.info.peer_port),
          .ring = replicas_->ring()->version(),
          .catalog = catalog_.schema()->version,
          .wall = env_.clock.system_wall(),
          .is_clock_trusted = env_.clock.system_trusted(),
          .epoch = epoch_,
          .is_clock_confirmed = env_.clock.system_trusted() && env_.clock.ring_time() && !env_.clock.uses_ring_time(),
          .status = history_.status_for(peer),
          .has_future_data = replicas_->context().shards.future_data.is_here(env_.clock)};
}

Task<Status> Fence::check_in(NodeId peer) {
  const auto check = [&] { return ask(peer, CheckIn::Kind::request, env_.clock.now() + kCheckInTimeout); };
  co_return co_await run_on(*env_.shards.front(), check);
}

Task<Status> Fence::ask(NodeId id, CheckIn::Kind kind, Instant deadline, bool with_heartbeat) {
  const auto closed = [] { return fail(Errc::unavailable, "the two nodes do not accept each other as members"); };
  if (replicas_ == nullptr || !stop_reason_.empty() || epoch_.lost.contains(id)) co_return closed();
  const Instant sent = env_.clock.now();
  CheckIn request = own_message(kind, id);
  if (with_heartbeat) request.heartbeat = replicas_->detector().greeting_for(id);
  auto bytes = co_await env_.net.probe(id, encode_check_in(request), deadline);
  Peer& peer = peers_[id];
  if (!bytes && with_heartbeat && peer.current) checks_.spawn(record_response(id, fail(bytes.error())));
  if (!bytes || with_heartbeat) peer.current.reset();
  const bool is_reached =
      bytes || bytes.error().code == Errc::unauthorized || bytes.error().payload.get<ConnectionRefused>() != nullptr;
  peer.unreached = is_reached ? 0 : std::min(peer.unreached + 1, kUnreachedUntilCutOff);
  peer.wall_offset_us.reset();
  peer.failures = bytes ? 0 : std::min(peer.failures + 1, kFailuresUntilClosed);
  if (peer.failures == kFailuresUntilClosed) {
    peer.is_open = false;
    peer.one_way_replies = 0;
    if (env_.clock.now() - peer.compared_at > kComparisonLasts) history_.note_unreachable(id);
    co_await publish();
  }
  if (!bytes) co_return fail(std::move(bytes).error());
  if (is_check_in(*bytes)) {
    CO_TRY(const CheckIn reply, decode_check_in(*bytes));
    if (sent >= peer.reached_at) {
      if (peer.run != reply.run) peer.current.reset();
      peer.run = reply.run;
      peer.address = reply.address;
      peer.reached_at = sent;
    }
    peer.wall_offset_us = reply.wall.raw - (sent.nanos + env_.clock.now().nanos) / 2000;
    peer.is_clock_trusted = reply.is_clock_trusted;
    // A node that starts while part of the majority is down learns its time from one that remembers it.
    if (reply.is_clock_confirmed) time_.learn_majority_time(reply.wall);
    if (kind == CheckIn::Kind::probe) co_return Status{};
    if (with_heartbeat) take_heartbeat(id, reply);
    co_await take_reply(id, reply);
  } else if (may_have_first_release(catalog_.format()) && is_first_release_rejection(*bytes)) {
    peer.run = 0;
    peer.is_open = true;
    history_.compare(id, std::nullopt);
  }
  review_peers();
  co_await publish();
  co_return is_open(ShardId{0}, id) ? Status{} : closed();
}

Task<void> Fence::take_reply(NodeId peer, const CheckIn& reply) {
  const bool has_left = replicas_->ring()->has_left(member_.info.host_id);  // by its own decommission
  const EpochOrder order = compare_epochs(epoch_, reply.epoch);
  const bool may_judge = order == EpochOrder::same || order == EpochOrder::behind;
  if (reply.standing >= Standing::removed && may_judge && !has_left) {
    peers_[peer].is_open = false;
    if (reply.standing == Standing::lost && was_paused())
      deferred_rejection_ = {peer, reply};
    else
      co_await take_rejection(peer, reply);
    co_return;
  }
  if (reply.standing == Standing::member || order == EpochOrder::ahead || order == EpochOrder::rival)
    co_await follow_epoch(peer, reply);
  if (reply.standing == Standing::member) compare_histories(peer, reply);
  if (!reply.twin.empty()) report("A clone of this node was started at " + reply.twin + " and was rejected");
  const bool has_refused = reply.epoch.pending.contains(member_.info.host_id) && epoch_.ids != reply.epoch.ids;
  peers_[peer].is_open = reply.run != 0 && reply.standing != Standing::other_epoch && !has_refused;
}

void Fence::compare_histories(const NodeId& peer, const CheckIn& message) {
  if (message.run == 0 || compare_epochs(epoch_, message.epoch) != EpochOrder::same) return;
  const bool is_first = !history_.has_compared(peer);
  history_.compare(peer, message.status);
  if (message.has_future_data) replicas_->context().shards.future_data.note_on_peer(env_.clock.now());
  peers_[peer].compared_at = env_.clock.now();
  history_.review_votes(was_paused());
  if (is_first) peers_[peer].asked_at = {};  // the peer records this run only from a message that says so
}

bool Fence::has_running_majority() const {
  const auto reached = static_cast<size_t>(
      std::ranges::count_if(peers_, [this](const auto& peer) { return may_send_raft(peer.first); }));
  return had_leader_at_ && env_.clock.now() - *had_leader_at_ < kLeaderLasts &&
         2 * (reached + 1) > replicas_->ring()->nodes().size();
}

Task<void> Fence::take_rejection(NodeId peer, const CheckIn& reply) {
  const bool is_new_recovery = reply.standing == Standing::lost && reply.epoch.ids.size() > epoch_.ids.size();
  const auto& rejected = history_.split().rejected_recovery;
  const bool is_known = is_new_recovery && rejected && std::ranges::count(reply.epoch.ids, *rejected) > 0;
  if (!is_new_recovery || member_.has_diverged || (!is_known && !has_running_majority()) ||
      PLANTED(minority_stops_majority))
    co_return co_await stop_serving(reply);
  if (!is_known) history_.reject_recovery(reply.epoch.ids[epoch_.ids.size()]);
  if (!rival())
    env_.log.error("ring", "node " + reply.address +
                               " was recovered with `ringlet ring recover` while the majority kept running: this node "
                               "stays with the majority. Stop that node");
  rival_ = {reply.address, true, env_.clock.now(), peer};
}

std::optional<Fence::Rival> Fence::rival() const {
  if (rival_ && rival_->was_recovered && !replicas_->ring()->find(rival_->node)) return std::nullopt;
  return rival_ && env_.clock.now() - rival_->seen_at < kRivalLasts ? rival_ : std::nullopt;
}

Task<void> Fence::follow_epoch(NodeId peer, const CheckIn& message) {
  if (message.epoch.ids.empty() && epoch_.ids.empty()) co_return;
  co_await epoch_change_.acquire();
  const NodeId& self = member_.info.host_id;
  const EpochOrder order = compare_epochs(epoch_, message.epoch);
  const bool is_survivor = order == EpochOrder::behind && message.epoch.pending.contains(self);
  Epoch next = epoch_;
  if (order == EpochOrder::rival) {
    report("Node " + message.address + " belongs to another recovery of this ring, and the two cannot be merged");
  } else if (is_survivor && catalog_.schema()->version > message.epoch.base) {
    report("This node does not follow the recovery of node " + message.address +
           ", which started from an older catalog, so this node is the one that is kept out");
  } else if (order == EpochOrder::ahead) {
    if (epoch_.pending.contains(peer) && message.catalog > epoch_.base)
      report("Node " + message.address +
             " does not follow the recovery, because it has a newer catalog, and must be removed with `ringlet "
             "decommission ADDRESS`");
  } else if (!message.epoch.lost.contains(self)) {
    if (order == EpochOrder::behind) next = message.epoch;
    next.pending.erase(self);
    next.pending.erase(peer);
  }
  if (next != epoch_ && (co_await store_epoch(local_, next) || !is_survivor)) {
    epoch_ = std::move(next);
    history_.note_epoch(epoch_);
    co_await publish();
    if (is_survivor)
      env_.log.warning("ring", "the ring was recovered after it lost its majority: this node follows into epoch " +
                                   to_string(epoch_.ids.back()));
  }
  epoch_change_.release();
}

Task<void> Fence::stop_serving(const CheckIn& reply) {
  if (!stop_reason_.empty()) co_return;
  stop_reason_ = reason_to_stop(reply, member_.info.is_witness);
  is_removed_ = reply.standing != Standing::clone;
  member_.was_let_go = true;
  env_.log.error("ring", stop_reason_);
  co_await publish();
  std::ignore = co_await store_removal();  // if this fails, the peers say the same after the next start
}

Task<bool> Fence::store_removal() {
  if (!is_removed_) co_return false;
  co_return (co_await local_.set_setting(kRemovedSetting, stop_reason_)).has_value();
}

Task<void> Fence::publish() {
  co_await publishing_.acquire();
  Gate gate{{}, epoch_.lost, {}, !stop_reason_.empty()};
  gate.excluded.insert(history_.split().other_side.begin(), history_.split().other_side.end());
  gate.excluded.insert(epoch_.pending.begin(), epoch_.pending.end());
  if (PLANTED(epochs_not_compared)) gate.excluded = epoch_.lost;
  for (const auto& [id, peer] : peers_)
    if ((peer.is_open || PLANTED(epochs_not_compared)) && !gate.is_stopped && !gate.excluded.contains(id))
      gate.open.insert(id);
  for (const auto& [id, peer] : peers_)
    if (history_.has_compared(id)) gate.compared.insert(id);
  if (gate != gates_.front())
    for (size_t shard = 0; shard < gates_.size(); ++shard) {
      const auto set = [&] { gates_[shard] = gate; };
      co_await run_on(*env_.shards[shard], set);
    }
  publishing_.release();
}

// --- the ring's time, and whether this node is cut off ------------------------------------------------------------------

void Fence::review_peers() {
  history_.review_votes(was_paused());
  Clock& clock = env_.clock;
  const std::vector<NodeId> ids = peers_to_ask();
  std::vector<NodeClock> clocks;
  size_t unreached = 0;
  for (const NodeId& id : ids) {
    const Peer& peer = peers_[id];
    if (peer.unreached == kUnreachedUntilCutOff) ++unreached;
    if (peer.wall_offset_us)
      clocks.push_back({Timestamp{*peer.wall_offset_us + clock.now().nanos / 1000}, peer.is_clock_trusted});
  }
  time_.follow_majority(clocks, ids.size() + 1);
  // A single peer cannot meet a level that this node cannot.
  const bool is_cut_off = ids.size() > 1 && unreached == ids.size();
  if (member_.is_cut_off.exchange(is_cut_off) || !is_cut_off || task_.is_stopping()) return;
  env_.log.warning("ring",
                   "this node reaches none of its peers: it tells drivers to try another node for the consistency "
                   "levels that it cannot meet");
}

std::map<std::string, int64_t> Fence::overruled_clocks() const {
  std::map<std::string, int64_t> found;
  const std::optional<Timestamp> time = env_.clock.ring_time();
  const auto add = [&](const std::string& address, int64_t wall) {
    if (time && std::abs(wall - time->raw) > kClocksApartMicros) found[address] = (wall - time->raw) / 1'000'000;
  };
  add(member_.info.address, env_.clock.system_wall().raw);
  for (const auto& [id, peer] : peers_)
    if (const auto index = replicas_->ring()->find(id); index && peer.wall_offset_us)
      add(replicas_->ring()->node(*index).address, *peer.wall_offset_us + env_.clock.now().nanos / 1000);
  return found;
}

}  // namespace ringlet
