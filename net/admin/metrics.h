// The node's numbers for Prometheus: its text format 0.0.4, every name begins with ringlet_.
#pragma once

#include <string>

#include "net/admin/node_report.h"

namespace ringlet::http {

std::string metrics_text(const NodeReport& report, const Node& node);

}  // namespace ringlet::http
