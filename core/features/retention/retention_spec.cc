// What a node gets from retention, whose service starts early (retention_feature.h).
#include "core/features/retention/retention_spec.h"

#include "core/data/retention_limits.h"
#include "core/features/retention/retention.h"
#include "core/node/node.h"

namespace ringlet {
namespace {

bool is_retained(const TableReport& t) { return may_have_horizon(t.table->options); }

void per_retained_table(Samples& m, uint64_t (*get)(const TableReport&)) {
  for (const TableReport& t : m.tables)
    if (is_retained(t)) m.add(get(t), {t.table->keyspace, t.table->name});
}

std::optional<Finding> find_retention_out_of_order(Node& node) {
  const auto* const retention = node.find_service<Retention>();
  if (retention == nullptr) return {};
  const std::string by_history = in_a_row(retention->out_of_order(Retention::Disorder::history));
  const std::string by_timestamps = in_a_row(retention->out_of_order(Retention::Disorder::timestamps));
  if (by_history.empty() && by_timestamps.empty()) return {};
  std::string means = "The limit removes the oldest writes, whatever the times of their readings.";
  if (!by_history.empty())
    means += " History that was written later has pushed out newer readings: " + by_history + ".";
  if (!by_timestamps.empty())
    means += " Rows went in the order of their arrival, because their write timestamps are equal or in the future: " +
             by_timestamps +
             ". A write that arrives late can bring back a value that such a row had deleted or overwritten.";
  return make_finding(by_history.empty() ? HealthLevel::note : HealthLevel::warn,
                      "A size limit removed rows out of order in the last day.", means,
                      by_history.empty()
                          ? "Correct the writer's timestamps, unless `ringlet clock repair` gave the rows theirs."
                          : "Raise `max_bytes`, and restore the newer readings from a backup. `ringlet import` loads "
                            "line protocol without this effect.");
}

constexpr Metric kRetention[] = {
    {"ringlet_retention_max_bytes", "gauge", "keyspace table", "The table's max_bytes, or 0 if it has none.",
     [](Samples& m) {
       per_retained_table(m, [](const TableReport& t) { return retention_limits(t.table->options).max_bytes; });
     }},
    {"ringlet_retention_horizon_seconds", "gauge", "keyspace table",
     "Rows last written before this time are gone, in seconds since 1970. 0 while there is no horizon.",
     [](Samples& m) { per_retained_table(m, [](const TableReport& t) { return seconds_since_1970(t.horizon); }); }},
    {"ringlet_retention_removed_rows_total", "counter", "keyspace table",
     "Rows below the horizon that were removed from sstables. A row counts in each sstable that had it.",
     [](Samples& m) { per_retained_table(m, [](const TableReport& t) { return t.counts.rows_cut; }); }},
    {"ringlet_retention_evicted_rows_total", "counter", "keyspace table",
     "Rows removed in order of arrival, because their timestamps are equal or in the future. Check the writers.",
     [](Samples& m) { per_retained_table(m, [](const TableReport& t) { return t.counts.rows_evicted; }); }},
    {"ringlet_retention_writes_below_horizon_total", "counter", "keyspace table",
     "Statements that this node coordinated with a timestamp below the horizon.",
     [](Samples& m) { per_retained_table(m, [](const TableReport& t) { return t.writes_below_horizon; }); }},
};

}  // namespace

FeatureSpec retention_spec() {
  return {
      .health = {.findings = {{"retention_out_of_order", find_retention_out_of_order, true}}},
      .metrics = {{.heading = "Retention",
                   .metrics = kRetention,
                   .when = "Present only for tables that have, or have had, retention.",
                   .applies = [](const MetricSource& m) { return std::ranges::any_of(m.tables, is_retained); }}},
  };
}

}  // namespace ringlet
