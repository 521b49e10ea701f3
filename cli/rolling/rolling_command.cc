// The plan and the result go to stdout, progress to stderr. With --json, stdout holds one document, also after a failure.
#include "cli/rolling/rolling_command.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/rolling/restart_operation.h"
#include "cli/rolling/ring_lock.h"
#include "cli/rolling/update_operation.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

using Json = nlohmann::ordered_json;
using State = RollingStep::State;

constexpr uint32_t kSecondsMax = 24 * 3600;

struct Wording {
  const char* action;  // restart
  const char* past;    // restarted
};

Json text_or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

Json step_json(const Ring& ring, const RollingStep& step) {
  const RingNode& node = ring.node(step.node);
  Json outages = Json::array();
  for (const Outage& outage : step.outages)
    outages.push_back({{"kind", name_of(outage.kind)}, {"keyspace", text_or_null(outage.keyspace)}});
  return {{"address", node.address},     {"host_id", to_string(node.id)},       {"data_center", node.data_center},
          {"rack", node.rack},           {"method", text_or_null(step.method)}, {"from", text_or_null(step.from)},
          {"to", text_or_null(step.to)}, {"unavailable", std::move(outages)},   {"state", name_of(step.state)}};
}

void print_plan(const Ring& ring, const std::vector<RollingStep>& steps) {
  const auto or_unknown = [](const std::string& version) { return version.empty() ? "unknown" : version; };
  std::vector<std::vector<std::string>> rows;
  for (const RollingStep& step : steps) {
    const RingNode& node = ring.node(step.node);
    rows.push_back({node.address, node.data_center + "/" + node.rack,
                    step.state == State::skipped ? "skip" : step.method, or_unknown(step.from), or_unknown(step.to)});
  }
  std::fputs(text_table({"node", "location", "method", "from", "to"}, rows).c_str(), stdout);
  for (const RollingStep& step : steps)
    for (const Outage& outage : step.outages)
      std::printf(
          "%s\n",
          printable("unavailable while " + ring.node(step.node).address + " is stopped: " + describe(outage)).c_str());
  std::fflush(stdout);
}

Status plan_and_run(Rolling& rolling, const Ring& ring, const Wording& words, bool prints, bool dry_run) {
  Status planned = rolling.plan();
  if (planned && prints) print_plan(ring, rolling.steps());
  if (planned) planned = rolling.check_outages();
  if (!planned) return fail(Errc::invalid, std::string("no node was ") + words.past + ": " + planned.error().detail);
  if (dry_run) return {};
  if (const Status done = rolling.run(); !done)
    return fail(Errc::io, done.error().detail +
                              ". Fix the cause, then continue by running this command again with --nodes " +
                              remaining_nodes(ring, rolling.steps()));
  const auto count = std::ranges::count(rolling.steps(), State::done, &RollingStep::state);
  if (prints) std::printf("%s %s\n", words.past, counted(static_cast<uint64_t>(count), "node").c_str());
  return {};
}

using MakeOperation = std::function<Result<std::unique_ptr<NodeOperation>>(const RingClient&)>;

Status roll(const AdminOptions& admin, const RollingOptions& options, const Wording& words, const MakeOperation& make,
            Json& nodes) {
  TRY(const RingClient ring, RingClient::connect(admin.address));
  TRY(const auto operation, make(ring));
  RingLock lock(ring);
  if (!options.dry_run) TRY_STATUS(lock.acquire());
  Rolling rolling(ring, *operation, options);
  const Status done = plan_and_run(rolling, *ring.ring(), words, !admin.json, options.dry_run);
  for (const RollingStep& step : rolling.steps()) nodes.push_back(step_json(*ring.ring(), step));
  return done;
}

int run(const AdminOptions& admin, const RollingFlags& flags, const Wording& words, const MakeOperation& make) {
  const RollingOptions& options = flags.options;
  for (const Argument* flag : flags.all)  // an unset shell variable must not select every node
    if (flag->is_given() && flag->name() == "--nodes" && options.nodes.empty())
      return wrong_usage("--nodes names no node");
  json_misfit = [] {
    std::exit(fail_with({Errc::protocol, "a node sent a response that this version does not understand"}));
  };
  Json nodes = Json::array();
  const Status done = roll(admin, options, words, make, nodes);
  if (admin.json) {
    const Json result = {{"action", words.action},
                         {"dry_run", options.dry_run},
                         {"nodes", std::move(nodes)},
                         {"error", done ? Json() : Json(done.error().detail)}};
    std::printf("%s\n", result.dump(2, ' ', false, Json::error_handler_t::replace).c_str());
  }
  return done ? kDone : fail_with(done.error());
}

}  // namespace

void add_rolling_flags(Verb& verb, RollingFlags& flags) {
  RollingOptions& options = flags.options;
  flags.all = {
      verb.add_flag("--dry-run", options.dry_run, "check the nodes and show the plan, but change nothing"),
      verb.add_option("--nodes", &options.nodes, "only these nodes: addresses or host IDs, separated by commas")
          ->type_name("LIST"),
      verb.add_flag("--allow-unavailable", options.allow_unavailable,
                    "proceed although a quorum is lost while a node is stopped"),
      verb.add_option("--command", &flags.command,
                      "restart each node with this shell command, which finds the node's address in $RINGLET_NODE")
          ->type_name("COMMAND"),
      verb.add_option("--pause", &options.pause_s, "time for drivers to reconnect after each node")
          ->type_name("SECONDS")
          ->between(0, kSecondsMax),
      verb.add_option("--timeout", &options.timeout_s, "how long to wait for each node to return, and for its hints")
          ->type_name("SECONDS")
          ->between(1, kSecondsMax)};
}

int run_rolling_restart(const AdminOptions& admin, const RollingFlags& flags) {
  return run(admin, flags, {"restart", "restarted"}, [&flags](const RingClient& ring) {
    return Result<std::unique_ptr<NodeOperation>>(
        std::make_unique<RestartOperation>(ring, flags.command, flags.options.timeout_s));
  });
}

int run_rolling_update(const AdminOptions& admin, const RollingFlags& flags, const std::string& file) {
  return run(admin, flags, {"update", "updated"},
             [&](const RingClient& ring) { return UpdateOperation::open(ring, file, flags.options.timeout_s); });
}

}  // namespace ringlet::cli
