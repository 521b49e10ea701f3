// What a hub concludes from its sites' roles and reports, and a site from its hub's restores. Pure.
#pragma once

#include "core/features/fleet/sites/records.h"

namespace ringlet::fleet {

enum class SiteState : uint8_t { cloned, silent, unhealthy, expired, invited, ok };  // the worst first
const char* name_of(SiteState state);

struct SiteLine {
  std::string name;
  std::vector<std::string> keyspaces;
  SiteState state = SiteState::invited;
  uint32_t login = 0;  // as in SiteRecord; 0: the site has not joined
  Timestamp invitation_expires{0}, last_contact{0};
  size_t nodes = 0;
  bool lacks_ca = false;
  SiteReport total;  // of its nodes, with the fullest disk
};

// Returns the time of the contact, which is later than the record's others unless the hub's clock was set back.
Timestamp add_report(SiteRecord& record, uint32_t login, SiteReport report, Timestamp now);
// `newest_ca` is the short_hash() of the prepared CA, or else of the current one.
void summarize(const SiteRecord& record, uint32_t newest_ca, Timestamp now, SiteLine& line);
std::vector<const SiteLine*> worst_first(const std::vector<SiteLine>& lines);
HealthFacts::Sites facts_of(const std::vector<SiteLine>& lines);

void add_restore(HubRestores& restores, HubRestore restore);
// One restore that stands for all those after `known`. Its ID is 0 if there are none.
HubRestore restores_since(const HubRestores& restores, uint64_t known);

void add_checkpoint(Checkpoints& checkpoints, Timestamp hub_time, Timestamp unsent_from);
Timestamp resend_from(const Checkpoints& checkpoints, Timestamp hub_time);

}  // namespace ringlet::fleet
