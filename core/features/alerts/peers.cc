// Each message says how much of the other's ledger its sender has, so lost, repeated and reordered messages need no special care.
#include "core/features/alerts/peers.h"

#include "core/base/checksum.h"
#include "core/catalog/catalog.h"
#include "core/features/health/health_monitor.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"

namespace ringlet::alerts {
namespace {

constexpr Duration kCallTimeout = seconds(2), kConnectWait = seconds(8), kCatalogLagMax = seconds(20);
constexpr Duration kRelayPollEvery = millis(200), kQuietExchangeEvery = seconds(60);
constexpr uint32_t kFailedCallsMax = 3;
constexpr int kPagesAtOnce = 200;

void message_fields(Fields& f, PeerMessage& m) {
  const bool has_skips = std::ranges::any_of(m.details.rules, [](const RuleStatus& r) { return r.skipped_rows > 0; });
  const uint8_t version = f.version(has_skips || (m.relay && (m.relay->only != 0 || m.relay->reply)) ? 2 : 1, 1, 2);
  f(m.run, m.after, m.through, m.revision, m.page, m.merged_run, m.merged, m.catalog_version);
  f.flags({&m.is_evaluating, &m.can_evaluate, &m.wants_details});
  f.list(m.findings, [&f](Condition& c) { f(c.series, c.text); });
  f.list(m.details.rules, [&f](RuleStatus& r) { f(r.rule.id, r.evaluated_ms, r.series, r.pending, r.error); });
  f.list(m.details.destinations, [&f](DestinationStatus& d) {
    f(d.name);
    f.list(d.attempts, [&f](Attempt& a) { f(a.time_ms, a.took_ms, a.key, a.changes, a.status, a.error); });
  });
  if (version == 2)
    for (RuleStatus& r : m.details.rules) f(r.skipped_rows);
  f.trailing(m.relay);
  if (version == 1 || !m.relay) return;
  f(m.relay->only);
  f.trailing(m.relay->reply);
}

uint64_t state_digest(const PeerMessage& message) {
  uint64_t digest = message.catalog_version * 4 + (message.is_evaluating ? 2 : 0) + (message.can_evaluate ? 1 : 0);
  for (const Condition& finding : message.findings) digest = hash64(finding.series, digest);
  return digest;
}

}  // namespace

void fields_of(Fields& f, Relay& relay) {
  f.choice(relay.stage, Relay::Stage::done);
  f(relay.id, relay.status, relay.destination, relay.content_type, relay.body, relay.key);
}

void fields_of(Fields& f, Reply& reply) {
  f(reply.status, reply.retry_after_s, reply.date_ms, reply.refused, reply.deferred);
}

Bytes encode(const PeerMessage& message) {
  Bytes bytes = begin_envelope(PeerTag::alerts) + encode_record(message, message_fields);
  seal_envelope(bytes);
  return bytes;
}

Result<PeerMessage> decode_peer_message(BytesView bytes) {
  if (!open_envelope(bytes, PeerTag::alerts)) return fail(Errc::corrupt, "this is not a message about alerts");
  return decode_record<PeerMessage>(bytes.substr(kPeerMessageTagOffset + 1), message_fields, "a message about alerts");
}

Id new_id(Env& env) { return hash64(env.rng.secret(sizeof(Id))) | 1; }

RingRef Peers::ring() const {
  const Replicas* const replicas = node_.coordinator(ShardId{0}).replicas();
  return replicas != nullptr ? replicas->ring() : nullptr;
}

std::string Peers::address_of(const NodeId& id) const {
  const auto index = ring() ? ring()->find(id) : std::nullopt;
  return index ? ring()->node(*index).address : node_.info().address;
}

bool Peers::holds_ledger(const NodeId& id) const {
  const auto index = ring() ? ring()->find(id) : std::nullopt;
  return index && !ring()->node(*index).is_witness();
}

bool Peers::is_down(const NodeId& id) const {
  return !ring() || !ring()->find(id) || node_.coordinator(ShardId{0}).replicas()->health().is_down(id);
}

// A node can be up while its alerts are not running, for example during its start.
bool Peers::is_available(const NodeId& id, const Peer& peer) const {
  return peer.last.run != 0 && peer.failed_calls < kFailedCallsMax && !is_down(id);
}

// A node whose disk fails may be unable to follow the catalog, and would then ignore new rules.
bool Peers::can_evaluate() const {
  if (!ring()) return true;
  const auto self = ring()->find(node_.info().host_id);
  const bool lags = node_.catalog().schema()->version.raw < missing_version_ &&
                    node_.env().clock.now() > missing_since_ + kCatalogLagMax &&
                    std::ranges::any_of(peers_, [this](const auto& p) {
                      return is_available(p.first, p.second) && p.second.last.can_evaluate;
                    });
  if (!self || lags) return false;
  const RingNode::State state = ring()->node(*self).state;
  return state == RingNode::State::normal || state == RingNode::State::leaving;
}

const NodeId* Peers::other_evaluator() const {
  for (const auto& [id, peer] : peers_)
    if (peer.last.is_evaluating && is_available(id, peer)) return &id;
  return nullptr;
}

std::string Peers::evaluator_address() const {
  const NodeId* const id = is_evaluating_ ? &node_.info().host_id : other_evaluator();
  return id != nullptr ? address_of(*id) : "";
}

bool Peers::have_merged(uint64_t revision) const {
  for (const auto& [id, peer] : peers_)
    if (peer.responds && holds_ledger(id) && acknowledged(peer) < revision) return false;
  return true;
}

std::vector<Condition> Peers::own_findings(bool with_ring) const {
  std::vector<Condition> found;
  for (const Finding& finding : node_.service<HealthMonitor>().latest().findings) {
    if (!finding.is_local && !with_ring) continue;
    Tags tags{{"finding", finding.code}, {"severity", name_of(finding.level)}};
    if (finding.is_local) tags["node"] = address_of(node_.info().host_id);
    for (const FindingCause& cause : finding.causes) {
      tags["subject"] = cause.subject;
      tags["cause"] = cause.code;
      tags["severity"] = name_of(cause.level);
      found.push_back({series_name(tags), one_line(cause.text, 400)});
    }
    if (!finding.causes.empty()) continue;
    if (finding.subjects.empty())
      found.push_back({series_name(tags), one_line(finding.title + ' ' + finding.means, 400)});
    for (const std::string& subject : finding.subjects) {
      tags["subject"] = subject;
      found.push_back({series_name(tags), one_line(finding.title, 120)});
    }
  }
  return found;
}

std::vector<Condition> Peers::findings(std::vector<std::string>& unknown_nodes) const {
  std::vector<Condition> found = own_findings(true);
  for (const auto& [id, peer] : peers_) {
    if (!ring() || ring()->has_left(id)) continue;
    if (is_available(id, peer))
      for (const Condition& finding : peer.last.findings) found.push_back(finding);
    else
      unknown_nodes.push_back(address_of(id));
  }
  return found;
}

void Peers::ask_for_everything() {
  for (auto& [id, peer] : peers_) peer.merged = 0;
}

PeerMessage Peers::own_state() const {
  return {.catalog_version = node_.catalog().schema()->version.raw,
          .is_evaluating = is_evaluating_,
          .can_evaluate = can_evaluate(),
          .findings = is_evaluating_ ? std::vector<Condition>() : own_findings(false)};
}

bool Peers::has_news(const NodeId& id, uint64_t state) {
  const Peer& peer = peers_[id];
  if (!holds_ledger(id)) return is_evaluating_;  // a witness knows no rules, so it must be asked for its findings
  if (!peer.responds || is_down(id) || peer.known_state != state) return true;
  return (is_evaluating_ || peer.last.is_evaluating) &&
         (acknowledged(peer) < ledger_.revision() || peer.merged < peer.last.revision ||
          node_.env().clock.now() >= peer.exchange_at);
}

PeerMessage Peers::message_for(const NodeId& id) {
  if (run_ == 0) run_ = new_id(node_.env());
  const Peer& peer = peers_[id];
  const uint64_t after = holds_ledger(id) ? acknowledged(peer) : ledger_.revision();
  Ledger::Page page = ledger_.page_after(after);
  PeerMessage message = own_state();
  message.run = run_;
  message.after = after;
  message.through = page.through;
  message.revision = ledger_.revision();
  message.page = std::move(page.bytes);
  message.merged_run = peer.last.run;
  message.merged = peer.merged;
  return message;
}

bool Peers::take(const NodeId& id, BytesView bytes) {
  auto message = decode_peer_message(bytes);
  if (!message) return false;
  Peer& peer = peers_[id];
  if (message->run != peer.last.run) peer.merged = 0;
  const Bytes page = std::move(message->page);
  if (message->after <= peer.merged && ledger_.merge(page)) peer.merged = std::max(peer.merged, message->through);
  const Instant now = node_.env().clock.now();
  // A message can overtake another, so a change is confirmed by one more exchange.
  const bool has_changed = message->run != peer.last.run || state_digest(*message) != state_digest(peer.last);
  peer.exchange_at = has_changed ? now : now + kQuietExchangeEvery;
  peer.failed_calls = 0;
  if (node_.catalog().schema()->version.raw >= missing_version_) {
    missing_version_ = message->catalog_version;
    missing_since_ = now;
  }
  if (message->is_evaluating && id < node_.info().host_id) is_evaluating_ = false;
  peer.last = *std::move(message);
  return true;
}

Bytes Peers::answer(const PeerRequest& request, const std::function<void(PeerMessage&, PeerMessage&)>& complete) {
  if (!take(request.from, request.bytes)) return {};
  PeerMessage response = message_for(request.from);
  complete(peers_[request.from].last, response);
  if (node_.catalog().format() < kDeliveryFormat)
    for (RuleStatus& rule : response.details.rules) rule.skipped_rows = 0;
  return encode(response);
}

Task<void> Peers::exchange(NodeId id, Overview* details) {
  Env& env = node_.env();
  Peer& peer = peers_[id];
  for (int pages = 0; pages < kPagesAtOnce; ++pages) {
    Result<Bytes> response = Bytes();
    uint64_t state = 0;
    if (!is_down(id)) {
      PeerMessage request = message_for(id);
      state = state_digest(request);
      request.wants_details = details != nullptr;
      response = co_await env.net.call(id, Traffic::data, encode(request), env.clock.now() + kCallTimeout);
    }
    peer.responds = response && take(id, *response);
    peer.known_state = state;
    if (!peer.responds) peer.failed_calls = std::min(peer.failed_calls + 1, kFailedCallsMax);
    if (!peer.responds || !holds_ledger(id)) break;
    if (details != nullptr) *details = std::move(peer.last.details);
    if (acknowledged(peer) >= ledger_.revision() && peer.merged >= peer.last.revision) break;
  }
}

Task<Reply> Peers::relay(Relay relay, size_t turn, Instant deadline, const std::atomic<bool>& is_stopping) {
  std::vector<NodeId> candidates;
  for (const auto& [id, peer] : peers_)
    if (peer.responds && holds_ledger(id)) candidates.push_back(id);
  if (candidates.empty()) co_return Reply{};
  const NodeId id = candidates[turn % candidates.size()];
  Env& env = node_.env();
  relay.id = new_id(env);
  while (!is_stopping && env.clock.now() < deadline + kCallTimeout) {
    PeerMessage request = message_for(id);
    request.relay = std::move(relay);
    const auto response = co_await env.net.call(id, Traffic::data, encode(request), env.clock.now() + kCallTimeout);
    if (!response || !take(id, *response)) break;
    relay = peers_[id].last.relay.value_or(Relay{});
    if (relay.stage != Relay::Stage::running) co_return relay.reply.value_or(Reply{relay.status});
    co_await Executor::current()->sleep_until(env.clock.now() + kRelayPollEvery);
  }
  co_return Reply{};
}

Task<void> Peers::exchange_with_all(bool needs_news) {
  const RingRef members = ring();
  if (!members) co_return;
  const uint64_t state = state_digest(own_state());
  TaskGroup exchanges;
  for (const RingNode& member : members->nodes())
    if (member.id != node_.info().host_id && (!needs_news || has_news(member.id, state)))
      exchanges.spawn(exchange(member.id, nullptr));
  co_await exchanges.join();
}

Task<Overview> Peers::evaluator_details() {
  Overview details;
  if (const NodeId* const id = other_evaluator(); id != nullptr && !is_evaluating_) co_await exchange(*id, &details);
  co_return details;
}

Task<void> Peers::step() {
  const Instant now = node_.env().clock.now();
  first_step_ = std::min(first_step_, now);
  const bool has_evaluator = is_evaluating_ || other_evaluator() != nullptr;
  co_await exchange_with_all(has_evaluator);
  bool is_next = !has_evaluator && other_evaluator() == nullptr;
  for (const auto& [id, peer] : peers_) {
    if (!holds_ledger(id)) continue;
    // Just after a start, a peer that does not respond may only lack a connection.
    if (peer.responds ? peer.last.can_evaluate && id < node_.info().host_id : now < first_step_ + kConnectWait)
      is_next = false;
  }
  is_evaluating_ = (is_evaluating_ || is_next) && can_evaluate();
}

}  // namespace ringlet::alerts
