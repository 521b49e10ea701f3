// The node's numbers for Prometheus: its text format 0.0.4, every name begins with ringlet_.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "net/admin/node_report.h"

namespace ringlet::http {

std::string metrics_text(const NodeReport& report, const Node& node);

struct MetricDescription {
  std::string_view section, when, name, type, help;
  std::vector<std::string_view> labels;
};
std::vector<MetricDescription> describe_metrics();  // also those that a node exports only in some configurations

}  // namespace ringlet::http
