// The table of metrics. One entry gives a metric's name, type, labels and meaning, and the function that collects its samples. Both
// /metrics and the manual's page on metrics are written from this table, so neither can list a metric that the other lacks.
#pragma once

#include "net/admin/node_report.h"

namespace ringlet::http {

// The node's own sections, whose data is a `const NodeReport*`, and those of the features, in the order of the manual.
std::span<const MetricSection> metric_sections();

}  // namespace ringlet::http
