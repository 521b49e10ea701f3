// OriginState: what the rules of one table need to know about its origins (core/query/origins.h). Pure.
//
// A table has them if broker sources feed it, or if it is a roll-up of sources or sites. The rows that sites send have SiteView instead,
// and a state only while one of the site's sources is away.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/features/fleet/intake/site_delivery.h"
#include "core/query/origins.h"

namespace ringlet::alerts {

struct OriginState {
  int64_t now_ms = 0, through_ms = INT64_MAX;  // by the origin's clock
  bool is_overdue = false;
  bool has_ended = false;  // a roll-up was removed, so its incomplete windows stay as they are
  std::string absence{};   // empty unless the origin is known to hold rows back; follows "because"
  // The last outage of a source, until its queue was stored.
  int64_t queued_from_ms = INT64_MIN, queued_until_ms = INT64_MIN;
  // The time of each origin, and the latest of those that are behind and of those that are overdue.
  std::vector<int64_t> times{};
  int64_t absent_ms = INT64_MIN, overdue_ms = INT64_MIN;
};
using OriginStates = std::map<std::string, OriginState>;  // by site; the one with an empty name has all other series

OriginStates origin_states(const TableOrigins* origins, const TimeSpans& broker_backlogs, const SiteDeliveries& sites,
                           int64_t now_ms);

}  // namespace ringlet::alerts
