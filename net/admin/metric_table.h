// The table of metrics. One entry gives a metric's name, type, labels and meaning, and the function that collects its samples. Both
// /metrics and the manual's page on metrics are written from this table, so neither can list a metric that the other lacks.
#pragma once

#include <concepts>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "net/admin/node_report.h"

namespace ringlet::http {

class Samples;

struct Metric {
  std::string_view name, type;
  std::string_view labels;  // names, separated by spaces
  std::string_view help;
  void (*collect)(Samples&);  // a metric without samples is omitted, unless it has labels
};

struct MetricSection {
  std::string_view heading;
  std::span<const Metric> metrics;
  std::string_view when = {};                    // `applies` as a sentence
  bool (*applies)(const NodeReport&) = nullptr;  // null: always
};

std::span<const MetricSection> metric_sections();

// Collects the samples of one metric as lines of Prometheus text. Each sample has one value for each of the metric's labels.
class Samples {
 public:
  using LabelValues = std::initializer_list<std::string>;

  Samples(const Metric& metric, const NodeReport& its_report, const Node& its_node);

  void add(std::integral auto value, LabelValues labels = {}) {
    append("", std::to_string(static_cast<uint64_t>(value)), labels);
  }
  void add(double value, LabelValues labels = {}) { append("", std::to_string(value), labels); }
  template <class T>
  void add(const std::optional<T>& value) {
    if (value) add(*value);
  }
  void add_histogram(const StatementCounts::Histogram& times, const std::string& label);

  void per_cause(auto get) {
    for (size_t i = 0; i < kWriteCauses; ++i) add(get(i), {kWriteCauseNames[i]});
  }
  void per_shard(auto get) {
    for (size_t i = 0; i < report.shards.size(); ++i) add(get(report.shards[i]), {std::to_string(i)});
  }
  void per_table(auto get) {
    for (const TableReport& t : report.tables) add(get(t), {t.table->keyspace, t.table->name});
  }
  void per_peer(auto get) {
    for (const RingReport::Peer& peer : report.ring->peers) add(get(peer), {peer.address});
  }
  void per_uplink(auto get) {
    for (const Uplinks::Line& line : report.uplinks) add(get(line), {line.settings->name});
  }
  void per_rollup(auto get) {
    for (const RollupStatus& rollup : report.rollups) add(get(rollup), {rollup.keyspace, rollup.target});
  }

  const std::string& text() const { return text_; }

  const NodeReport& report;
  const Node& node;

 private:
  void append(std::string_view suffix, const std::string& number, LabelValues labels, std::string_view bucket = {});

  std::string_view name_;
  std::vector<std::string_view> label_names_;
  std::string text_;
};

}  // namespace ringlet::http
