// Prometheus text of a NodeReport.
#include "net/admin/metrics.h"

#include <cmath>
#include <ranges>

#include "net/admin/metric_table.h"

namespace ringlet::http {
namespace {

constexpr unsigned kFirstBucket = 6, kLastBucket = 24;  // 64 microseconds, 17 seconds

// Label values may hold anything but an unescaped backslash, quote or line feed.
std::string escaped(std::string_view value) {
  std::string out;
  for (const char c : value) {
    if (c == '\\' || c == '"') out += '\\';
    if (c == '\n')
      out += "\\n";
    else
      out += c;
  }
  return out;
}

std::vector<std::string_view> label_names(const Metric& metric) {
  std::vector<std::string_view> names;
  for (const auto name : std::views::split(metric.labels, ' ')) names.emplace_back(name);
  return names;
}

}  // namespace

Samples::Samples(const Metric& metric, const NodeReport& its_report, const Node& its_node)
    : report(its_report), node(its_node), name_(metric.name), label_names_(label_names(metric)) {}

void Samples::add_histogram(const StatementCounts::Histogram& times, const std::string& label) {
  for (unsigned power = kFirstBucket; power <= kLastBucket; ++power)
    append("_bucket", std::to_string(times.count_below(power)), {label},
           std::to_string(std::ldexp(1e-6, static_cast<int>(power))));
  append("_bucket", std::to_string(times.count()), {label}, "+Inf");
  append("_sum", std::to_string(times.seconds()), {label});
  append("_count", std::to_string(times.count()), {label});
}

void Samples::append(std::string_view suffix, const std::string& number, LabelValues labels, std::string_view bucket) {
  MUST(labels.size() == label_names_.size());
  text_.append(name_).append(suffix);
  for (size_t i = 0; i < labels.size(); ++i)
    text_.append(i == 0 ? "{" : ",")
        .append(label_names_[i])
        .append("=\"")
        .append(escaped(labels.begin()[i]))
        .append("\"");
  if (!bucket.empty()) text_.append(",le=\"").append(bucket).append("\"");
  text_.append(label_names_.empty() ? " " : "} ").append(number).append("\n");
}

std::string metrics_text(const NodeReport& report, const Node& node) {
  std::string text;
  for (const MetricSection& section : metric_sections()) {
    if (section.applies != nullptr && !section.applies(report)) continue;
    for (const Metric& metric : section.metrics) {
      Samples samples(metric, report, node);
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
