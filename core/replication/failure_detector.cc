// When heartbeats are sent. rpc/heartbeat.h has their content.
#include "core/replication/failure_detector.h"

#include "core/base/ring_limits.h"
#include "core/replication/peer_fence.h"
#include "core/replication/rpc/heartbeat.h"
#include "core/replication/stalled_nodes.h"

namespace ringlet {

Task<std::optional<KnownVersions>> FailureDetector::heartbeat(NodeId node) {
  if (PeerFence& fence = *context_.member.fence; !fence.is_open(context_.home, node))
    if (const Status opened = co_await fence.check_in(node); !opened) {
      health_.record_missed_heartbeat(node, opened.error().code == Errc::unauthorized);
      co_return std::nullopt;
    }
  const Instant deadline = context_.now() + millis(kPeerGreetingMillis);
  co_return co_await take_response(node, co_await context_.env.net.probe(node, greeting_for(node), deadline));
}

Task<std::optional<KnownVersions>> FailureDetector::current_heartbeat(NodeId node) {
  MUST(context_.home.raw == 0);
  const PeerState& state = health_.state(node);
  const KnownVersions own = view_.known();
  const auto last = versions_.find(node);
  if (last != versions_.end() && last->second.ring == own.ring && last->second.schema == own.schema &&
      !state.is_silent && state.report_is_fresh && context_.member.fence->has_current_status(node))
    co_return own;
  co_return co_await heartbeat(node);
}

// A peer with an older ring may have neither this node's address nor its name, and cannot catch up until it reaches the leader.
Bytes FailureDetector::greeting_for(const NodeId& node) const {
  Greeting greeting = make_greeting(context_, *view_.ring());
  const NodeInfo& self = context_.member.info;
  if (const auto last = versions_.find(node);
      !self.advertised_name.empty() && last != versions_.end() && last->second.ring < view_.known().ring)
    greeting.address = peer_address(self.address, self.peer_port);
  return horizons_.add_to_request(node, encode_greeting(view_.known(), greeting));
}

Task<std::optional<KnownVersions>> FailureDetector::take_response(NodeId node, Result<Bytes> bytes) {
  if (!bytes) {
    health_.record_missed_heartbeat(node, bytes.error().code == Errc::unauthorized);
    co_return std::nullopt;
  }
  const auto reply = decode_message(*bytes);
  const Welcome* welcome = reply ? std::get_if<Welcome>(&reply->body) : nullptr;
  health_.record_heartbeat(node, welcome != nullptr ? std::optional(apply_welcome(context_, *welcome)) : std::nullopt);
  if (const auto index = health_.pace(node).delays_requests() ? view_.ring()->find(node) : std::nullopt)
    note_stalled(context_, *index);
  if (!reply) co_return std::nullopt;
  if (const auto* refusal = std::get_if<Error>(&reply->body)) record_refusal(*refusal, reply->known.ring);
  versions_[node] = reply->known;
  view_.record_peer_versions(reply->known);
  horizons_.record_reply(node, reply->retention);
  if (horizons_.has_higher(reply->retention)) co_await horizons_.adopt(reply->retention);
  co_return reply->known;
}

void FailureDetector::record_timeout(const NodeId& node) {
  health_.record_timeout(node);
  if (!std::exchange(probing_, true)) context_.background.spawn(probe_silent_peers());
}

// A peer that has not yet learned that this node joined refuses it too, but that peer has an older ring.
void FailureDetector::record_refusal(const Error& error, RingVersion peer_ring) {
  if (error.code != Errc::unauthorized || peer_ring <= view_.known().ring) return;
  if (context_.member.was_let_go.exchange(true)) return;
  context_.env.log.error(
      "ring", "this node has left its ring, or was removed while it was unreachable, and owns no data: stop it");
}

Task<void> FailureDetector::probe_silent_peers() {
  MUST(probing_);
  while (!context_.stopping && !health_.silent().empty()) {
    if (co_await context_.stopped.wait_until(context_.now() + millis(kPeerGreetingMillis))) break;
    TaskGroup probes;
    for (const NodeId& node : health_.silent()) {
      if (view_.ring()->find(node))
        probes.spawn(probe(node));
      else
        health_.record_reply(node);  // it has left the ring
    }
    co_await probes.join();
  }
  probing_ = false;
}

Task<void> FailureDetector::probe(NodeId node) { (void)co_await heartbeat(node); }

Task<void> FailureDetector::probe_until(NodeId node, Instant deadline) {
  while (!co_await heartbeat(node) && context_.now() < deadline && !context_.stopping)
    (void)co_await context_.stopped.wait_until(context_.now() + millis(kPeerNewsMillis));
}

Task<bool> FailureDetector::check_removed() {
  const RingRef ring = view_.ring();
  const Instant deadline = context_.now() + millis(kPeerGreetingMillis);
  TaskGroup probes;
  for (const RingNode& node : ring->nodes())
    if (!context_.is_self(node)) probes.spawn(probe_until(node.id, deadline));
  co_await probes.join();
  co_return context_.member.was_let_go.load();
}

Task<void> FailureDetector::await_propagation(Instant deadline) {
  const KnownVersions target = view_.known();
  const RingRef ring = view_.ring();
  TaskGroup waits;
  for (const RingNode& node : ring->nodes())
    if (!context_.is_self(node) && !health_.is_down(node.id)) waits.spawn(await_versions(node.id, target, deadline));
  co_await waits.join();
}

// Raft delivers the versions. The heartbeats only check whether they have arrived.
Task<void> FailureDetector::await_versions(NodeId node, KnownVersions target, Instant deadline) {
  while (!context_.stopping && context_.now() < deadline) {
    const auto peer = co_await heartbeat(node);
    if (!peer || (peer->ring >= target.ring && peer->schema >= target.schema)) break;
    if (health_.pace(node).stall_ms != 0 && peer->ring >= target.ring) break;  // it cannot store the schema now
    (void)co_await context_.stopped.wait_until(context_.now() + millis(kPeerNewsMillis));
  }
}

}  // namespace ringlet
