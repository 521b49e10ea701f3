// While a peer's check-ins succeed on time, they are all that an idle ring sends. As soon as one fails or is overdue, its status is no longer
// current: heartbeats and Raft's ticks then resume at their own, faster pace, as they do with peers of earlier releases.
#include <algorithm>

#include "core/membership/fence.h"

namespace ringlet {
namespace {

// The fence looks every half second, so each is a little less than the time between check-ins.
constexpr Duration kCheckInPause = millis(950), kCalmCheckInPause = millis(2450), kCalmWitnessPause = millis(4950);
constexpr Duration kStatusOverdueAfter = millis(400);  // a witness may be far away, and has until its timeout
constexpr Duration kStatusLasts = seconds(7);          // in case the fence itself is held up
constexpr Duration kCalmAfter = seconds(3);
constexpr Duration kOneWayAfter = seconds(15);  // three of the slowest check-ins
constexpr int kOneWayRepliesMin = 4;            // so that a pause of this process does not count

}  // namespace

bool Fence::is_witness_link(const NodeId& peer) const {
  const Ring& ring = *replicas_->ring();
  const auto index = ring.find(peer);
  return member_.info.is_witness || (index && ring.node(*index).is_witness());
}

// The two data nodes beside a witness keep their pace, because one must take over from the other within five seconds.
bool Fence::is_due(const NodeId& peer, bool is_calm) const {
  const Duration calm_pause = is_witness_link(peer)          ? kCalmWitnessPause
                              : replicas_->ring()->witness() ? kCheckInPause
                                                             : kCalmCheckInPause;
  const Instant asked_at = peers_.at(peer).asked_at;
  return asked_at == Instant{} || env_.clock.now() >= asked_at + (is_calm ? calm_pause : kCheckInPause);
}

const Fence::CurrentStatus* Fence::current_status(const NodeId& peer) const {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || !found->second.is_open || !stop_reason_.empty() || was_paused()) return nullptr;
  const Peer& known = found->second;
  const Duration lasts = known.is_checking && !is_witness_link(peer) ? kStatusOverdueAfter : kStatusLasts;
  return known.current && env_.clock.now() < known.asked_at + lasts ? &*known.current : nullptr;
}

std::optional<NodeVersion> Fence::version_of(const NodeId& peer) const {
  const CurrentStatus* const status = current_status(peer);
  return status != nullptr ? status->version : std::nullopt;
}

bool Fence::has_failing_log(const NodeId& peer) const {
  if (peer == member_.info.host_id) return member_.has_failing_log;
  const CurrentStatus* const status = current_status(peer);
  return status != nullptr && status->member.has_failing_log;
}

void Fence::count_one_way_reply(const NodeId& id) {
  Peer& peer = peers_[id];
  if (peer.one_way_replies == 0) peer.one_way_since = env_.clock.now();
  peer.one_way_replies = std::min(peer.one_way_replies + 1, kOneWayRepliesMin);
}

bool Fence::cannot_connect_here(const NodeId& id) const {
  const auto found = peers_.find(id);
  if (found == peers_.end()) return false;
  const Peer& peer = found->second;
  return peer.is_open && peer.one_way_replies == kOneWayRepliesMin &&
         peer.reached_at >= peer.one_way_since + kOneWayAfter;
}

Task<void> Fence::add_heartbeat(NodeId peer, Bytes greeting, Instant deadline, CheckIn& reply) {
  if (gates_.front().excluded.contains(peer)) co_return;
  PeerRequest request{};
  request.from = peer;
  request.traffic = Traffic::data;
  request.bytes = std::move(greeting);
  request.deadline = deadline;
  reply.heartbeat = co_await replicas_->service().respond(std::move(request));
  if (own_version_ != nullptr) reply.version = encode_version_message(*own_version_);
}

void Fence::take_heartbeat(const NodeId& peer, const CheckIn& reply) {
  if (!reply.status || reply.heartbeat.empty() || reply.standing != Standing::member) return;
  count_one_way_reply(peer);
  const auto message = decode_version_message(reply.version);
  const NodeVersion* const version = message ? std::get_if<NodeVersion>(&*message) : nullptr;
  peers_[peer].current = CurrentStatus{*reply.status, version != nullptr ? std::optional(*version) : std::nullopt};
  checks_.spawn(record_response(peer, reply.heartbeat));
}

// Beside the check-ins, because adopting a peer's horizons waits for the disk. A second heartbeat follows a missed one at once.
Task<void> Fence::record_response(NodeId peer, Result<Bytes> response) {
  FailureDetector& detector = replicas_->detector();
  const bool was_missed = !response;
  std::ignore = co_await detector.take_response(peer, std::move(response));
  if (was_missed && !task_.is_stopping()) std::ignore = co_await detector.heartbeat(peer);
}

bool Fence::is_settled() const {
  const auto agrees = [this](const NodeId& peer) {
    const CurrentStatus* const status = current_status(peer);
    if (status == nullptr) return false;
    const MemberStatus own = history_.status_for(peer);
    return catalog_.leads() ? agree_in_raft(own, status->member) : agree_in_raft(status->member, own);
  };
  const auto is_self_or_agrees = [&](const NodeId& node) { return node == member_.info.host_id || agrees(node); };
  const raft::Members& members = catalog_.members();
  if (catalog_.leads())
    return std::ranges::all_of(members.voters, is_self_or_agrees) &&
           std::ranges::all_of(members.learners, is_self_or_agrees);
  const std::optional<NodeId> leader = catalog_.leader();
  return leader && agrees(*leader);
}

RaftCalm Fence::raft_calm() {
  const bool is_settled_now = replicas_ != nullptr && !member_.has_diverged && is_settled();
  const auto responds = [this](const auto& peer) { return current_status(peer.first) != nullptr; };
  const Instant now = env_.clock.now();
  calm_from_ =
      is_settled_now && std::ranges::all_of(peers_, responds) ? std::min(calm_from_, now + kCalmAfter) : kNever;
  if (!is_settled_now) return RaftCalm::busy;
  return now >= calm_from_ ? RaftCalm::calm : RaftCalm::settled;
}

}  // namespace ringlet
