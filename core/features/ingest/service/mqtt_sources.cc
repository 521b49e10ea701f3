// A slot outlives its source until its client has ended, because the client writes the slot's status.
#include "core/features/ingest/service/mqtt_sources.h"

#include <algorithm>
#include <utility>

#include "core/catalog/catalog_retry.h"
#include "core/data/time_text.h"
#include "core/features/ingest/sources/rule_binding.h"
#include "core/node/node.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"

namespace ringlet::ingest {
namespace {

constexpr Duration kSourceStep = seconds(1), kReportWithin = seconds(2), kPeerSilenceMax = seconds(5);
constexpr Duration kHandOverAfter = seconds(20), kRecordRetry = seconds(10), kClientsEndWithin = millis(1500);

void end_client(HeldSource* held) {
  if (held != nullptr && !held->is_ending.exchange(true)) held->changed.notify_all();
}

// The counts continue.
void forget_connection(SourceStatus& status) {
  status = {.stored = status.stored, .rejected = status.rejected, .repeats = status.repeats, .ignored = status.ignored};
}

}  // namespace

MqttSources::MqttSources(Node& node, BrokerClient client)
    : node_(node),
      client_(std::move(client)),
      steps_(node.env().clock, PeriodicTask::kOnDemand, [this] { return step(); }),
      records_(node.env().clock, PeriodicTask::kOnDemand, [this] { return record(); }) {}

Instant MqttSources::now() const { return node_.env().clock.now(); }

RingRef MqttSources::ring() const {
  const Replicas* const replicas = node_.coordinator(ShardId{0}).replicas();
  return replicas != nullptr ? replicas->ring() : nullptr;
}

Task<Status> MqttSources::start() {
  co_await load_progress();
  started_at_ = stepped_at_ = now();
  records_.start(PeriodicTask::FirstRun::after_pause);
  steps_.start(PeriodicTask::FirstRun::after_pause);
  follow_catalog();
  if (!unrecorded_losses_.empty()) records_.wake();
  co_return Status{};
}

// Ingest still runs, so the clients can store and acknowledge what they have received.
Task<void> MqttSources::stop() {
  steps_.stop();
  records_.stop();
  ping_decided_.notify_all();
  for (auto& [name, slot] : slots_) end_client(slot.held.get());
  const Instant deadline = now() + kClientsEndWithin;
  while (clients_.running() > 0 && co_await client_ended_.wait_until(deadline)) continue;
}

Task<Status> MqttSources::join() {
  co_await steps_.join();
  co_await clients_.join();
  co_await records_.join();
  co_await store_progress();
  co_return Status{};
}

Task<void> MqttSources::on_catalog_change(const CatalogState& /*before*/, const CatalogState& /*after*/) {
  follow_catalog();
  co_return;
}

void MqttSources::follow_catalog() {
  if (entries_ == node_.catalog().entries()) return;
  entries_ = node_.catalog().entries();
  for (auto& [name, slot] : slots_) {
    if (slot.is_removed || find_source(*entries_, name)) continue;
    if (const std::string new_name = new_name_of(*entries_, slot.source); !new_name.empty())
      hand_over(slot, new_name);
    else if (!may_end_session(slot, "was removed"))
      continue;
    SourceProgress& kept = stored_progress_[name] = std::exchange(slot.view.progress, {});
    if (!kept.lost.empty() && !kept.is_caught_up) kept.note_lost_session(wall_ms());  // its reminder is there already
    slot.is_removed = true;
  }
  for (MqttSource& source : sources_in(*entries_)) {
    const bool is_new = !slots_.contains(source.name) || slots_[source.name].is_removed;
    Slot& slot = slots_[source.name];
    const bool has_moved =
        source.settings.broker != slot.source.settings.broker || source.client_id() != slot.source.client_id();
    // An address that never answered has no queue to give up. Whether an earlier one's is lost shows in the next session.
    const bool has_session = slot.source.session.version != 0 || (slot.held && slot.held->source.session.version != 0);
    if (!is_new && has_moved && has_session && !may_end_session(slot, "got another address or client ID")) continue;
    if (!source.connects_like(slot.source)) {
      end_client(slot.held.get());
      forget_connection(slot.view.status);
    }
    slot.source = std::move(source);
    slot.is_removed = false;
    if (is_new) begin_progress(slot);
  }
  follow_former_sources();
  follow_rules(slots_.empty() && stored_progress_.empty() ? std::vector<MqttRule>() : rules_in(*entries_));
  for (auto& [name, slot] : slots_) follow_claim(slot);
  if (!slots_.empty()) steps_.wake();
}

Task<void> MqttSources::step() {
  std::erase_if(slots_, [](const auto& entry) { return entry.second.is_removed && !entry.second.held; });
  if (slots_.empty()) co_return;
  co_await ask_peers();
  const Duration passed = now() - std::exchange(stepped_at_, now());
  for (auto& [name, slot] : slots_) {
    SourceStatus& status = slot.view.status;
    if (slot.held) status.failing_ms = status.error.empty() ? 0 : status.failing_ms + passed.nanos / millis(1).nanos;
    decide(slot);
    follow_claim(slot);
    follow_progress(slot);
  }
  follow_last_pings();
  if (on_change) on_change();
  if (now() >= store_progress_at_) records_.wake();
  steps_.run_by(now() + kSourceStep);
}

Task<void> MqttSources::ask_peers() {
  has_unheard_peer_ = false;
  TaskGroup calls;
  if (const RingRef members = ring())
    for (const RingNode& member : members->nodes())
      if (member.id != node_.info().host_id && !member.is_witness()) calls.spawn(ask(member.id));
  co_await calls.join();
  std::erase_if(peers_, [this](const auto& entry) { return now() - entry.second.heard_at > kPeerSilenceMax; });
}

Task<void> MqttSources::ask(NodeId peer) {
  Bytes request = begin_envelope(PeerTag::mqtt_sources);
  seal_envelope(request);
  Result<Bytes> response = Bytes();
  if (!node_.coordinator(ShardId{0}).replicas()->health().is_down(peer))
    response = co_await node_.env().net.probe(peer, std::move(request), now() + kReportWithin);
  if (auto report = decode_sources_report(response.value_or(Bytes())))
    peers_[peer] = {*std::move(report), now()};
  else
    has_unheard_peer_ = true;
}

Task<Bytes> MqttSources::answer(PeerRequest /*request*/) {
  SourcesReport report{node_.catalog().schema()->version.raw, can_hold()};
  for (const auto& [name, slot] : slots_) (report.sources[name] = slot.view).progress = shown_progress(slot);
  for (const auto& [name, text] : unrecorded_losses_) report.sources[name].progress.is_in_doubt = true;
  report.has_progress = shares_progress();
  co_return encode_sources_report(report);
}

bool MqttSources::can_hold() const {
  if (!client_ || steps_.is_stopping()) return false;
  const RingRef members = ring();
  if (!members) return true;
  const auto self = members->find(node_.info().host_id);
  return self && members->node(*self).state == RingNode::State::normal;
}

// Only a majority can change the rules. This node doubts them before the others take its sessions.
bool MqttSources::has_current_rules() const {
  const RingRef members = ring();
  if (!members) return true;
  for (const auto& [id, peer] : peers_)
    if (peer.report.catalog_version > node_.catalog().schema()->version.raw) return false;
  const auto& health = node_.coordinator(ShardId{0}).replicas()->health();
  const auto is_missing = [&](const RingNode& node) {
    if (node.id == node_.info().host_id) return false;
    if (node.is_witness()) return health.is_down(node.id);
    const auto peer = peers_.find(node.id);
    return peer == peers_.end() || now() + kSourceStep > peer->second.heard_at + kPeerSilenceMax;
  };
  return 2 * std::ranges::count_if(members->nodes(), is_missing) <= std::ssize(members->nodes());
}

void MqttSources::decide(Slot& slot) {
  SourceView& own = slot.view;
  HolderFacts facts{node_.info().host_id};
  if (can_hold()) facts.candidates.insert(facts.self);
  for (const auto& [id, peer] : peers_) {
    if (peer.report.can_hold) facts.candidates.insert(id);
    const auto found = peer.report.sources.find(slot.source.name);
    if (found == peer.report.sources.end() || found->second.claim < own.claim) continue;
    const SourceView& theirs = found->second;
    const bool is_newer = theirs.claim > own.claim;
    facts.is_holder_reached = theirs.reaches_holder || (facts.is_holder_reached && !is_newer);
    own.claim = theirs.claim;
    const bool knows_better = id == own.claim.holder || (theirs.reaches_holder && !own.reaches_holder);
    if (!slot.held && (is_newer || knows_better)) own.status = theirs.status;
  }
  // Just after a start, a holder that does not answer may only lack a connection.
  facts.is_holder_reached |= has_unheard_peer_ && now() < started_at_ + kPeerSilenceMax;
  facts.has_failed = slot.held && std::min(now() - slot.held_since,
                                           millis(static_cast<int64_t>(own.status.failing_ms))) >= kHandOverAfter;
  own.claim = next_claim(own.claim, facts);
  own.reaches_holder = facts.candidates.contains(own.claim.holder);
  if (!slot.held && !own.reaches_holder && !facts.is_holder_reached) own.status.is_subscribed = false;
}

void MqttSources::follow_claim(Slot& slot) {
  if (slot.is_removed || slot.source.is_paused || slot.view.claim.holder != node_.info().host_id || !can_hold())
    return end_client(slot.held.get());
  // Two connections with one client ID would displace each other, and both store the messages in flight.
  const auto has_its_session = [&source = slot.source](const auto& other) {
    const HeldSource* const held = other.second.held.get();
    return held != nullptr && held->source.settings.broker == source.settings.broker &&
           held->source.client_id() == source.client_id();
  };
  if (!slot.held && std::ranges::none_of(slots_, has_its_session)) clients_.spawn(hold(slot));
  if (!slot.held) return;
  if (slot.held->wanted == slot.filters) return;
  slot.held->wanted = slot.filters;
  slot.view.status.is_subscribed = false;
  slot.held->changed.notify_all();
}

Task<void> MqttSources::hold(Slot& slot) {
  const auto on_change = [this, &slot](bool was_lost) { note_session(slot, was_lost); };
  slot.view.status.is_subscribed = false;
  slot.held = std::make_unique<HeldSource>(
      slot.source, slot.view.status, on_change, [this] { return has_current_rules(); }, slot.filters);
  slot.held->on_progress = [this, &slot](std::optional<Instant> confirmed) { note_progress(slot, confirmed); };
  pace(slot);
  slot.view.progress.is_caught_up = false;
  slot.held_since = now();
  if (!peers_.empty() && slot.view.status.error.empty())  // a failing source moves on every 20 seconds
    node_.env().log.info("mqtt", "this node now holds the session of the source " + slot.source.name);
  co_await client_(node_, *slot.held);
  if (!slot.held->source.connects_like(slot.source)) forget_connection(slot.view.status);
  slot.held.reset();
  steps_.wake();
  client_ended_.notify_all();
}

Task<void> MqttSources::record_sessions() {
  while (has_last_ping() && !steps_.is_stopping()) co_await ping_decided_.wait();
  co_await record();
}

Task<void> MqttSources::record() {
  if (now() >= store_progress_at_) co_await store_progress();
  Catalog& catalog = node_.catalog();
  const auto losses = unrecorded_losses_;
  CommandPlan plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    CatalogCommand command{schema.version, {}};
    for (const auto& [name, text] : losses) {
      const Reminder reminder{name, text};
      command.changes.emplace_back(SetEntry{reminder_name(kSessionLost, reminder), encode_reminder(reminder)});
    }
    for (const MqttSource& stored : sources_in(*catalog.entries())) {
      const auto slot = slots_.find(stored.name);
      if (slot == slots_.end() || !slot->second.held) continue;
      const MqttSource& held = slot->second.held->source;
      if (held.connects_like(stored) && held.session != stored.session) command.changes.emplace_back(entry_of(held));
    }
    return command;
  };
  if (!co_await propose_with_retry(catalog, std::move(plan))) co_return records_.run_by(now() + kRecordRetry);
  for (const auto& [name, text] : losses) unrecorded_losses_.erase(name);
  if (!losses.empty()) co_await store_progress();  // which is no longer in doubt
}

std::vector<SourceOverview> MqttSources::overview() const {
  const RingRef members = ring();
  std::vector<SourceOverview> all;
  for (const auto& [name, slot] : slots_) {
    const Result<MqttSource> source = find_source(*entries_, name);
    if (slot.is_removed || !source) continue;
    SourceOverview& one = all.emplace_back(*source, slot.view.status);
    one.filters = slot.filters;
    if (!source->connects_like(slot.source)) forget_connection(one.status);
    if (source->is_paused)
      forget_connection(one.status);
    else if (!members)
      one.holder = node_.info().address;
    else if (const auto index = members->find(slot.view.claim.holder))
      one.holder = members->node(*index).address;
  }
  return all;
}

Filters MqttSources::filters() const {
  Filters all;
  for (const auto& [name, slot] : slots_)
    if (!slot.is_removed) all.insert(slot.filters.begin(), slot.filters.end());
  return all;
}

std::vector<Reminder> MqttSources::lost_sessions() const {
  std::vector<Reminder> losses = reminders_in(*node_.catalog().entries(), kSessionLost);
  std::erase_if(losses, [this](const Reminder& loss) { return unrecorded_losses_.contains(loss.subject); });
  for (const auto& [name, text] : unrecorded_losses_) losses.push_back({name, text});
  return losses;
}

}  // namespace ringlet::ingest
