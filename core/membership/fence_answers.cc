// The side of the fence that answers check-ins, and rejects the requests of nodes from other epochs.
#include <algorithm>

#include "core/base/planted.h"
#include "core/env/run_on.h"
#include "core/membership/fence.h"
#include "core/replication/rpc/earlier_releases.h"

namespace ringlet {
namespace {

constexpr Duration kProbeTimeout = millis(500), kReportLasts = seconds(3600);
constexpr size_t kReportsMax = 16;

std::string rejection_of(const std::string& address) {
  return "Node " + address + " has returned and was rejected, because ";
}

}  // namespace

bool Fence::intercepts(ShardId shard, const PeerRequest& request) const {
  const Gate& gate = gates_[shard.raw];
  return gate.is_stopped || gate.excluded.contains(request.from) ||
         (request.traffic == Traffic::data && is_check_in(request.bytes));
}

Task<Bytes> Fence::answer(PeerRequest request) {
  if (request.traffic == Traffic::control) co_return Bytes();
  const auto respond = [&] { return answer_here(request); };
  co_return co_await run_on(*env_.shards.front(), respond);
}

Task<Bytes> Fence::answer_here(const PeerRequest& request) {
  const NodeId& node = request.from;
  const auto asked = decode_check_in(request.bytes);
  if (!asked && epoch_.lost.contains(node)) co_return first_release_removal();
  if (!asked)
    co_return encode_refusal({}, {Errc::unavailable, "the two nodes do not accept each other as members", {}});

  if (!replicas_->ring()->find(node) || judge_standing(*replicas_->ring(), epoch_, node, *asked) >= Standing::removed)
    co_return reject(node, *asked, true);
  const bool is_request = asked->kind == CheckIn::Kind::request && stop_reason_.empty() && !epoch_.lost.contains(node);
  if (is_request) co_await follow_epoch(node, *asked);
  Standing standing = judge_standing(*replicas_->ring(), epoch_, node, *asked);
  std::string twin;
  if (is_request && standing == Standing::member) {
    if (co_await is_clone(node, *asked)) {
      standing = Standing::clone;
      twin = peers_[node].address;
      peers_[node].clone_address = asked->address;
      report("A clone of node " + twin + " was started at " + asked->address + " and was rejected");
    } else {
      twin = std::exchange(peers_[node].clone_address, {});
      // The rejected node no longer runs there, and the advice to erase it would now hit a member.
      std::erase_if(reports_, [&](const auto& known) { return known.first.starts_with(rejection_of(asked->address)); });
      compare_histories(node, *asked);
      peers_[node].one_way_replies = 0;
      // Its last reply is outdated, and a takeover must not wait for the next periodic one.
      if (asked->status && asked->status->has_failing_log && !has_failing_log(node)) peers_[node].current.reset();
      if (peers_[node].run != asked->run) {  // it has restarted, and Raft waits for its reply
        peers_[node].asked_at = {};
        peers_[node].current.reset();
        calm_from_ = kNever;
        task_.wake();
      }
      co_await publish();
    }
  }
  CheckIn reply = own_message(CheckIn::Kind::reply, node);
  reply.standing = standing;
  reply.twin = std::move(twin);
  if (is_request && standing == Standing::member && !asked->heartbeat.empty())
    co_await add_heartbeat(node, asked->heartbeat, request.deadline, reply);
  co_return encode_check_in(reply);
}

Bytes Fence::reject(const NodeId& node, const CheckIn& request, bool is_known) {
  if (replicas_ == nullptr) return {};
  const Standing standing = std::max(Standing::unknown, judge_standing(*replicas_->ring(), epoch_, node, request));
  const auto rejected = request.status ? request.status->rejected_recovery : std::nullopt;
  if (request.run != 0 && standing == Standing::lost && rejected && std::ranges::count(epoch_.ids, *rejected) > 0)
    rival_ = {request.address, false, env_.clock.now()};
  else if (request.run != 0 && (standing == Standing::lost || (standing == Standing::removed && is_known)))
    report(rejection_of(request.address) +
           (standing == Standing::lost ? "the ring was recovered without it" : "it was removed from the ring"));
  CheckIn reply = own_message(CheckIn::Kind::reply, node);
  reply.standing = standing;
  reply.epoch = {.ids = epoch_.ids};
  reply.status.reset();
  return encode_check_in(reply);
}

// A process is a clone if another one replies in its name to a request that was sent after it first asked. A restart cannot look like that.
// A process at a new address could redirect this node's connections, so the old address is tried before it is accepted.
Task<bool> Fence::is_clone(NodeId node, const CheckIn& request) {
  if (peers_[node].run == request.run || request.run == 0 || PLANTED(clone_accepted)) co_return false;
  if (Peer& peer = peers_[node]; std::exchange(peer.claimant, request.run) != request.run) {
    peer.claimed_at = env_.clock.now();
    peer.is_claim_probed = false;
  }
  const Instant claimed_at = peers_[node].claimed_at;
  const RingNode& listed = replicas_->ring()->node(*replicas_->ring()->find(node));
  const bool is_elsewhere =
      request.address != peer_address(listed.address, listed.peer_port) || member_.places.word_of(node);
  if (is_elsewhere && !peers_[node].is_claim_probed) {
    (void)co_await ask(node, CheckIn::Kind::probe, env_.clock.now() + kProbeTimeout);
    peers_[node].is_claim_probed = true;
  }
  const Peer& peer = peers_[node];
  co_return peer.run != 0 && peer.run != request.run&& peer.reached_at >= claimed_at;
}

void Fence::report(std::string what) {
  const Instant now = env_.clock.now();
  std::erase_if(reports_, [now](const auto& known) { return now - known.second > kReportLasts; });
  if (!reports_.contains(what)) {
    if (reports_.size() == kReportsMax) return;
    env_.log.warning("ring", what);
  }
  reports_[std::move(what)] = now;
}

std::vector<std::string> Fence::rejections() const {
  std::vector<std::string> recent;
  for (const auto& [what, at] : reports_)
    if (env_.clock.now() - at <= kReportLasts) recent.push_back(what);
  return recent;
}

}  // namespace ringlet
