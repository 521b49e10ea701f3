// HubClient: joins this ring to a hub as a site, and reports to it. Each data node reports for itself. Rows travel in the uplink `hub`,
// whose address, login and CA the reports use too.
//
// Always holds
//   - the site's secret is durable before the hub hears of it, so joining continues after a lost answer or a power cut
//   - a join that fails leaves an earlier one in force
//   - the uplink gets other addresses only after the hub has accepted the site's login there
//   - the node trusts its clock while it agrees with the trusted time in the hub's last answer
//   - no timer depends on the wall clock, and all are randomized
// On shard 0's executor.
#pragma once

#include <array>

#include "core/catalog/catalog_command.h"
#include "core/env/periodic_task.h"
#include "core/features/fleet/sites/records.h"
#include "core/features/uplink/target.h"
#include "core/node/node.h"

namespace ringlet::fleet {

struct JoinRequest {
  std::string token;
  std::optional<uint64_t> every_seconds = {};
  uint64_t report_seconds = kReportSeconds;
  bool keeps_trying = false;  // an unreachable hub is no error, and the node joins later
};

// What the last `hub leave` of this run has given up.
struct Farewell {
  uint64_t rows = 0;
  bool has_told_hub = false;
};

struct HubStatus {
  const char* state = "none";  // or joining, joined, rejected
  std::string site, trouble;
  std::vector<UplinkHost> hosts;
  std::vector<std::string> keyspaces;
  Timestamp last_report{0};                     // by the hub's clock
  std::vector<std::string> unsent_tables = {};  // which no uplink can forward
  Farewell farewell = {};
};

class HubClient final : public NodeService {
 public:
  HubClient(Node& node, UplinkDialer dialer);
  Task<Status> start() override;
  Task<void> stop() override;
  Task<Status> join() override;
  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override;

  // Repeating it with the same token changes nothing. Errc::unauthorized: the hub has rejected the token.
  Task<Status> join_hub(JoinRequest request);
  Task<Status> leave();  // removes the uplink with its backlog, and tries to tell the hub if there is one
  Task<Status> report_now();
  void report_soon();
  Task<Result<Bytes>> call(CallKind kind, Bytes payload);
  // The present addresses remain as the way back. It is no error if the new ones fail, and they are tried again.
  Task<Status> move_to(std::vector<UplinkHost> hosts);
  std::string move_trouble() const;  // empty unless the site uses the addresses from before the move
  const std::string& site() const { return link_.token.site; }
  uint64_t report_seconds() const { return link_.report_seconds; }
  bool is_joined() const;
  HubStatus status() const;
  std::string lasting_trouble() const;

  // Whether this is the first data node that is up. Only that one exchanges the state of updates.
  bool is_reporter() const;
  std::function<UpdateStatus()> update_status, setup_status;
  std::function<SetupDetails()> setup_details;
  std::function<void(UpdateOffer)> on_offer;
  std::function<void(UpdateOffer, TrialOrders)> on_setup_offer;
  std::function<std::string()> diagnose;  // empty without the owner's consent

 private:
  struct Attempts {
    Instant due{};
    uint32_t failures = 0;
    std::string trouble;
    bool is_rejected = false;
  };

  Task<Status> in_turn(Task<Status> work);
  Task<void> run();
  Task<Status> begin_join(JoinRequest request);
  Task<Status> finish_join();
  Task<Status> enrol(UplinkSettings settings, std::string invitation);
  Task<Status> set_entries(std::vector<CatalogChange> changes);
  Task<Status> remove_link();
  Task<Status> report();
  Task<Status> send_report(uint64_t rows_given_up = 0);
  Task<void> send_progress(const SiteReport& report);
  void add_details(SiteReport& report, const UplinkSettings& settings);
  HubMove move() const;  // without addresses if none counts
  Task<Status> begin_move(std::vector<UplinkHost> hosts);
  Task<bool> try_other_addresses();
  Task<Status> follow(ReportAnswer answer);
  void read_entries();
  Result<HubLinkEntry> plan_join(const JoinRequest& request) const;
  Task<Status> exchange(std::optional<UplinkSettings> settings, CallKind kind, Bytes& message);
  std::optional<UplinkSettings> uplink() const;
  void schedule(Attempts& attempts, const Status& outcome);
  Duration around(uint64_t whole_seconds);

  Node& node_;
  const UplinkDialer dialer_;
  const std::unique_ptr<Rng> dice_;
  HubLinkEntry link_, joining_;  // as in the catalog; without a site name if there is none
  RingRef ring_;
  std::unique_ptr<UplinkTarget> target_;
  UplinkSettings dialed_;
  Attempts joins_, reports_;
  uint64_t known_restore_ = 0, counted_bytes_ = 0;
  uint32_t run_ = 0;
  Timestamp last_answer_{0}, last_stored_{0};
  struct Reported {
    std::string codes;
    Instant early_after{};
  };
  std::array<Reported, 2> reported_;  // warnings and bad findings, so that the former never delay the latter
  Instant details_after_{}, time_after_{}, marks_after_{}, asked_after_{}, retry_move_after_{};
  std::string move_error_;
  Farewell farewell_;
  uint64_t diagnosis_request_ = 0;
  DailyAllowance diagnoses_{24};
  bool has_sent_secret_ = false, is_report_wanted_ = false;
  Semaphore turn_{1};  // for target_ and the entries
  TaskGroup waiting_;
  PeriodicTask task_;
};

}  // namespace ringlet::fleet
