// Hub: invites and enrols sites, stores their reports and lists them. Every data node has it, and it is idle until the first invitation.
//
// Always holds
//   - a site exists exactly as long as its role does; the table only has its last reports
//   - one catalog command ends an invitation and sets the site's secret, so a token admits one box
//   - a report is answered even if it cannot be stored
//   - a site's block is acknowledged with a serial, which is stored after its rows. Each run of a node has its own row of serials, so a
//     copy of the hub that lacks acknowledged rows also lacks their serial for good, and the site's next report shows that
// On shard 0's executor.
#pragma once

#include "core/env/periodic_task.h"
#include "core/features/fleet/sites/hub_addresses.h"
#include "core/features/fleet/sites/site_list.h"
#include "core/node/calls.h"

namespace ringlet::fleet {

inline constexpr uint64_t kInvitationHours = 168;

struct SiteLimits {
  std::optional<uint64_t> bytes_per_day, connections;
};

struct Invitation {
  SiteToken token;  // without the secret and the hub's own CAs
  uint64_t hours = kInvitationHours;
  bool replaces = false;
  SiteLimits limits = {};
};

class Hub final : public PeriodicService {
 public:
  explicit Hub(Node& node);
  Task<Status> start() override;
  Task<Status> join() override;

  Task<Result<std::string>> invite(Invitation invitation);  // returns the token
  Task<Status> set_limits(std::string site, SiteLimits limits);
  Task<Status> revoke(std::string site);  // its name stays, so that a restore does not bring it back
  Task<Status> remove(std::string site);
  Task<Status> note_losses(
      std::string site);  // forgets the rows that replaced, revoked or departed boxes have left behind
  Task<Status> end_review() { return set_review(false); }
  Task<Result<std::vector<SiteLine>>> list();  // in the order of the names
  HubRestores restores() const;
  const SiteFacts& facts();  // as of the last list(), which runs at least once a minute
  std::vector<std::string> unknown_sites()
      const;  // whose logins this node has lately rejected; anyone can claim a name
  // Prepares the next CA if sites depend on the present one. Errc::busy names the online sites that lack it.
  Task<Status> prepare_rotation();
  Task<Result<HubSerial>> store_serial();
  std::vector<HubNode> nodes() const;  // those that serve sites
  // Errc::invalid names the sites that dial no other node than this one. Returns a warning about sites whose addresses are unknown, or "".
  Task<Result<std::string>> check_can_leave();

  std::function<Task<UpdateOffer>(std::string site, UpdateStatus)> offer_update;
  std::function<void(const std::string& site, const SiteReport&)> on_report;  // before its offers are made
  std::function<TrialOrders(const std::string& site, const UpdateStatus&, const UpdateOffer&)> order_trials;

 private:
  Task<void> run() override;
  Task<Result<Bytes>> enrol(const Call& call);
  Task<Result<Bytes>> take_report(const Call& call);
  Task<Status> store(const SiteRole& role, const SiteReport& report, ReportAnswer& answer);
  Task<Result<bool>> has_serials(const SiteReport& report);
  using Edit = std::function<Status(SiteRole&)>;
  Task<Status> change(std::string site, bool creates, Edit edit);
  Task<Status> follow_box(const SiteRole& role, const SiteRecord& record, const SiteReport& report);
  Task<Status> set_review(bool is_needed);
  Task<Status> ensure_tables();
  Task<Status> add_traffic(std::vector<SiteLine>& lines);
  Task<void> store_traffic();
  Task<void> measure_spaces();
  Task<void> follow_shares();
  Task<void> store_shares();
  void add_limit_findings(std::vector<SiteLine>& lines);
  std::vector<std::string> authorities() const;

  Node& node_;
  SiteFacts facts_;
  MonthlyTraffic traffic_;  // of month 0 until it is loaded
  bool is_traffic_stored_ = true, are_shares_stored_ = true;
  Instant store_traffic_at_{}, mark_at_{};
  const Instant started_;
  std::map<std::string, uint64_t> recent_reports_;  // by site, since the last run()
  std::map<std::string, Instant> held_back_;        // by site, when it last met its daily limit
  std::map<std::string, Timestamp>
      heard_at_;  // by site; a full disk or a clock that was set back keeps a report from the table
  HubSerial serial_;
  size_t enrolling_ = 0;
};

}  // namespace ringlet::fleet
