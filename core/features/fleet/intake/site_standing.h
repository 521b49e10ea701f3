// SiteStanding: what a hub concludes from a site's progress and reports about the site as an origin (core/query/origins.h). Pure.
//
// A busy site sends progress after its rows. An idle one sends none, but each report without a backlog confirms the time of that report.
//
// Always holds
//   - times are milliseconds by the hub's clock
//   - a hub that has started may run on an older copy. So a node's progress proves nothing new until one of its reports has shown that
//     the hub lacks nothing, or that the node has queued it again. Of the alerts, only those on roll-ups wait for that
//   - records can be merged in any order, and have a limited size whatever a site sends
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/features/uplink/site_progress.h"

namespace ringlet {

// What a site's periodic report says about its deliveries.
struct ReportedDelivery {
  uint32_t node = 0;
  std::vector<uint32_t> peers;
  uint32_t next_seconds = 0;
  bool has_backlog = false, sends_progress = true;
  uint64_t lost_rows = 0;
  bool is_checked = true;  // the hub has compared its state with what it had acknowledged to the node
  std::optional<int64_t> restored_to_ms =
      {};  // it may lack what it acknowledged since, which the node has yet to queue
};

// What the hub's list of sites adds. It outlasts a standing, which expires a month after the last contact.
struct SiteRemarks {
  std::optional<int64_t> silent_since_ms;
  bool has_left_rows = false;                  // in a box that was replaced
  std::optional<int64_t> restored_to_ms = {};  // the hub was restored, and the site has not confirmed that it knows
  std::optional<int64_t> owed_at_ms = {};      // the time of its last report, if that had waiting or lost rows
  bool has_left = false;                       // with those rows
};

struct SiteStanding {
  struct OfNode {
    int64_t overdue_at_ms() const;
    int64_t complete_ms() const;  // as far as it is proven, with its own origins

    int64_t heard_ms = 0;
    int64_t through_ms = kUnknownThrough, live_ms = kUnknownThrough, last_write_ms = 0;
    int64_t progress_due_ms = 0;           // 0: no progress is expected before the next report
    int64_t checked_ms = 0;                // its last report that found nothing to send again
    int64_t proven_ms = kOriginMillisMax;  // limits `through_ms` while such a report is awaited
    int64_t resend_ms = 0;                 // when it was told to send rows again; 0: its progress covers them
    uint32_t report_seconds = 900, interval_seconds = 0;
    bool is_lagging = false, has_details = false, has_origins = false, has_reported = false;
    bool has_missed_progress = false;  // so a start of the hub gives it no more time
    TimeSpans lost = {};
    std::vector<Origin> origins = {};  // its own troubled ones
    // For a node without details, whose reports are compared instead:
    int64_t backlog_since_ms = 0, reported_through_ms = kUnknownThrough;
    uint64_t lost_rows = 0;
  };

  // Asks a node with steady traffic to confirm its end, so that a link which fails is noticed before a report is missed. 0: not needed.
  uint32_t follow_up_seconds(const SiteProgress& progress, int64_t now_ms) const;
  // Whether its sender has found the hub's state in order since this node of the hub has started.
  bool is_checked(const SiteProgress& progress, int64_t started_ms) const;
  // `again_seconds` is what the node was asked for. Returns whether the change should outlast a restart.
  bool add(const SiteProgress& progress, uint32_t again_seconds, int64_t now_ms, int64_t started_ms = 0);
  void add(const ReportedDelivery& report, int64_t now_ms, int64_t started_ms = 0);
  void merge(const SiteStanding& other);
  bool note_missed_progress(int64_t now_ms);  // returns whether that is news
  void resume(int64_t started_ms);            // for a standing from before the hub's start

  // Appends the site, and those of its own origins that are troubled. Their `scopes` stay empty unless the site has set them.
  void list_origins(const std::string& site, const SiteRemarks& remarks, int64_t now_ms,
                    std::vector<Origin>& out) const;
  // Appends the loss of a site that will send nothing more, if it has one.
  void list_final_loss(const std::string& site, const SiteRemarks& remarks, std::vector<Origin>& out) const;
  // What the hub cannot vouch for if the site's box sends nothing more: its losses, and the time since its last confirmation.
  TimeSpans losses_if_ended(const SiteRemarks& remarks, int64_t now_ms) const;
  int64_t last_write_ms() const;

  std::map<uint32_t, OfNode> nodes;  // as their reports name them
  std::vector<uint32_t> members;     // as of the last report; empty: unknown
  int64_t members_ms = 0;
  TimeSpans abandoned;  // what the last box that was replaced may not have delivered

 private:
  OfNode& heard_from(uint32_t node, int64_t now_ms);
  std::vector<uint32_t> senders_of(const SiteProgress& progress) const;
  void drop_former_members();
  void list_replaced_box(const std::string& site, const SiteRemarks& remarks, std::vector<Origin>& out) const;
};

void site_standing_fields(Fields& f, SiteStanding& standing);

}  // namespace ringlet
