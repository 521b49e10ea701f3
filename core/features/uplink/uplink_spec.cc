// What a node gets from uplinks, whose service starts early (uplink_feature.h).
#include "core/features/uplink/uplink_spec.h"

#include "core/base/numbers.h"
#include "core/features/uplink/uplinks.h"

namespace ringlet {
namespace {

Task<Status> start_uplinks(Node& node, UplinkDialer dialer) {
  if (dialer) co_await node.service<Uplinks>().begin(std::move(dialer));
  co_return Status{};
}

void add_uplink_start(Node& node, const FeatureContext& context) {
  node.services().add_steps(
      {.start = [&node, dialer = context.options.dial_uplink] { return start_uplinks(node, dialer); }});
}

Task<std::vector<Finding>> survey_uplinks(Node& node, const HealthFacts& /*facts*/) {
  std::vector<Finding> found;
  auto lines = co_await node.service<Uplinks>().report();
  if (!lines) co_return found;
  std::vector<std::string> stalls, columns, losses, distortions;
  for (Uplinks::Line& line : *lines) {
    UplinkReport& report = line.report;
    report.failing_row.clear();  // findings are logged, and a partition key is data
    const std::string prefix = line.settings->name + ": ";
    if (const std::string why = report.stall(line.settings->paused); !why.empty()) stalls.push_back(prefix + why);
    for (const MissingColumns& missing : report.missing_columns) columns.push_back(prefix + missing.advice);
    if (!report.distortion.empty()) distortions.push_back(prefix + report.distortion);
    if (report.losses.rows + report.refused_rows > 0)
      losses.push_back(prefix + counted(report.losses.rows, "row") + " lost, " + grouped(report.refused_rows) +
                       " rejected");
  }
  add_finding(found, "uplinks_stuck", uplinks_stuck(stalls));
  add_finding(found, "uplinks_lack_columns", uplinks_lack_columns(columns));
  add_finding(found, "uplink_losses", uplink_losses(losses));
  add_finding(found, "uplink_text_as_zero", uplink_text_as_zero(distortions));
  co_return found;
}

using UplinkLines = std::vector<Uplinks::Line>;

Task<Status> gather_uplinks(Node& node, std::any& data) {
  CO_TRY(UplinkLines lines, co_await node.service<Uplinks>().report());
  data = std::move(lines);
  co_return Status{};
}

void per_uplink(Samples& m, auto get) {
  for (const Uplinks::Line& line : m.gathered<UplinkLines>()) m.add(get(line), {line.settings->name});
}

constexpr Metric kUplinks[] = {
    {"ringlet_uplink_waiting_rows", "gauge", "uplink", "Rows that the target has not acknowledged.",
     [](Samples& m) { per_uplink(m, [](const auto& u) { return u.report.waiting_rows; }); }},
    {"ringlet_uplink_waiting_bytes", "gauge", "uplink", "Local size of the rows that the target has not acknowledged.",
     [](Samples& m) { per_uplink(m, [](const auto& u) { return u.report.waiting_bytes; }); }},
    {"ringlet_uplink_sent_rows_total", "counter", "uplink", "Rows that the target has acknowledged.",
     [](Samples& m) { per_uplink(m, [](const auto& u) { return u.report.sent_rows; }); }},
    {"ringlet_uplink_sent_bytes_total", "counter", "uplink", "Size of the values that the target has acknowledged.",
     [](Samples& m) { per_uplink(m, [](const auto& u) { return u.report.sent_bytes; }); }},
    {"ringlet_uplink_refused_rows", "gauge", "uplink",
     "Rows that the target rejected, until cleared by `ringlet uplink noted`.",
     [](Samples& m) { per_uplink(m, [](const auto& u) { return u.report.refused_rows; }); }},
    {"ringlet_uplink_lost_rows", "gauge", "uplink",
     "Rows dropped by the backlog's limits or expired in it, until cleared by `ringlet uplink noted`.",
     [](Samples& m) { per_uplink(m, [](const auto& u) { return u.report.losses.rows; }); }},
    {"ringlet_uplink_unsent_deletions", "gauge", "uplink",
     "Deletions that line protocol cannot express, until cleared by `ringlet uplink noted`.",
     [](Samples& m) { per_uplink(m, [](const auto& u) { return u.report.unsent_deletions; }); }},
    {"ringlet_uplink_trouble", "gauge", "uplink", "1 while the uplink has a delivery problem or is stalled.",
     [](Samples& m) {
       per_uplink(m, [](const auto& u) {
         return std::string_view(u.state()) == "waiting" || !u.report.trouble.empty() ? 1 : 0;
       });
     }},
};

void erase_forwarded(Node& node, std::vector<TableRef>& tables) { node.service<Uplinks>().erase_forwarded(tables); }

}  // namespace

std::optional<Finding> uplinks_stuck(const std::vector<std::string>& stalls) {
  if (stalls.empty()) return {};
  return make_finding(
      HealthLevel::warn, "An uplink is stalled.",
      in_a_row(stalls) + ". New rows wait; those that exceed the backlog's age limit are never sent.",
      "`ringlet uplink check NAME` tests the target. The uplink resumes by itself once the connection, table or "
      "permission is there. `ringlet uplink set NAME` corrects its address, login or CA and keeps the backlog. "
      "`ringlet uplink refused NAME` lists rows that keep failing.");
}

std::optional<Finding> uplinks_lack_columns(const std::vector<std::string>& columns) {
  if (columns.empty()) return {};
  return make_finding(HealthLevel::warn, "An uplink's target lacks columns.", in_a_row(columns) + ".",
                      "Add the columns. The uplink then sends the values that the table still holds. Retention by "
                      "`max_age` waits up to a day for that. `ringlet uplink set NAME --columns` leaves columns out.");
}

std::optional<Finding> uplink_losses(const std::vector<std::string>& losses) {
  if (losses.empty()) return {};
  return make_finding(
      HealthLevel::warn, "An uplink did not deliver some rows.",
      in_a_row(losses) +
          ". The target may lack these rows. `ringlet uplink copy NAME` sends those that the tables still hold.",
      "`ringlet uplink` shows the period of the lost rows, and `ringlet uplink refused NAME` lists the "
      "rejected ones. Clear this finding with `ringlet uplink noted NAME`.");
}

std::optional<Finding> uplink_text_as_zero(const std::vector<std::string>& distortions) {
  if (distortions.empty()) return {};
  return make_finding(
      HealthLevel::warn, "An uplink's target stores text as 0.",
      in_a_row(distortions) + ". Charts there show a constant instead of the real values.",
      "Leave text out with `ringlet uplink set NAME --omit-text`. `ringlet uplink check NAME` lists the columns.");
}

FeatureSpec uplink_spec() {
  return {
      .add_services = add_uplink_start,
      .entry_kinds = {uplink_entries()},
      .health = {.findings = {{"uplinks_stuck", nullptr, true, "no uplink is stalled any longer"},
                              {"uplinks_lack_columns", nullptr},
                              {"uplink_losses", nullptr},
                              {"uplink_text_as_zero", nullptr}},
                 .survey = survey_uplinks},
      .has_passive_health = true,
      .metrics = {{.heading = "Uplinks",
                   .metrics = kUplinks,
                   .when = "Present only while the node has an uplink.",
                   .applies = [](const MetricSource& m) { return !m.gathered<UplinkLines>().empty(); },
                   .gather = gather_uplinks,
                   .after = "Ring"}},
      .backup = {.erase_copied = erase_forwarded},
  };
}

}  // namespace ringlet
