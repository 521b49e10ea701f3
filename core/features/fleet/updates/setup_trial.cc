// Each node of a ring counts a rule's messages for itself, and they may move to another. So a ring expects readings of its sources, whose
// counts all nodes know, and each node watches whether an outgoing rule gets messages there while its successor gets none.
#include "core/features/fleet/updates/setup_trial.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "core/features/fleet/sites/diagnosis.h"
#include "core/features/fleet/updates/signing_keys.h"
#include "core/features/fleet/updates/target_tests.h"
#include "core/features/health/health_monitor.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "core/features/ingest/service/rule_trial.h"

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
  SiteTrial running = stored();
  if (!running.id.empty() && running.failure.empty()) {
    trial.baseline = std::move(running.baseline);
    trial.previous_revision = running.key == trial.key ? running.previous_revision : 0;
    trial.previous_sha256 = running.previous_sha256;
  } else {
    trial.previous_revision = record.applied;
    trial.previous_sha256 = record.sha256;
    for (const fleet::SiteFinding& finding : facts().findings) trial.baseline.findings.insert(finding.code);
    for (const auto& [name, flow] : flows_)
      if (flow.last() && (node_.is_alone() || !name.starts_with(rule_flow(""))))
        trial.baseline.flowing[name] = flow.usual_pause_s(node_.env().clock.now()).value_or(0);
    trial.baseline.targets = std::move(running.baseline.targets);
  }
  return [trial = std::move(trial), is_alone = node_.is_alone()](const setup::Change& change) {
    SiteTrial begun = trial;
    begun.baseline = baseline_for(trial.baseline, change, is_alone);
    return fleet::to_bytes(begun);
  };
}

Task<void> SetupTrial::run() {
  if (!client_.site().empty() || !stored().id.empty()) count_readings();
  co_await turn.acquire();
  if (!task().is_stopping()) co_await retire_replaced_rules();
  if (!task().is_stopping()) co_await judge();
  turn.release();
}

// After an error, the next run tries again.
Task<void> SetupTrial::retire_replaced_rules() {
  auto* const applier = node_.find_service<setup::Applier>();
  if (applier == nullptr) co_return;
  std::set<std::string> working = applier->awaited_rules();
  const auto& messages = node_.service<ingest::MqttIngest>();
  std::erase_if(working,
                [&messages](const std::string& filter) { return messages.counts_of({.filter = filter}).stored == 0; });
  if (working.empty()) co_return;
  if (co_await applier->retire_for(std::move(working)) && id_.empty() && client_.is_reporter()) client_.report_soon();
}

// An error is not final, because the next run comes to the same verdict.
Task<void> SetupTrial::judge() {
  SiteTrial trial = stored();
  auto* const applier = node_.find_service<setup::Applier>();
  const bool is_reporter = client_.is_reporter();
  auto& targets = node_.service<TargetTests>();
  auto& rules = node_.service<ingest::RuleTrial>();
  if (trial.id.empty() || !trial.failure.empty() || applier == nullptr) {
    targets.begin({});
    rules.forget();
    if (!std::exchange(id_, "").empty() && is_reporter) client_.report_soon();  // another node has ended it
    co_return;
  }
  if (std::exchange(id_, trial.id) != trial.id) {
    began_at_ = node_.env().clock.now();
    order_.reset();
    targets.begin(trial.baseline.targets);
    if (is_reporter) client_.report_soon();
  }
  const TrialOrder order = order_.value_or(TrialOrder{trial.ordered_s});
  TrialFacts now = facts();
  now.fault = rules.fault();
  targets.add_outcomes(now);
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
    co_return;
  }
  const bool has_passed = verdict.kind == TrialVerdict::Kind::passed;
  Status ended;
  if (has_passed)
    ended = co_await applier->end_trial();
  else
    ended = co_await go_back(trial, verdict.reason);
  if (!ended) {
    progress_ = "cannot end the trial: " + ended.error().detail;
    co_return;
  }
  id_.clear();
  rules.forget();
  if (has_passed) node_.env().log.info("setup", "revision " + std::to_string(trial.revision) + " has passed its trial");
  if (const std::set<std::string> awaited = applier->awaited_rules(); has_passed && !awaited.empty())
    node_.env().log.info("setup", "replaced MQTT rules stay until these have stored a reading: " +
                                      in_a_row(std::vector<std::string>(awaited.begin(), awaited.end())));
  client_.report_soon();
}

// The revision stays the lowest acceptable one, so the hub can have it tried again, but cannot bring back an older file.
Task<Status> SetupTrial::go_back(SiteTrial trial, std::string reason) {
  auto record = fleet::entry_or_empty<SiteSetupRecord>(*node_.catalog().entries(), kSiteSetupEntry);
  if (key_fingerprint(record.keys.current) == trial.key) {
    record.applied = trial.previous_revision;
    record.sha256 = trial.previous_sha256;
  }
  trial.baseline = {.targets = std::move(trial.baseline.targets)};
  trial.failure = fleet::limited_text(reason, kUpdateDetailBytesMax);
  std::vector<SetEntry> entries{{kSiteSetupEntry, fleet::to_bytes(record)},
                                {setup::kTrialEntry, fleet::to_bytes(trial)}};
  CO_TRY(const std::vector<std::string> kept, co_await node_.service<setup::Applier>().go_back(std::move(entries)));
  for (auto& [name, flow] : flows_) flow.excuse_pause();
  const std::string more = kept.size() > 1 ? " and " + std::to_string(kept.size() - 1) + " more" : "";
  kept_ = kept.empty() ? "" : " except for " + kept.front() + more;
  node_.env().log.warning("setup",
                          kWentBack + std::to_string(trial.revision) + " of the hub's setup, because " + trial.failure);
  if (!kept.empty())
    node_.env().log.warning("setup", "going back could lose data or revive access, so these stay: " + in_a_row(kept));
  co_return Status{};
}

}  // namespace ringlet
