// A hub's decisions about a rollout: which sites get the offer, which may install now, and when it stops. Pure.
//
// Always holds
//   - only a site that the hub has let begin, since the last resumption, counts towards a stop
//   - one site installs first, and after it at most as many at once as have succeeded
//   - a site has succeeded only after its trial, and one failed trial stops the rollout
//
// Encodings: as the field functions list them (core/base/fields.h). Version 2, from format version 5 on, is only for records with a trial.
#pragma once

#include <optional>
#include <span>
#include <utility>

#include "core/features/fleet/updates/install_plan.h"
#include "core/features/fleet/updates/trial_plan.h"

namespace ringlet {

// The catalog entry "rollout/BOARD", or "rollout/setup/N" with an N that rises.
// Backups leave it out, so that a restored hub cannot revive a stopped rollout.
struct Rollout {
  UpdateOffer offer;
  uint64_t share = 0;  // percent of the sites; those that report first get the offer
  std::set<std::string> listed;
  uint64_t max_failed = 10;  // percent of the sites that began
  uint64_t silent_s = 3600;
  uint32_t round = 1;                    // rises with each resumption
  std::string stopped;                   // why; empty: it runs
  std::optional<uint64_t> trial_s = {};  // none: the default of trial_length(); 0: there is no trial
};
void rollout_fields(Fields& f, Rollout& rollout);
Status check_rollout(const Rollout& rollout);  // Errc::invalid

struct ListedRollout : Rollout {
  std::string id;
  UpdateManifest update;
  std::string entry = {};  // its name after "rollout/"
};
// Revisions count for each key, and an endorsed key is newer than those before it.
std::pair<uint64_t, uint64_t> age_of(const UpdateManifest& update);
// Whether no site needs the earlier setup once the later one is offered.
bool supersedes(const ListedRollout& later, const ListedRollout& earlier);

// What a hub knows of a site from its latest reports.
struct SiteCondition {
  std::string version;
  std::vector<fleet::SiteFinding> findings;
  uint64_t report_s = 0;
  uint64_t lag_s = 0;  // the age of the newest reading that it has sent, by its own clock; 0 while rows wait
  std::optional<uint64_t> pause_s;  // see ReadingFlow
  std::optional<bool> is_on_trial;  // none: the site does not try its setups itself
};
// Why the site cannot use the update, or empty.
std::string why_too_old(const UpdateManifest& update, std::string_view site_version);

// The hub's record of one site's trial.
struct HubTrial {
  enum class Phase : uint8_t { none, running, failed };
  Phase phase = Phase::none;
  std::set<std::string> findings = {};  // before the change, like the next two
  uint64_t lag_s = 0, pause_s = 0;
  uint64_t began_s = 0;                 // by the hub's clock
  uint64_t reports = 0, silence_s = 0;  // how many came since, and within which time the next one must
  bool operator==(const HubTrial&) const = default;
};

// A site that has got the offer. It is a row of the table `update_sites`.
struct RolloutSite {
  UpdateState state = UpdateState::offered;
  uint8_t percent = 0;
  std::string detail{};
  uint32_t round = 0;  // in which it began to install; 0: it has not
  // These two are not in the encoding:
  std::string name{};
  bool is_silent = false;  // it has been installing for longer than silent_s, or has stopped reporting on trial
  HubTrial trial{};        // in version 2. While it runs, the state is `installing`

  bool is_on_trial() const { return trial.phase == HubTrial::Phase::running; }
  bool has_failed() const { return is_silent || (round > 0 && state > UpdateState::done); }
  bool operator==(const RolloutSite&) const = default;
};
void rollout_site_fields(Fields& f, RolloutSite& site);

RolloutSite after_report(RolloutSite site, const UpdateStatus& status);
// The same on a hub that has trials. `now_s` is its time.
RolloutSite after_report_with_trial(RolloutSite site, const ListedRollout& rollout, const UpdateStatus& status,
                                    const SiteCondition& condition, uint64_t now_s);
RolloutSite after_silence(RolloutSite site);  // REQUIRES: it is on trial
bool has_place(const Rollout& rollout, size_t sites_offered, size_t sites_enrolled);
bool may_begin(const Rollout& rollout, std::span<const RolloutSite> sites);
std::string reason_to_stop(const Rollout& rollout, std::span<const RolloutSite> sites);  // empty: it goes on
std::string without_site(const std::string& reason);  // for those who may not know the sites

}  // namespace ringlet
