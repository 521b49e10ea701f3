// The declaration of a metric. Names and labels are a public interface: add to them, but never rename or remove one.
#pragma once

#include <any>
#include <concepts>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/data/schema.h"
#include "core/node/node.h"
#include "core/storage/engine_counts.h"
#include "core/storage/shard/statement_counts.h"

namespace ringlet {

class Samples;

struct Metric {
  std::string_view name, type;
  std::string_view labels;  // names, separated by spaces
  std::string_view help;
  void (*collect)(Samples&);  // a metric without samples is omitted, unless it has labels
};

struct TableReport {
  TableRef table;
  TableCounts counts;                // summed over shards
  Timestamp horizon = kNoTimestamp;  // of its retention
  uint64_t writes_below_horizon = 0;
};

// What the metrics of one section are computed from.
struct MetricSource {
  const Node& node;
  std::span<const TableReport> tables;
  const std::any& data;

  template <class T>
  const T& gathered() const {
    const T* const value = std::any_cast<T>(&data);
    MUST(value != nullptr);
    return *value;
  }
};

struct MetricSection {
  std::string_view heading;
  std::span<const Metric> metrics;
  std::string_view when = {};                               // `applies` as a sentence
  bool (*applies)(const MetricSource&) = nullptr;           // null: always
  Task<Status> (*gather)(Node&, std::any& data) = nullptr;  // runs once for all metrics of the section
  std::string_view after = {};  // the heading that it follows in the manual; empty: it comes last
};

// Collects the samples of one metric as lines of Prometheus text. Each sample has one value for each of the metric's labels.
class Samples : public MetricSource {
 public:
  using LabelValues = std::initializer_list<std::string>;

  Samples(const Metric& metric, const MetricSource& source);

  void add(std::integral auto value, LabelValues labels = {}) {
    append("", std::to_string(static_cast<uint64_t>(value)), labels);
  }
  void add(double value, LabelValues labels = {}) { append("", std::to_string(value), labels); }
  template <class T>
  void add(const std::optional<T>& value) {
    if (value) add(*value);
  }
  void add_histogram(const StatementCounts::Histogram& times, const std::string& label);

  const std::string& text() const { return text_; }

 private:
  void append(std::string_view suffix, const std::string& number, LabelValues labels, std::string_view bucket = {});

  std::string_view name_;
  std::vector<std::string_view> label_names_;
  std::string text_;
};

std::vector<std::string_view> label_names(const Metric& metric);
uint64_t seconds_since_1970(Timestamp at);  // 0 for an earlier time

}  // namespace ringlet
