// Upstream: what an uplink passes on to its hub about the origins of its own tables (core/query/origins.h). Pure.
//
// Always holds: rows that an origin has delivered to this node may still wait in the uplink. So the hub is told how far the origins
// were when the oldest undelivered write arrived, and not how far they are now.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/env/clock.h"
#include "core/query/origins.h"

namespace ringlet {

inline constexpr size_t kUpstreamOriginsMax = 16, kAlertHoldsMax = 256, kHoldCauseBytesMax = 400,
                        kUpstreamScopesMax = 32;

// Through which time some of a site's series are complete, for the alerts of its hub. The earliest time that applies to a series counts.
struct AlertHold {
  bool is_common() const { return sites.empty() && scopes.empty() && cause.empty(); }
  bool feeds(uint32_t table) const;  // from table_scope()

  std::vector<std::string> sites = {};  // below the site, the nearest first. Empty: all series
  std::vector<uint32_t> scopes = {};    // tables at the hub, sorted; empty: all
  int64_t live_ms = INT64_MAX;
  uint32_t round_seconds = 0;  // for how long the sites below gather these rows, added up
  std::string cause = {};      // why readings cannot be stored there, which is not their silence. It follows "because"
};
using AlertHolds = std::vector<AlertHold>;  // the common one is first
void alert_hold_fields(Fields& f, AlertHolds& holds);

struct Upstream {
  // Keeps a troubled origin apart, so that the hub can name it and knows which series it feeds. `scope` is a table at the hub.
  void add(const Origin& origin, uint32_t scope, bool holds_alerts);
  void add_hold(AlertHold hold);  // those that find no room become part of the common one
  uint64_t digest() const;        // changes when the hub should hear of it without waiting for rows

  bool is_known = true;  // false for a moment after a start
  bool has_origins = false;
  int64_t live_ms = INT64_MAX;     // of the origins that alerts must wait for
  int64_t through_ms = INT64_MAX;  // of all origins that are not in `troubled`
  std::vector<Origin> troubled = {};
  AlertHolds holds = {AlertHold{}};  // `live_ms` in detail, so that one slow origin delays only its own series
};

// Any shard may use it.
class UpstreamHistory {
 public:
  void add(Instant now, Upstream upstream);
  // With the times and delays of that moment, and also the present delays and losses. Forgets what is older.
  Upstream as_of(Instant moment);

 private:
  std::atomic_flag busy_;
  std::vector<std::pair<Instant, Upstream>> samples_;  // oldest first
};

}  // namespace ringlet
