// What a hub concludes from its sites' roles and reports, and from its own restores. Pure.
#pragma once

#include "core/catalog/sites/site_role.h"
#include "core/features/fleet/intake/site_standing.h"
#include "core/features/fleet/sites/records.h"

namespace ringlet::fleet {

inline constexpr uint64_t kNeverRestored = 1;  // as a HubRestore::id

enum class SiteState : uint8_t { cloned, silent, unhealthy, expired, invited, ok, revoked };  // the worst first
const char* name_of(SiteState state);

struct SiteLine {
  SiteRoleRef role;
  SiteState state = SiteState::invited;
  uint64_t month_bytes = 0;
  Timestamp invitation_expires{0}, last_contact{0};
  size_t nodes = 0;
  bool lacks_ca = false;
  SiteReport total;  // of its nodes, with the fullest disk
  bool has_bad_finding() const { return !total.findings.empty() && total.findings.front().level == HealthLevel::bad; }
};

// The names of the sites that need attention.
struct SiteFacts {
  std::vector<std::string> silent, unhealthy, cloned, without_ca;
  bool need_review = false;  // since a restore
  std::vector<std::string> on_one_node = {};
  std::vector<FindingCause> causes = {};  // of the unhealthy ones, the bad ones first
};

std::span<const SiteRoleRef> sites_in(const AccessRef& access);
// Whether the role may read the hub's own keyspace, or a table in each keyspace that a site sends.
bool may_see_sites(const Schema& schema, const Identity& who);
SiteTimes times_of(const SiteRole& role);
TimeSpans losses_of_ended_boxes(const SiteRole& role);
void note_end_of_box(SiteRole& role, TimeSpans lost);

// Whether a known box reports with a new login. It still has its backlog.
bool has_joined_again(const SiteRecord& record, uint32_t login, const SiteReport& report);
// Whether an unknown box reports with the login of the known ones, as after `restore --take-over`.
bool is_take_over(const SiteRecord& record, uint32_t login, const SiteReport& report);
// Returns the time of the contact, which is later than the record's others unless the hub's clock was set back.
Timestamp add_report(SiteRecord& record, uint32_t login, SiteReport report, Timestamp now);
// `newest_ca` is the short_hash() of the prepared CA, or else of the current one.
SiteLine summarize(SiteRoleRef role, const SiteRecord& record, uint32_t newest_ca, Timestamp now);
std::vector<const SiteLine*> worst_first(const std::vector<SiteLine>& lines);
SiteFacts facts_of(const std::vector<SiteLine>& lines);
SiteRemarks remarks_on(const SiteLine& line, const SiteRecord& record, const HubRestores& announced, Timestamp now);
// Forgets what replaced boxes have left behind, and what a site owed that is revoked or has left. Returns whether there was any.
bool accept_losses(const SiteRole& role, SiteRecord& record);
ReportedDelivery delivery_in(const SiteReport& report, const ReportAnswer& answer);

void add_restore(HubRestores& restores, HubRestore restore);
// Earlier by a margin, because a snapshot takes its time after it has flushed, and the hub's nodes do not share a clock.
Timestamp safely_before(Timestamp time);
// A hub that lacks a report which it has stored runs on older data. That is only a claim, so it becomes a restore for this site alone.
bool detect_restore(SiteRecord& record, const SiteReport& report, Timestamp joined, Timestamp now);
// The same if the hub lacks one of the report's serials. Its data is then no older than its record of that node.
void add_restore_since_contact(SiteRecord& record, const SiteReport& report, Timestamp joined, Timestamp now);
HubRestores merged(HubRestores announced, const HubRestores& detected);
// One restore that stands for all those after `known`, or after `joined` if that is 0. Without any, its time is INT64_MAX.
HubRestore restores_since(const HubRestores& restores, uint64_t known, Timestamp joined);

}  // namespace ringlet::fleet
