// A site's own word can end its installation, but only the hub's permission begins one.
#include "core/features/fleet/updates/rollout_plan.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/base/utf8.h"

namespace ringlet {

void rollout_fields(Fields& f, Rollout& rollout) {
  f.version(1);
  f(rollout.offer, rollout.share, rollout.listed, rollout.max_failed, rollout.silent_s, rollout.round, rollout.stopped);
}

void rollout_site_fields(Fields& f, RolloutSite& site) {
  f.version(1);
  f.choice(site.state, UpdateState::failed);
  f(site.percent, site.detail, site.round);
}

Status check_rollout(const Rollout& rollout) {
  if (rollout.share == 0 && rollout.listed.empty())
    return invalid("say who gets the update: give a share or a list of sites");
  if (rollout.share > 100 || rollout.max_failed > 100)
    return invalid("the share and the limit on failed sites are percentages, and must be at most 100");
  if (rollout.silent_s < 60 || rollout.silent_s > uint64_t{7} * 86400)
    return invalid("the time after which a site counts as silent must be between a minute and 7 days");
  return {};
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

bool has_place(const Rollout& rollout, size_t sites_offered, size_t sites_enrolled) {
  return rollout.share == 100 || uint64_t{sites_offered} * 100 < rollout.share * sites_enrolled;
}

bool may_begin(const Rollout& rollout, std::span<const RolloutSite> sites) {
  size_t installing = 0, done = 0;
  for (const RolloutSite& site : sites) {
    if (site.round == rollout.round && site.state == UpdateState::installing && !site.is_silent) ++installing;
    if (site.round > 0 && site.state == UpdateState::done) ++done;
  }
  return reason_to_stop(rollout, sites).empty() && (installing == 0 || installing < done);
}

std::string reason_to_stop(const Rollout& rollout, std::span<const RolloutSite> sites) {
  if (!rollout.stopped.empty()) return rollout.stopped;
  uint64_t begun = 0, failed = 0;
  for (const RolloutSite& site : sites) {
    if (site.round != rollout.round) continue;
    ++begun;
    if (site.has_failed()) ++failed;
  }
  if (failed * 100 <= rollout.max_failed * begun) return "";
  return grouped(failed) + " of " + counted(begun, "site") + " that began to install it failed or stayed silent";
}

}  // namespace ringlet
