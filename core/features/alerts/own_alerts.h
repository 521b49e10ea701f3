// What a login or a display link that is limited to tag values sees of alerts. On shard 0's executor.
//
// Always holds
//   - it sees an alert only if the series' name, which comes from its partition key, has the values
//   - it sees a rule only if that is for all series, is for its own alone, or fires for one of them
//   - it sees no destination, no health rule, and no count of other series
#pragma once

#include <functional>

#include "core/data/tag_limit.h"
#include "core/features/alerts/alerts.h"

namespace ringlet::alerts {

using MayReadTable = std::function<bool(const Rule&)>;

bool is_own_series(const TagLimit& limit, std::string_view series);
bool is_own_rule(const TagLimit& limit, const Rule& rule);    // whether or not it fires
bool is_for_others(const TagLimit& limit, const Rule& rule);  // its tags exclude every series of the limit

Overview own_overview(const Alerts& service, const Overview& all, const TagLimit& limit, const MayReadTable& may_read);
// Newest first. An empty name means all rules.
Task<Result<std::vector<Change>>> own_history(Node& node, std::string rule, size_t count, TagLimit limit,
                                              MayReadTable may_read);

}  // namespace ringlet::alerts
