// The node's clock as the admin API tells it: what it says, whether it can be relied on, and what lies ahead of it.
#pragma once

#include <string>
#include <vector>

#include "net/admin/node_report.h"
#include "net/admin/routes.h"

namespace ringlet::http {

// JSON: {"now_ms", "trusted", "vouched", "behind_data", "newest_write_ms", "future_sstables"}
std::string clock_text(const NodeReport& report, const Node& node);

// What an operator must know who repairs the future timestamps of these tables. Empty if no uplink forwards such timestamps.
Task<Result<std::string>> uplink_warning_for_repair(Node& node, std::vector<TableRef> tables);

// GET /api/v1/clock answers clock_text(); POST {"trusted": true}: the operator knows that the clock is right, until the node stops; false takes
// it back.
void add_clock_requests(Routes& routes, Reporter& reporter);

}  // namespace ringlet::http
