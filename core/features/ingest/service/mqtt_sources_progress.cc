// The part of MqttSources that follows each source's progress, stores it, and shows the sources as origins.
#include <algorithm>
#include <optional>
#include <utility>

#include "core/data/time_text.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "core/features/ingest/service/rule_trial.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"

namespace ringlet::ingest {
namespace {

constexpr const char* kSourceProgressSetting = "mqtt-source-progress";
constexpr FormatVersion kSourceProgressFormat{5};
constexpr Duration kStoreSourceProgressEvery = seconds(900);  // a power cut makes an outage seem longer by at most that
constexpr Duration kLastPingWithin = seconds(10), kHoldersVerdictWithin = seconds(20);
constexpr int64_t kSessionChangeMillisMax = 10'000;  // from the last ping in one session until the next one opens

void add_scopes(std::vector<uint32_t>& scopes, const std::vector<uint32_t>& more) {
  scopes.insert(scopes.end(), more.begin(), more.end());
  std::ranges::sort(scopes);
  scopes.erase(std::ranges::unique(scopes).begin(), scopes.end());
}

std::vector<uint32_t> scopes_of(const std::vector<MqttRule>& rules) {
  std::vector<uint32_t> scopes;
  scopes.reserve(rules.size());
  for (const MqttRule& rule : rules) scopes.push_back(table_scope(rule.keyspace, rule.table));
  std::ranges::sort(scopes);
  return scopes;
}

}  // namespace

int64_t MqttSources::wall_ms() const { return node_.env().clock.wall().raw / 1000; }

bool MqttSources::shares_progress() const { return node_.catalog().format() >= kSourceProgressFormat; }

Task<void> MqttSources::load_progress() {
  store_progress_at_ = now() + kStoreSourceProgressEvery;
  const CatalogEntriesRef entries = node_.catalog().entries();
  if (sources_in(*entries).empty() && rules_in(*entries).empty() && lost_sessions().empty()) co_return;
  if (const auto stored = co_await node_.local().setting(kSourceProgressSetting); stored && *stored)
    stored_progress_ = decode_source_progresses(**stored).value_or(SourceProgresses{});
  for (auto& [name, progress] : stored_progress_) {
    add_scopes(lost_scopes_, progress.lost_scopes);
    if (!std::exchange(progress.is_in_doubt, false)) continue;
    unrecorded_losses_[name] = "The source " + name + " may have lost its broker's queue when its node stopped";
    progress.note_lost_session(wall_ms());
  }
}

// After a failure, the stored times stay earlier than they could be.
Task<void> MqttSources::store_progress() {
  store_progress_at_ = now() + kStoreSourceProgressEvery;
  SourceProgresses all = stored_progress_;
  for (const auto& [name, slot] : slots_)
    if (!slot.is_removed) all[name] = shown_progress(slot);
  for (auto& [name, progress] : all) {
    progress.is_in_doubt |= unrecorded_losses_.contains(name);
    progress.lost_scopes = lost_scopes_;
  }
  if (all.empty()) co_return;
  std::ignore = co_await node_.local().set_setting(kSourceProgressSetting, encode_source_progresses(all));
}

// A broker queues nothing for a source that has never had a session.
void MqttSources::begin_progress(Slot& slot) {
  slot.advanced_at = now();
  if (const auto stored = stored_progress_.extract(slot.source.name))
    slot.view.progress.merge(stored.mapped(), wall_ms());
  if (slot.source.session.version == 0 && slot.view.progress.lost.empty()) slot.view.progress.through_ms = wall_ms();
}

// A renamed source keeps its session, so it gives up only the queued messages that the rules of its new name do not take.
void MqttSources::hand_over(Slot& slot, const std::string& new_name) {
  const std::vector<MqttRule> before = rules_of_source(rules_, slot.source.name);
  const bool drops_topics =
      drops_queued_topics(slot.source.session.filters, before, rules_of_source(rules_in(*entries_), new_name));
  if (drops_topics && !slot.view.progress.is_caught_up) give_up_queue(slot, "lost a rule", false);
  slot.last_ping.reset();
  stored_progress_[new_name] = slot.view.progress;
}

void MqttSources::note_loss(Slot& slot, std::string text) {
  unrecorded_losses_[slot.source.name] = std::move(text);
  slot.view.progress.note_lost_session(wall_ms());
  store_progress_at_ = {};
  records_.wake();
}

// Nothing is queued for a source between two sessions, so the loss lasts until the next one opens.
void MqttSources::note_session(Slot& slot, bool was_lost) {
  SourceProgress& progress = slot.view.progress;
  const SessionRecord& before = slot.source.session;
  const bool follows_pause = before.version == 0 && !before.filters.empty() && !slot.filters.empty() &&
                             slot.held->source.session.filters.empty() && progress.lost.empty() &&
                             wall_ms() > progress.through_ms + kSessionChangeMillisMax;
  if (was_lost || follows_pause)
    note_loss(slot, "The broker of " + slot.source.name + " had no session at " + timestamp_text(wall_ms()));
  if (before.version == 0 && !progress.lost.empty()) {
    progress.note_lost_session(wall_ms());
    store_progress_at_ = {};
  }
  records_.wake();
}

// Every node sees the change. One that does not reach the holder leaves the verdict to those that do.
void MqttSources::give_up_queue(Slot& slot, const std::string& how, bool ends_session) {
  const SourceView& view = slot.view;
  const SessionRecord& session = slot.source.session;
  const bool is_between_sessions =
      session.version == 0 && wall_ms() <= view.progress.through_ms + kSessionChangeMillisMax;
  if (session.filters.empty() || is_between_sessions) return;
  LastPing ping{.loss = "The source " + slot.source.name + " " + how + " at " + timestamp_text(wall_ms()) +
                        ", before it had stored its broker's queue",
                .asked_at = now(),
                .catalog_version = node_.catalog().schema()->version.raw,
                .ends_session = ends_session};
  const bool is_holder = node_.is_alone() || view.claim.holder == node_.info().host_id;
  const bool has_lost_holder =
      view.claim.turn != 0 && !view.reaches_holder && !peers_.empty() && !view.progress.is_caught_up;
  if (slot.source.is_paused ||
      (is_holder ? !view.progress.is_caught_up : !view.status.error.empty() || has_lost_holder)) {
    slot.last_ping.reset();
    return note_loss(slot, std::move(ping.loss));
  }
  if (!is_holder && !view.reaches_holder) return;
  if (!is_holder) ping.holder = view.claim.holder;
  slot.last_ping = std::move(ping);
  pace(slot);
  if (slot.held) slot.held->changed.notify_all();
  store_progress_at_ = {};
  records_.wake();
}

bool MqttSources::may_end_session(Slot& slot, const std::string& how) {
  if (!slot.last_ping || !slot.last_ping->ends_session) give_up_queue(slot, how, true);
  if (slot.last_ping) slot.last_ping->ends_session = true;
  return !slot.last_ping || slot.last_ping->is_decided;
}

// None: it is not known yet. A holder records its own loss, and stays in doubt until the catalog has that.
std::optional<bool> MqttSources::was_queue_empty(const Slot& slot, const LastPing& ping) const {
  if (ping.is_answered) return true;
  if (!ping.holder)
    return slot.view.progress.is_caught_up && now() < ping.asked_at + kLastPingWithin ? std::nullopt
                                                                                      : std::optional(false);
  const auto holder = peers_.find(*ping.holder);
  if (holder == peers_.end()) return false;
  const SourcesReport& report = holder->second.report;
  const auto theirs = report.sources.find(slot.source.name);
  const bool has_decided = report.catalog_version >= ping.catalog_version &&
                           (theirs == report.sources.end() || !theirs->second.progress.is_in_doubt);
  if (has_decided && report.catalog_version <= node_.catalog().schema()->version.raw) return true;
  return now() < ping.asked_at + kHoldersVerdictWithin ? std::nullopt : std::optional(has_decided);
}

void MqttSources::follow_last_pings() {
  bool has_verdict = false;
  for (auto& [name, slot] : slots_) {
    if (!slot.last_ping) continue;
    LastPing& ping = *slot.last_ping;
    const std::optional<bool> was_empty = was_queue_empty(slot, ping);
    if (!was_empty) continue;
    if (!*was_empty) note_loss(slot, ping.loss);
    has_verdict = ping.is_decided = true;
  }
  if (!has_verdict) return;
  entries_ = nullptr;
  follow_catalog();
  for (auto& [name, slot] : slots_) {
    if (slot.last_ping && slot.last_ping->is_decided) slot.last_ping.reset();
    pace(slot);
  }
  store_progress_at_ = {};
  ping_decided_.notify_all();
}

bool MqttSources::has_last_ping() const {
  return std::ranges::any_of(slots_, [](const auto& one) { return one.second.last_ping.has_value(); });
}

SourceProgress MqttSources::shown_progress(const Slot& slot) const {
  SourceProgress progress = slot.view.progress;
  progress.is_in_doubt = slot.last_ping && !slot.last_ping->holder;
  return progress;
}

void MqttSources::pace(Slot& slot) const {
  if (slot.held) slot.held->confirm_pause = slot.last_ping ? Duration{} : confirm_pause_;
}

// A source ignores the queued messages that no rule stores any more. During a setup's trial it keeps the subscriptions of the proven rules,
// and only those count as lost when they go.
void MqttSources::follow_rules(std::vector<MqttRule> rules) {
  std::optional<RuleTrial::Proven> proven = RuleTrial::proven_in(*entries_);
  if (proven) rules.insert(rules.end(), proven->rules.begin(), proven->rules.end());
  for (auto& [name, slot] : slots_) {
    const std::vector<MqttRule> its_rules = rules_of_source(rules, name);
    // A renamed source begins without rules. hand_over() accounts for its queue.
    const bool had_rules = !std::exchange(slot.filters, subscriptions_for(its_rules)).empty();
    slot.scopes = scopes_of(its_rules);
    if (!had_rules || slot.is_removed || (slot.last_ping && slot.last_ping->ends_session)) continue;
    if (drops_queued_topics(slot.source.session.filters, rules_of_source(rules_, name), its_rules))
      give_up_queue(slot, "lost a rule", false);
  }
  add_scopes(lost_scopes_, std::exchange(scopes_, scopes_of(rules)));
  rules_ = proven ? std::move(proven->rules) : std::move(rules);
  add_scopes(lost_scopes_, scopes_);
  if (lost_sessions().empty() && !has_last_ping()) lost_scopes_.clear();
}

// A removed source's loss lasts as long as its reminder. That may arrive after the removal, so the last time is kept for it.
void MqttSources::follow_former_sources() {
  const std::vector<Reminder> losses = lost_sessions();
  for (auto& [name, progress] : stored_progress_)
    if (std::ranges::count(losses, name, &Reminder::subject) == 0) progress.lost.clear();
  if (stored_progress_.size() > kSourcesMax)
    std::erase_if(stored_progress_, [](const auto& one) { return one.second.lost.empty(); });
  for (const Reminder& loss : losses) {
    if (const auto slot = slots_.find(loss.subject); slot != slots_.end() && !slot->second.is_removed) continue;
    SourceProgress& progress = stored_progress_[loss.subject];
    if (!progress.lost.empty()) continue;
    progress.note_lost_session(wall_ms());
    store_progress_at_ = {};
    records_.wake();
  }
}

void MqttSources::note_progress(Slot& slot, std::optional<Instant> confirmed) {
  SourceProgress& progress = slot.view.progress;
  if (!confirmed) {
    progress.is_caught_up = false;
    return;
  }
  const bool was_behind = !progress.is_caught_up;
  progress.confirm(wall_ms() - ((now() - *confirmed).nanos / millis(1).nanos), wall_ms());
  slot.advanced_at = now();
  if (slot.last_ping && *confirmed >= slot.last_ping->asked_at && !std::exchange(slot.last_ping->is_answered, true))
    steps_.wake();
  if (was_behind && progress.backlogs.size() == 1) store_progress_at_ = {};  // so that a power cut finds some time
  if (on_change) on_change();
}

// This node follows a removal later than the holder, which is no delay of the source.
bool MqttSources::has_holder_removed(const Slot& slot) const {
  const auto holder = peers_.find(slot.view.claim.holder);
  if (holder == peers_.end()) return false;
  const SourcesReport& report = holder->second.report;
  const auto theirs = report.sources.find(slot.source.name);
  return (slot.last_ping || report.catalog_version > node_.catalog().schema()->version.raw) &&
         (theirs == report.sources.end() || theirs->second.progress.through_ms == kUnknownThrough);
}

void MqttSources::follow_progress(Slot& slot) {
  SourceProgress& progress = slot.view.progress;
  if (!slot.held && !has_holder_removed(slot)) progress.is_caught_up = false;
  for (const auto& [id, peer] : peers_) {
    const auto theirs = peer.report.sources.find(slot.source.name);
    if (theirs == peer.report.sources.end() || !peer.report.has_progress) continue;
    progress.merge(theirs->second.progress, wall_ms());
    // A node that does not reach the holder believes one that does.
    const bool knows_better =
        id == slot.view.claim.holder || (theirs->second.reaches_holder && !slot.view.reaches_holder);
    if (!slot.held && knows_better) progress.is_caught_up |= theirs->second.progress.is_caught_up;
  }
  if (!progress.lost.empty() && std::ranges::count(lost_sessions(), slot.source.name, &Reminder::subject) == 0)
    progress.lost.clear();  // an administrator has dismissed the finding
  const SourceStatus& status = slot.view.status;
  const std::pair advance(progress.through_ms, status.stored + status.rejected + status.repeats + status.ignored);
  if (std::exchange(slot.advance, advance) != advance) slot.advanced_at = now();
}

std::vector<Origin> MqttSources::origins() const {
  std::vector<Origin> all;
  for (const auto& [name, slot] : slots_) {
    const SourceProgress& progress = slot.view.progress;
    const bool has_no_queue = slot.scopes.empty() || (slot.source.is_paused && slot.source.session == SessionRecord{});
    const bool may_have_lost = !progress.lost.empty() || slot.last_ping;
    if (slot.is_removed || (has_no_queue && !may_have_lost)) continue;
    const bool is_known = slot.held || node_.is_alone() || shares_progress();
    all.push_back({.kind = Origin::Kind::source,
                   .name = name,
                   .scopes = !may_have_lost || lost_scopes_.empty() ? slot.scopes : lost_scopes_,
                   .state = is_known ? progress.state(wall_ms(), now() - slot.advanced_at) : Origin::State::unknown,
                   .through_ms = progress.through_ms,
                   .live_ms = progress.through_ms,
                   .lost = progress.lost});
  }
  for (const auto& [name, progress] : stored_progress_)
    if (!progress.lost.empty())
      all.push_back({Origin::Kind::source,
                     name,
                     {},
                     lost_scopes_,
                     Origin::State::current,
                     kOriginMillisMax,
                     kOriginMillisMax,
                     progress.lost});
  return all;
}

TimeSpans MqttSources::backlogs(const Table& table) const {
  TimeSpans all;
  for (const auto& [name, slot] : slots_) {
    const bool fills_table = std::ranges::binary_search(slot.scopes, table_scope(table.keyspace, table.name)) ||
                             std::ranges::binary_search(slot.scopes, table_scope(table.keyspace, ""));
    if (fills_table && (slot.held || node_.is_alone() || shares_progress()))
      for (const TimeSpan& span : slot.view.progress.backlogs_with_open_one()) add_span(all, span, SIZE_MAX);
  }
  return all;
}

Task<void> MqttSources::hear_peers() {
  if (!shares_progress() || node_.is_alone() || slots_.empty()) co_return;
  co_await ask_peers();
  for (auto& [name, slot] : slots_) follow_progress(slot);
}

void MqttSources::set_confirm_pause(Duration pause) {
  confirm_pause_ = pause;
  for (auto& [name, slot] : slots_) pace(slot);
}

}  // namespace ringlet::ingest
