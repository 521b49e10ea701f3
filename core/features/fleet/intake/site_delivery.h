// SiteDelivery: what a hub knows from one site's marks and progress (uplink/site_progress.h). Pure.
// Version 1 (core/base/fields.h), or 2 with a standing, which is stored from format version 5 on.
//
// Always holds
//   - times are milliseconds. Those of writing are by the site's clock, and all others are by the hub's
//   - records can be merged in any order, and have a limited size whatever a site sends
//   - a row that has arrived as a new one is no history, even if it is copied again
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/features/fleet/intake/site_standing.h"
#include "core/features/uplink/site_progress.h"

namespace ringlet {

struct TableDelivery {
  static constexpr int64_t kPeriodMillis = 3'600'000;
  // When the new rows were written that one node received within that time.
  struct Period {
    int64_t opened_ms = 0, oldest_ms = 0, newest_ms = 0;
  };
  bool is_history(int64_t written_ms) const;

  std::vector<Period> periods;     // the last few, by `opened_ms`
  int64_t history_ms = INT64_MIN;  // the newest write of any history
  uint32_t window_seconds = 0;
};

struct SiteDelivery {
  struct OfNode {
    int64_t heard_ms = 0, through_ms = 0;
    uint32_t again_seconds = 0;
    int64_t returned_ms = 0;  // when it was first heard, or heard again after it was overdue
    AlertHolds holds = {};    // stored only in version 2
  };

  // Returns whether the change must be stored before the block's rows. Periods from before `started_ms` are not extended.
  bool add(const std::string& table, const BlockMark& mark, int64_t now_ms, int64_t started_ms);
  void add(const SiteProgress& progress, const ProgressRequest& request, int64_t now_ms);
  void merge(const SiteDelivery& other);
  // The node that decides through which time the whole site has delivered. None: there has been no progress yet.
  // It has the holds of all nodes that are waited for, and so may have several common ones.
  std::optional<OfNode> slowest_node(int64_t now_ms) const;

  bool sends_marks = false;  // its last block had one
  int64_t heard_ms = 0;
  int64_t ahead_ms = 0;  // the site's clock minus the hub's
  uint32_t interval_seconds = 0;
  std::map<uint32_t, OfNode> nodes;
  std::map<std::string, TableDelivery> tables;  // by KEYSPACE.TABLE at the hub
  SiteStanding standing = {};
};
using SiteDeliveries = std::map<std::string, SiteDelivery>;  // by site

Bytes encode_site_delivery(const SiteDelivery& delivery);
Result<SiteDelivery> decode_site_delivery(BytesView bytes);

// An alert rule that needs to know that no other row has followed one for some time.
struct ProgressWait {
  int64_t pause_ms() const;  // between the site's messages meanwhile

  std::string keyspace;  // empty: all
  int64_t for_ms = 0, every_ms = 0;
};
ProgressRequest progress_request(const SiteProgress& progress, std::span<const ProgressWait> waits);

}  // namespace ringlet
