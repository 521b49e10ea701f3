// A site's own word can end its installation, but only the hub's permission begins one.
#include "core/features/fleet/updates/rollout_plan.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "core/base/numbers.h"
#include "core/base/utf8.h"

namespace ringlet {
namespace {

constexpr const char *kWholeSiteFlow = "it", *kFailedSite = "the site ";

RolloutSite with_failed_trial(RolloutSite site, const std::string& reason) {
  site.state = UpdateState::failed;
  site.detail = fleet::limited_text(reason, kUpdateDetailBytesMax);
  site.trial = {HubTrial::Phase::failed};
  return site;
}

RolloutSite with_running_trial(RolloutSite site, const Rollout& rollout, const SiteCondition& condition,
                               const std::string& progress) {
  site.state = UpdateState::installing;
  site.round = rollout.round;
  site.detail = fleet::limited_text(progress, kUpdateDetailBytesMax);
  site.trial.phase = HubTrial::Phase::running;
  site.trial.silence_s = trial_length(rollout.trial_s, condition.report_s).silence_s;
  ++site.trial.reports;
  return site;
}

// Reports are the only evidence, so the hub sees readings as one flow, and no finer than the site's interval.
RolloutSite judged_by_hub(RolloutSite site, const ListedRollout& rollout, const SiteCondition& condition,
                          uint64_t now_s) {
  HubTrial& trial = site.trial;
  if (!site.is_on_trial() || trial.began_s > now_s) trial.began_s = now_s;
  const uint64_t elapsed_s = std::min(now_s - trial.began_s, uint64_t{UINT32_MAX});
  const uint64_t paused_s = condition.lag_s - std::min(condition.lag_s, trial.lag_s);
  TrialFacts facts{.elapsed = seconds(static_cast<int64_t>(elapsed_s)), .findings = condition.findings};
  if (paused_s < elapsed_s) facts.delivered[kWholeSiteFlow] = seconds(static_cast<int64_t>(elapsed_s - paused_s));
  TrialLength length = trial_length(rollout.trial_s, condition.report_s);
  length.patience_s = std::max(length.patience_s, length.silence_s);
  const TrialVerdict verdict = judge_trial({trial.findings,
                                            {{{kWholeSiteFlow}, trial.pause_s}},
                                            {rollout.update.is_setup() ? kUnknownSections : kFirmwareSection}},
                                           length, facts);
  if (verdict.kind == TrialVerdict::Kind::running)
    return with_running_trial(std::move(site), rollout, condition, verdict.reason);
  site.round = rollout.round;
  if (verdict.kind == TrialVerdict::Kind::failed)
    return with_failed_trial(std::move(site), "has not gone back, although " + verdict.reason);
  return {UpdateState::done, 100, "", site.round, site.name};
}

}  // namespace

void rollout_fields(Fields& f, Rollout& rollout) {
  const uint8_t version = f.version(rollout.trial_s ? 2 : 1, 1, 2);
  f(rollout.offer, rollout.share, rollout.listed, rollout.max_failed, rollout.silent_s, rollout.round, rollout.stopped);
  f.optional(rollout.trial_s, version == 2);
  f.require(rollout.trial_s.value_or(0) <= kTrialSecondsMax);
}

void rollout_site_fields(Fields& f, RolloutSite& site) {
  HubTrial& trial = site.trial;
  const uint8_t version = f.version(trial == HubTrial{} ? 1 : 2, 1, 2);
  f.choice(site.state, UpdateState::failed);
  f(site.percent, site.detail, site.round);
  if (version == 1) return;
  f.choice(trial.phase, HubTrial::Phase::failed);
  f(trial.findings, trial.lag_s, trial.pause_s, trial.began_s, trial.reports, trial.silence_s);
  f.require(trial.pause_s <= UINT32_MAX && trial.silence_s <= UINT32_MAX);
}

Status check_rollout(const Rollout& rollout) {
  if (rollout.share == 0 && rollout.listed.empty())
    return invalid("say who gets the update: give a share or a list of sites");
  if (rollout.share > 100 || rollout.max_failed > 100)
    return invalid("the share and the limit on failed sites are percentages, and must be at most 100");
  if (rollout.silent_s < 60 || rollout.silent_s > uint64_t{7} * 86400)
    return invalid("the time after which a site counts as silent must be between a minute and 7 days");
  if (rollout.trial_s > kTrialSecondsMax) return invalid("a trial can last at most 7 days; give a shorter one");
  return {};
}

std::pair<uint64_t, uint64_t> age_of(const UpdateManifest& update) {
  return {update.endorsement ? update.endorsement->revision : 0, update.built_s};
}

std::string why_too_old(const UpdateManifest& update, std::string_view site_version) {
  if (!update.has_values || !site_version.starts_with("0.4.")) return "";
  return "its release " + std::string(site_version) +
         " rejects a setup with [values]; upgrade the site, or offer it a file without them";
}

bool supersedes(const ListedRollout& later, const ListedRollout& earlier) {
  if (!later.update.is_setup() || !earlier.update.is_setup() || !later.stopped.empty()) return false;
  const auto is_reached = [&](const std::string& site) {
    return later.update.is_for(site) && (later.share == 100 || later.listed.contains(site) || !earlier.stopped.empty());
  };
  return earlier.share == 0 ? std::ranges::all_of(earlier.listed, is_reached)
                            : std::ranges::all_of(earlier.update.sites, is_reached);
}

RolloutSite after_report(RolloutSite site, const UpdateStatus& status) {
  const bool has_begun = site.round > 0;
  if (has_begun && site.state == UpdateState::done && status.state != UpdateState::failed) return site;
  if (has_begun && has_ended(site.state) && !has_ended(status.state)) return site;
  if (!has_begun || has_ended(status.state)) site.state = status.state;
  site.percent = status.percent;
  site.detail = printable(status.detail).substr(0, kUpdateDetailBytesMax);
  return site;
}

RolloutSite after_report_with_trial(RolloutSite site, const ListedRollout& rollout, const UpdateStatus& status,
                                    const SiteCondition& condition, uint64_t now_s) {
  using enum UpdateState;
  const bool is_about_it = status.id == rollout.id;
  const bool tries_itself = rollout.update.is_setup() && condition.is_on_trial.has_value();
  if (site.trial.phase == HubTrial::Phase::failed) {
    if (is_about_it && status.state == failed) return with_failed_trial(std::move(site), status.detail);
    if (site.round == rollout.round || !is_about_it) return site;
    // An administrator has resumed the rollout, and so accepts a site that still has the update.
    if (status.state == done) return {done, 100, "", site.round, site.name};
    if (status.state != installing) return site;
  }
  if (site.round == 0 || (has_ended(site.state) && site.state != done && site.trial == HubTrial{})) {
    if (is_about_it) site = after_report(std::move(site), status);
    if (site.round > 0 || site.state == done || tries_itself) return site;
    site.trial = {.lag_s = condition.lag_s, .pause_s = condition.pause_s.value_or(0)};
    for (const fleet::SiteFinding& finding : condition.findings) site.trial.findings.insert(finding.code);
    return site;
  }
  if (site.is_on_trial() && rollout.update.is_setup() && !is_about_it && !status.id.empty())
    return {offered, 100, "it has gone on to another setup", 0, site.name};
  if (tries_itself && is_about_it && *condition.is_on_trial && status.state == installing && site.state != done)
    return with_running_trial(std::move(site), rollout, condition, status.detail);
  // A site that has gone back between two reports has never been seen on trial.
  if (is_about_it && status.state == failed && (site.is_on_trial() || (tries_itself && *condition.is_on_trial))) {
    if (site.is_on_trial()) site.round = rollout.round;
    return with_failed_trial(std::move(site), status.detail);
  }
  const bool has_installed = is_about_it && status.state == done && site.state == installing;
  if (!tries_itself && (site.is_on_trial() || has_installed)) {
    site = judged_by_hub(std::move(site), rollout, condition, now_s);
    if (site.state == done && is_about_it) site.detail = fleet::limited_text(status.detail, kUpdateDetailBytesMax);
    return site;
  }
  if (!is_about_it) return site;
  if (has_ended(status.state) && tries_itself) site.trial = {};
  return after_report(std::move(site), status);
}

RolloutSite after_silence(RolloutSite site) {
  site.is_silent = false;
  return with_failed_trial(std::move(site), "fell silent during its trial");
}

bool has_place(const Rollout& rollout, size_t sites_offered, size_t sites_enrolled) {
  return rollout.share == 100 || uint64_t{sites_offered} * 100 < rollout.share * sites_enrolled;
}

bool may_begin(const Rollout& rollout, std::span<const RolloutSite> sites) {
  size_t installing = 0, done = 0;
  for (const RolloutSite& site : sites) {
    if (site.is_on_trial() || (site.round == rollout.round && site.state == UpdateState::installing && !site.is_silent))
      ++installing;
    if (site.round > 0 && site.state == UpdateState::done) ++done;
  }
  return reason_to_stop(rollout, sites).empty() && (installing == 0 || installing < done);
}

std::string without_site(const std::string& reason) {
  return reason.starts_with(kFailedSite) ? "a site has failed its trial" : reason;
}

std::string reason_to_stop(const Rollout& rollout, std::span<const RolloutSite> sites) {
  if (!rollout.stopped.empty()) return rollout.stopped;
  uint64_t begun = 0, failed = 0, silent = 0;
  for (const RolloutSite& site : sites) {
    if (site.round != rollout.round) continue;
    if (site.trial.phase == HubTrial::Phase::failed) return kFailedSite + site.name + " " + site.detail;
    ++begun;
    if (site.has_failed()) ++failed;
    if (site.is_silent) ++silent;
  }
  if (failed * 100 <= rollout.max_failed * begun) return "";
  std::string outcome = silent == 0 ? " could not install it" : " fell silent while installing it";
  if (silent > 0 && silent < failed) outcome = " could not install it or fell silent";
  return (begun == 1 ? "the first site" : grouped(failed) + " of " + counted(begun, "site")) + outcome;
}

}  // namespace ringlet
