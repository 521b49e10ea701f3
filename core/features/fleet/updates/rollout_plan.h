// A hub's decisions about a rollout: which sites get the offer, which may install now, and when it stops. Pure.
//
// Always holds
//   - only a site that the hub has let begin, since the last resumption, counts towards a stop
//   - one site installs first, and after it at most as many at once as have succeeded
//
// Encodings, version 1: as the field functions list them (core/base/fields.h).
#pragma once

#include <span>

#include "core/features/fleet/updates/install_plan.h"

namespace ringlet {

// The catalog entry "rollout/BOARD", or "rollout/setup/N" with an N that rises.
// Backups leave it out, so that a restored hub cannot revive a stopped rollout.
struct Rollout {
  UpdateOffer offer;
  uint64_t share = 0;  // percent of the sites; those that report first get the offer
  std::set<std::string> listed;
  uint64_t max_failed = 10;  // percent of the sites that began
  uint64_t silent_s = 3600;
  uint32_t round = 1;   // rises with each resumption
  std::string stopped;  // why; empty: it runs
};
void rollout_fields(Fields& f, Rollout& rollout);
Status check_rollout(const Rollout& rollout);  // Errc::invalid

struct ListedRollout : Rollout {
  std::string id;
  UpdateManifest update;
  std::string entry = {};  // its name after "rollout/"
};
// Whether no site needs the earlier setup once the later one is offered.
bool supersedes(const ListedRollout& later, const ListedRollout& earlier);

// A site that has got the offer. It is a row of the table `update_sites`.
struct RolloutSite {
  UpdateState state = UpdateState::offered;
  uint8_t percent = 0;
  std::string detail{};
  uint32_t round = 0;  // in which it began to install; 0: it has not
  // Not in the encoding:
  std::string name{};
  bool is_silent = false;  // it has been installing for longer than silent_s

  bool has_failed() const { return is_silent || (round > 0 && state > UpdateState::done); }
  bool operator==(const RolloutSite&) const = default;
};
void rollout_site_fields(Fields& f, RolloutSite& site);

RolloutSite after_report(RolloutSite site, const UpdateStatus& status);
bool has_place(const Rollout& rollout, size_t sites_offered, size_t sites_enrolled);
bool may_begin(const Rollout& rollout, std::span<const RolloutSite> sites);
std::string reason_to_stop(const Rollout& rollout, std::span<const RolloutSite> sites);  // empty: it goes on

}  // namespace ringlet
