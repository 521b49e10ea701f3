// DeliveryRecords: keeps a hub's SiteDelivery records. Each node has its own in memory, and a copy in ringlet_fleet.deliveries for the
// other nodes and for its next start. On shard 0's executor.
//
// Always holds
//   - a mark is recorded before its rows are written, so a reader that sees the rows also finds the mark
//   - a failure to store a record keeps no row out. The site's next message repeats the attempt
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/env/service.h"
#include "core/env/task.h"
#include "core/features/fleet/intake/site_delivery.h"

namespace ringlet {

class Node;
struct SiteRole;

class DeliveryRecords final : public Service {
 public:
  explicit DeliveryRecords(Node& node);

  // Without a mark, the site runs release 0.3.0.
  Task<void> add_block(std::string site, std::string table, std::optional<BlockMark> mark);
  Task<ProgressRequest> add_progress(std::string site, SiteProgress progress);
  // What all nodes know of that site, or with an empty name, of all. If the table cannot be read, its last content is used.
  Task<SiteDeliveries> read(std::string site = {});

  Task<void> add_report(std::string site, ReportedDelivery report);
  Task<void> refresh();  // reads what the other nodes know, and stores which sites have become overdue
  bool has_refreshed() const { return refreshed_ms_ != 0; }
  std::vector<Origin> origins()
      const;  // the sites, their troubled origins, and the losses of former ones. It reads nothing
  Task<TimeSpans> losses_if_ended(std::string site);        // see SiteStanding
  uint32_t window_seconds(const std::string& table) const;  // 0: the sites do not fill it from a roll-up
  int64_t last_write_ms(const std::string& site) const;
  // Of a site that is an origin here, as this node would pass them on: with the site's name, its rounds, and this node's clock.
  AlertHolds holds_of(const Origin& site) const;

  std::vector<ProgressWait> waits;                        // set by core/features/origins
  std::map<std::string, SiteRemarks> remarks;             // set by the hub
  std::function<TimeSpans(const SiteRole&)> ended_boxes;  // set by the hub: what revoked and replaced boxes have lost
  std::function<void()> on_change;                        // of origins()

 private:
  struct Record {
    SiteDelivery own, others;
    uint64_t changes = 0, stored_changes = 0;
    bool is_loaded = false;
  };
  Task<void> load(std::string site);
  Task<void> store(std::string site);
  int64_t now_ms() const;

  Node& node_;
  int64_t started_ms_, refreshed_ms_ = 0;
  std::map<std::string, Record> records_;
};

}  // namespace ringlet
