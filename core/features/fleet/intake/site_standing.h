// SiteStanding: what a hub concludes from a site's progress and reports about the site as an origin (core/query/origins.h). Pure.
//
// A busy site sends progress after its rows. An idle one sends none, but each report without a backlog confirms the time of that report.
//
// Always holds
//   - times are milliseconds by the hub's clock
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
};

// What the hub's list of sites adds. It outlasts a standing, which expires a month after the last contact.
struct SiteRemarks {
  std::optional<int64_t> silent_since_ms;
  bool has_left_rows = false;  // in a box that was replaced
};

struct SiteStanding {
  struct OfNode {
    int64_t overdue_at_ms() const;

    int64_t heard_ms = 0;
    int64_t through_ms = kUnknownThrough, live_ms = kUnknownThrough, last_write_ms = 0;
    int64_t progress_due_ms = 0;  // 0: no progress is expected before the next report
    uint32_t report_seconds = 900, interval_seconds = 0;
    bool is_lagging = false, has_details = false, has_origins = false, has_reported = false;
    TimeSpans lost = {};
    std::vector<Origin> origins = {};  // its own troubled ones
    // For a node without details, whose reports are compared instead:
    int64_t backlog_since_ms = 0, reported_through_ms = kUnknownThrough;
    uint64_t lost_rows = 0;
  };

  // Asks a node with steady traffic to confirm its end, so that a link which fails is noticed before a report is missed. 0: not needed.
  uint32_t follow_up_seconds(const SiteProgress& progress, int64_t now_ms) const;
  // `again_seconds` is what the node was asked for. Returns whether the change should outlast a restart.
  bool add(const SiteProgress& progress, uint32_t again_seconds, int64_t now_ms);
  void add(const ReportedDelivery& report, int64_t now_ms);
  void merge(const SiteStanding& other);

  // Appends the site, and those of its own origins that are troubled. Their `scopes` stay empty unless the site has set them.
  void list_origins(const std::string& site, const SiteRemarks& remarks, int64_t now_ms,
                    std::vector<Origin>& out) const;
  int64_t last_write_ms() const;

  std::map<uint32_t, OfNode> nodes;  // as their reports name them
  std::vector<uint32_t> members;     // as of the last report; empty: unknown
  int64_t members_ms = 0;
  TimeSpans abandoned;  // what the last box that was replaced may not have delivered

 private:
  OfNode& heard_from(uint32_t node, int64_t now_ms);
  std::vector<uint32_t> senders_of(const SiteProgress& progress) const;
  void drop_former_members();
};

void site_standing_fields(Fields& f, SiteStanding& standing);

}  // namespace ringlet
