// Prometheus text of a NodeReport.
#include "net/admin/metrics.h"

#include "net/admin/metric_table.h"

namespace ringlet::http {

std::string metrics_text(const NodeReport& report, const Node& node) {
  std::string text;
  const std::any whole_report = &report;
  for (const MetricSection& section : metric_sections()) {
    const MetricSource source{node, report.tables,
                              section.gather != nullptr ? report.gathered.at(section.heading) : whole_report};
    if (section.applies != nullptr && !section.applies(source)) continue;
    for (const Metric& metric : section.metrics) {
      Samples samples(metric, source);
      metric.collect(samples);
      if (samples.text().empty() && metric.labels.empty()) continue;
      text.append("# HELP ").append(metric.name).append(" ").append(metric.help);
      text.append("\n# TYPE ").append(metric.name).append(" ").append(metric.type).append("\n").append(samples.text());
    }
  }
  return text;
}

std::vector<MetricDescription> describe_metrics() {
  std::vector<MetricDescription> all;
  for (const MetricSection& section : metric_sections())
    for (const Metric& metric : section.metrics)
      all.push_back({section.heading, section.when, metric.name, metric.type, metric.help, label_names(metric)});
  return all;
}

}  // namespace ringlet::http
