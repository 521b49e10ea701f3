// Writes samples as Prometheus text.
#include "core/features/spec/metric.h"

#include <cmath>
#include <ranges>

namespace ringlet {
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

}  // namespace

Samples::Samples(const Metric& metric, const MetricSource& source)
    : MetricSource(source), name_(metric.name), label_names_(label_names(metric)) {}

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

std::vector<std::string_view> label_names(const Metric& metric) {
  std::vector<std::string_view> names;
  for (const auto name : std::views::split(metric.labels, ' ')) names.emplace_back(name);
  return names;
}

uint64_t seconds_since_1970(Timestamp at) { return at.raw < 0 ? 0 : static_cast<uint64_t>(at.raw / 1000000); }

}  // namespace ringlet
