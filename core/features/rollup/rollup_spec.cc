// What a node gets from roll-ups.
#include "core/features/rollup/rollup_spec.h"

#include "core/features/health/ring_findings.h"
#include "core/features/rollup/rollup_progress.h"
#include "core/features/rollup/rollups.h"

namespace ringlet {
namespace {

void add_rollups(Node& node, const FeatureContext& /*context*/) {
  node.add_service(std::make_unique<RollupProgress>());
  add_part(node, std::make_shared<Rollups>(node));
}

void add_idle_rollups(Node& node, const FeatureContext& /*context*/) { add_idle<Rollups>(node); }

Task<std::vector<Finding>> survey_rollups(Node& node, const HealthFacts& facts) {
  std::vector<std::string> stopped;
  std::vector<std::pair<std::string, std::string>> gaps;
  for (const RollupStatus& rollup : node.service<Rollups>().status()) {
    const std::string prefix = rollup.keyspace + "." + rollup.target + ": ";
    if (!rollup.trouble.empty()) stopped.push_back(prefix + rollup.trouble);
    if (!rollup.gap.empty()) gaps.emplace_back(prefix + rollup.gap, rollup.gap_advice);
  }
  std::vector<Finding> found;
  add_finding(found, "rollups_stopped", rollups_stopped(stopped, facts));
  add_finding(found, "rollups_lack_columns", rollups_lack_columns(gaps));
  co_return found;
}

std::optional<Finding> find_incomplete_rollups(Node& node) {
  const SchemaRef schema = node.catalog().schema();
  std::string means;
  for (const auto& [id, span] : node.service<Rollups>().losses())
    if (const TableRef target = schema->table(id)) means += rollup_loss_text(*target, span) + ". ";
  if (means.empty()) return {};
  return Finding{.title = "A roll-up has incomplete windows.",
                 .means = means + "Answers about that time carry a warning.",
                 .todo =
                     "`ringlet rollup list` says why, for a day. Fix the cause, and then run `ringlet status "
                     "--dismiss rollup_incomplete`.",
                 .is_local = false,
                 .is_dismissible = true};
}

using RollupStatuses = std::vector<RollupStatus>;

Task<Status> gather_rollups(Node& node, std::any& data) {
  const auto* rollups = node.find_service<Rollups>();
  data = rollups == nullptr ? RollupStatuses() : rollups->status();
  co_return Status{};
}

void per_rollup(Samples& m, auto get) {
  for (const RollupStatus& rollup : m.gathered<RollupStatuses>()) m.add(get(rollup), {rollup.keyspace, rollup.target});
}

constexpr Metric kRollups[] = {
    {"ringlet_rollup_written_windows_total", "counter", "keyspace table",
     "Windows written by the roll-up, including rewrites for late rows.",
     [](Samples& m) { per_rollup(m, [](const auto& r) { return r.written_windows; }); }},
    {"ringlet_rollup_open_windows", "gauge", "keyspace table", "Windows with changes that are not written yet.",
     [](Samples& m) { per_rollup(m, [](const auto& r) { return r.open_windows; }); }},
    {"ringlet_rollup_incomplete_windows_total", "counter", "keyspace table",
     "Windows that lack samples which were written to the source, for example because they expired first.",
     [](Samples& m) { per_rollup(m, [](const auto& r) { return r.incomplete_windows; }); }},
    {"ringlet_rollup_trouble", "gauge", "keyspace table", "1 while an error prevents the roll-up from being updated.",
     [](Samples& m) { per_rollup(m, [](const auto& r) { return uint64_t{!r.trouble.empty()}; }); }},
};

}  // namespace

std::optional<Finding> rollups_stopped(const std::vector<std::string>& errors, const HealthFacts& facts) {
  if (errors.empty()) return {};
  return make_finding(
      HealthLevel::warn, "A roll-up has stopped.",
      in_a_row(errors) +
          ". No new windows are written, and source rows that expire meanwhile will be missing from them.",
      with_all_nodes(facts,
                     "Fix the error, and the roll-up catches up within a minute. If you do not need it, "
                     "remove it with `ringlet rollup remove KEYSPACE.TABLE`."));
}

std::optional<Finding> rollups_lack_columns(const std::vector<std::pair<std::string, std::string>>& gaps) {
  if (gaps.empty()) return {};
  std::string means, advice;
  for (const auto& [gap, commands] : gaps) {
    means += gap + ". ";
    advice += (advice.empty() ? "" : " ") + commands;
  }
  return make_finding(HealthLevel::warn, "A roll-up lacks columns of its source.",
                      means + "Their history ends when the source's rows are removed.", advice);
}

FeatureSpec rollup_spec() {
  return {
      .add_services = add_rollups,
      .add_passive_services = add_idle_rollups,
      .health = {.findings = {{"rollups_stopped", nullptr},
                              {"rollups_lack_columns", nullptr},
                              {kRollupIncomplete, find_incomplete_rollups, true}},
                 .survey = survey_rollups},
      .metrics = {{.heading = "Roll-ups",
                   .metrics = kRollups,
                   .when = "Present only while there is a roll-up.",
                   .applies = [](const MetricSource& m) { return !m.gathered<RollupStatuses>().empty(); },
                   .gather = gather_rollups,
                   .after = "Uplinks"}},
      .backup = {.watch_restores =
                     [](Node& node, std::function<bool()> is_committing) {
                       node.service<Rollups>().postpone_new_while(std::move(is_committing));
                     }},
  };
}

}  // namespace ringlet
