// Each node of a ring counts a rule's messages for itself, and they may move to another. So a ring expects readings of its sources, whose
// counts all nodes know, and each node watches whether an outgoing rule gets messages there while its successor gets none.
#include "core/features/fleet/updates/setup_trial.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "core/features/fleet/sites/diagnosis.h"
#include "core/features/fleet/updates/signing_keys.h"
#include "core/features/health/health_monitor.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/features/ingest/service/mqtt_sources.h"

namespace ringlet {
namespace {

constexpr Duration kWatchTrialEvery = seconds(1);
constexpr uint64_t kRingTrialSecondsMin = 30;  // so that every node has had its say on an outgoing rule
constexpr const char* kWentBack = "went back from revision ";
constexpr const char* kFailingSourceCode = "mqtt_source_failing";

}  // namespace

SetupTrial::SetupTrial(Node& node)
    : PeriodicService(node.env().clock, kWatchTrialEvery, PeriodicTask::FirstRun::after_pause),
      node_(node),
      client_(node.service<fleet::HubClient>()) {}

SiteTrial SetupTrial::stored() const {
  return fleet::entry_or_empty<SiteTrial>(*node_.catalog().entries(), setup::kTrialEntry);
}

std::optional<UpdateStatus> SetupTrial::status() const {
  const SiteTrial trial = stored();
  if (trial.id.empty()) return std::nullopt;
  UpdateStatus status{{}, trial.id, UpdateState::installing, 100, trial.id == id_ ? progress_ : ""};
  if (!trial.failure.empty()) {
    status.state = UpdateState::failed;
    status.detail = kWentBack + std::to_string(trial.revision) + kept_ + ", because " + trial.failure;
  }
  status.detail = fleet::limited_text(status.detail, kUpdateDetailBytesMax);
  return status;
}

void SetupTrial::take_orders(const TrialOrders& orders) {
  heard_at_ = node_.env().clock.now();
  if (const auto found = orders.find(id_); found != orders.end()) order_ = found->second;
}

void SetupTrial::count_readings() {
  const Instant now = node_.env().clock.now();
  std::map<std::string, ReadingFlow> earlier = std::exchange(flows_, {});
  const auto note = [&](const std::string& name, uint64_t count) { (flows_[name] = earlier[name]).note(count, now); };
  for (const ingest::SourceOverview& one : node_.service<ingest::MqttSources>().overview())
    note(source_flow(one.source.name), one.status.stored);
  auto& messages = node_.service<ingest::MqttIngest>();
  const ingest::MqttIngest::Rules rules = messages.rules();
  for (const ingest::MqttRule& rule : *rules) note(rule_flow(rule.filter), messages.counts_of(rule).stored);
}

// Each source has a finding of its own here, so that one that was failing before does not excuse the others.
TrialFacts SetupTrial::facts() const {
  const Instant now = node_.env().clock.now();
  TrialFacts facts{now - began_at_, now - std::max(began_at_, heard_at_)};
  for (const Finding& finding : node_.service<HealthMonitor>().latest().findings)
    if (finding.level != HealthLevel::note && finding.code != kFailingSourceCode)
      facts.findings.push_back({finding.code, finding.title, finding.level, fleet::without_values(finding.means)});
  for (const ingest::SourceOverview& one : node_.service<ingest::MqttSources>().overview()) {
    const ingest::SourceStatus& status = one.status;
    if (one.source.is_paused || one.filters.empty() || (status.is_subscribed && status.error.empty())) continue;
    (status.failing_ms >= ingest::kFailingSourceMillis ? facts.findings : facts.doubts)
        .push_back({std::string(kFailingSourceCode) + '/' + one.source.name,
                    source_flow(one.source.name) + " has not subscribed yet", HealthLevel::warn,
                    one.source.name + ": " + fleet::without_values(status.error)});
  }
  for (const auto& [name, flow] : flows_)
    if (const auto last = flow.last(); last && *last > began_at_) facts.delivered[name] = *last - began_at_;
  return facts;
}

std::function<Bytes(const setup::Change&)> SetupTrial::prepare(SiteTrial trial, const SiteSetupRecord& record) const {
  trial.key = key_fingerprint(record.keys.current);
  if (SiteTrial running = stored(); !running.id.empty() && running.failure.empty()) {
    trial.baseline = std::move(running.baseline);
    trial.previous_revision = running.key == trial.key ? running.previous_revision : 0;
    trial.previous_sha256 = running.previous_sha256;
  } else {
    trial.previous_revision = record.applied;
    trial.previous_sha256 = record.sha256;
    for (const fleet::SiteFinding& finding : facts().findings) trial.baseline.findings.insert(finding.code);
    for (const auto& [name, flow] : flows_)
      if (const auto pause_s = flow.usual_pause_s(node_.env().clock.now());
          pause_s && (node_.is_alone() || !name.starts_with(rule_flow(""))))
        trial.baseline.expected.push_back({{name}, *pause_s});
  }
  return [trial = std::move(trial)](const setup::Change& change) {
    SiteTrial begun = trial;
    std::set<std::string>& sections = begun.baseline.sections;
    sections.insert(change.sections.begin(), change.sections.end());
    const bool can_stop_readings =
        sections.contains("mqtt_source") || sections.contains("mqtt_rule") || sections.contains("table");
    begun.baseline.expected = flows_after(trial.baseline.expected, change);
    if (!can_stop_readings) begun.baseline.expected.clear();
    return fleet::to_bytes(begun);
  };
}

Task<void> SetupTrial::run() {
  if (client_.site().empty() && stored().id.empty()) co_return;
  count_readings();
  co_await turn.acquire();
  if (!task().is_stopping()) co_await judge();
  turn.release();
}

// An error is not final, because the next run comes to the same verdict.
Task<void> SetupTrial::judge() {
  SiteTrial trial = stored();
  auto* const applier = node_.find_service<setup::Applier>();
  const bool is_reporter = client_.is_reporter();
  if (trial.id.empty() || !trial.failure.empty() || applier == nullptr) {
    if (!std::exchange(id_, "").empty() && is_reporter) client_.report_soon();  // another node has ended it
    co_return;
  }
  if (std::exchange(id_, trial.id) != trial.id) {
    began_at_ = node_.env().clock.now();
    order_.reset();
    has_outgoing_ = true;
    if (is_reporter) client_.report_soon();
  }
  const TrialOrder order = order_.value_or(TrialOrder{trial.ordered_s});
  TrialFacts now = facts();
  if (!is_reporter || !client_.is_joined()) {
    heard_at_ = node_.env().clock.now();
    now.unheard = {};
  }
  TrialLength length = trial_length(order.seconds, client_.report_seconds());
  std::vector<ExpectedFlow>& expected = trial.baseline.expected;
  const auto has_no_outgoing = [](const ExpectedFlow& flow) { return flow.outgoing.empty(); };
  if (!node_.is_alone() && length.seconds > 0 && !std::ranges::all_of(expected, has_no_outgoing))
    length.seconds = std::max(length.seconds, kRingTrialSecondsMin);
  if (!is_reporter) {
    std::erase_if(expected, has_no_outgoing);
    trial.baseline.sections.clear();  // the baseline has the reporter's findings
  }
  TrialVerdict verdict = judge_trial(trial.baseline, length, now);
  if (!is_reporter && verdict.kind == TrialVerdict::Kind::passed) verdict = {};
  if (order.goes_back) verdict = {TrialVerdict::Kind::failed, "it fell silent"};
  if (verdict.kind == TrialVerdict::Kind::running) {
    const bool is_due = now.elapsed >= seconds(static_cast<int64_t>(length.seconds));
    if (std::exchange(progress_, verdict.reason) != verdict.reason && is_due && is_reporter) client_.report_soon();
    if (has_outgoing_ && have_successors_delivered(trial.baseline, now))
      has_outgoing_ = !co_await applier->go_on(false);
    co_return;
  }
  const bool has_passed = verdict.kind == TrialVerdict::Kind::passed;
  Status ended;
  if (has_passed)
    ended = co_await applier->go_on(true);
  else
    ended = co_await go_back(trial, verdict.reason);
  if (!ended) {
    progress_ = "cannot end the trial: " + ended.error().detail;
    co_return;
  }
  id_.clear();
  if (has_passed) node_.env().log.info("setup", "revision " + std::to_string(trial.revision) + " has passed its trial");
  client_.report_soon();
}

// The revision stays the lowest acceptable one, so the hub can have it tried again, but cannot bring back an older file.
Task<Status> SetupTrial::go_back(SiteTrial trial, std::string reason) {
  auto record = fleet::entry_or_empty<SiteSetupRecord>(*node_.catalog().entries(), kSiteSetupEntry);
  if (key_fingerprint(record.keys.current) == trial.key) {
    record.applied = trial.previous_revision;
    record.sha256 = trial.previous_sha256;
  }
  trial.baseline = {};
  trial.failure = fleet::limited_text(reason, kUpdateDetailBytesMax);
  std::vector<SetEntry> entries{{kSiteSetupEntry, fleet::to_bytes(record)},
                                {setup::kTrialEntry, fleet::to_bytes(trial)}};
  CO_TRY(const std::vector<std::string> kept, co_await node_.service<setup::Applier>().go_back(std::move(entries)));
  for (auto& [name, flow] : flows_) flow.excuse_pause();
  const std::string more = kept.size() > 1 ? " and " + std::to_string(kept.size() - 1) + " more" : "";
  kept_ = kept.empty() ? "" : " except for " + kept.front() + more;
  node_.env().log.warning("setup",
                          kWentBack + std::to_string(trial.revision) + " of the hub's setup, because " + trial.failure);
  if (!kept.empty()) node_.env().log.warning("setup", "going back could lose data, so these stay: " + in_a_row(kept));
  co_return Status{};
}

}  // namespace ringlet
