// The part of MqttSources that follows each source's progress, stores it, and shows the sources as origins.
#include <algorithm>
#include <utility>

#include "core/data/time_text.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "core/node/node.h"

namespace ringlet::ingest {
namespace {

constexpr const char* kSourceProgressSetting = "mqtt-source-progress";
constexpr FormatVersion kSourceProgressFormat{5};
constexpr Duration kStoreSourceProgressEvery = seconds(900);  // a power cut makes an outage seem longer by at most that

}  // namespace

int64_t MqttSources::wall_ms() const { return node_.env().clock.wall().raw / 1000; }

bool MqttSources::shares_progress() const { return node_.catalog().format() >= kSourceProgressFormat; }

Task<void> MqttSources::load_progress() {
  store_progress_at_ = now() + kStoreSourceProgressEvery;
  if (sources_in(*node_.catalog().entries()).empty() && lost_sessions().empty()) co_return;
  if (const auto stored = co_await node_.local().setting(kSourceProgressSetting); stored && *stored)
    stored_progress_ = decode_source_progresses(**stored).value_or(SourceProgresses{});
}

// After a failure, the stored times stay earlier than they could be.
Task<void> MqttSources::store_progress() {
  store_progress_at_ = now() + kStoreSourceProgressEvery;
  SourceProgresses all = stored_progress_;
  for (const auto& [name, slot] : slots_)
    if (!slot.is_removed) all[name] = slot.view.progress;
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

void MqttSources::note_loss(Slot& slot, std::string text) {
  unrecorded_losses_[slot.source.name] = std::move(text);
  slot.view.progress.note_lost_session(wall_ms());
  store_progress_at_ = {};
  records_.wake();
}

// Every node sees the change, but the holder may have ended its connection because of it. So the others go by earlier evidence.
void MqttSources::note_abandoned_queue(Slot& slot, const std::string& how) {
  const SourceView& view = slot.view;
  if (slot.source.session.version == 0 || slot.source.session.filters.empty()) return;
  const bool is_holder = node_.is_alone() || view.claim.holder == node_.info().host_id;
  const bool has_lost_holder =
      view.claim.turn != 0 && !view.reaches_holder && !peers_.empty() && !view.progress.is_caught_up;
  if (slot.source.is_paused ||
      (is_holder ? !view.progress.is_caught_up : !view.status.error.empty() || has_lost_holder))
    note_loss(slot, "The source " + slot.source.name + " " + how + " at " + timestamp_text(wall_ms()) +
                        ", before it had stored its broker's queue");
}

// A source ignores the queued messages of a table that no rule fills any more.
void MqttSources::follow_scopes(const std::vector<uint32_t>& before) {
  if (std::ranges::any_of(before, [this](uint32_t scope) { return !std::ranges::binary_search(scopes_, scope); }))
    for (auto& [name, slot] : slots_)
      if (!slot.is_removed) note_abandoned_queue(slot, "lost a table's last rule");
  if (lost_sessions().empty()) {
    lost_scopes_.clear();
    return;
  }
  lost_scopes_.insert(lost_scopes_.end(), before.begin(), before.end());
  lost_scopes_.insert(lost_scopes_.end(), scopes_.begin(), scopes_.end());
  std::ranges::sort(lost_scopes_);
  lost_scopes_.erase(std::ranges::unique(lost_scopes_).begin(), lost_scopes_.end());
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
  if (was_behind && progress.backlogs.size() == 1) store_progress_at_ = {};  // so that a power cut finds some time
  if (on_change) on_change();
}

void MqttSources::follow_progress(Slot& slot) {
  SourceProgress& progress = slot.view.progress;
  if (!slot.held) progress.is_caught_up = false;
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
    const bool has_no_queue = scopes_.empty() || (slot.source.is_paused && slot.source.session.version == 0);
    if (slot.is_removed || (has_no_queue && progress.lost.empty())) continue;
    const bool is_known = slot.held || node_.is_alone() || shares_progress();
    all.push_back({.kind = Origin::Kind::source,
                   .name = name,
                   .scopes = progress.lost.empty() || lost_scopes_.empty() ? scopes_ : lost_scopes_,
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
  if (!std::ranges::binary_search(scopes_, table_scope(table.keyspace, table.name)) &&
      !std::ranges::binary_search(scopes_, table_scope(table.keyspace, "")))
    return all;
  for (const auto& [name, slot] : slots_)
    if (slot.held || node_.is_alone() || shares_progress())
      for (const TimeSpan& span : slot.view.progress.backlogs_with_open_one()) add_span(all, span, SIZE_MAX);
  return all;
}

Task<void> MqttSources::hear_peers() {
  if (!shares_progress() || node_.is_alone() || slots_.empty()) co_return;
  co_await ask_peers();
  for (auto& [name, slot] : slots_) follow_progress(slot);
}

void MqttSources::set_confirm_pause(Duration pause) {
  confirm_pause_ = pause;
  for (auto& [name, slot] : slots_)
    if (slot.held) slot.held->confirm_pause = pause;
}

}  // namespace ringlet::ingest
