// The method is chosen again before each restart: once the contact node is upgraded, it relays requests that it could not relay before.
#include "cli/rolling/restart_operation.h"

#include "cli/client/child_process.h"
#include "core/base/json.h"

namespace ringlet::cli {

using Json = nlohmann::json;

void RestartOperation::choose_method(RollingStep& step, const RingSurvey& survey) const {
  step.from = survey.programs[step.node.raw];
  step.method = !command_.empty() ? "command" : survey.nodes[step.node.raw].run ? "request" : "manual";
}

Status RestartOperation::request(RollingStep& step, const std::string& body) const {
  TRY(const std::string response, ring_.ask(step.node, "POST", "/restart", body));
  step.to = Json::parse(response).at("program");
  return {};
}

Status RestartOperation::run_command(const RingNode& node) const {
  report_progress("  running the command");
  const auto outcome =
      run_child({.arguments = {"/bin/sh", "-c", command_},
                 .environment = {"RINGLET_NODE=" + node.address, "RINGLET_NODE_ID=" + to_string(node.id)},
                 .timeout_s = timeout_s_,
                 .capture = false});
  if (!outcome) return fail(Errc::io, "/bin/sh cannot be run: " + outcome.error().detail);
  if (!outcome->failure.empty()) return fail(Errc::io, "the command " + outcome->failure);
  return {};
}

Status RestartOperation::plan(RollingStep& step, const RingSurvey& survey) {
  choose_method(step, survey);
  return step.method == "request" ? request(step, R"({"dry_run": true})") : Status{};
}

Status RestartOperation::begin(RollingStep& step, const RingSurvey& survey) {
  choose_method(step, survey);
  const RingNode& node = ring_.ring()->node(step.node);
  if (step.method == "command") return run_command(node);
  if (step.method == "manual") {
    report_progress(
        "  Restart node " + node.address +
        " now, with SIGTERM (for example `systemctl restart ringlet`). It cannot be restarted by a request.");
    return {};
  }
  TRY_STATUS(request(step, Json{{"run", survey.nodes[step.node.raw].run.value_or("")}}.dump()));
  report_progress("  restarting into version " + step.to);
  return {};
}

Status RestartOperation::verify(RollingStep& step, const RingSurvey& survey) {
  if (!survey.nodes[step.node.raw].run) return {};
  const std::string& running = survey.programs[step.node.raw];
  if (step.method != "request") step.to = running;
  if (running == step.to) return {};
  return fail(Errc::io, "the node runs version " + running + " instead of " + step.to + ". See its log");
}

}  // namespace ringlet::cli
