// Starts the work through the contact node's relay, and polls for its end.
#include "cli/rolling/ring_maintenance.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cli/command.h"
#include "cli/rolling/ring_client.h"
#include "cli/rolling/rolling.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

using Json = nlohmann::json;
using State = RollingStep::State;

constexpr const char* kMaintenanceRoute = "/maintenance";

// Sleeps a little longer each time, and says every ten seconds what it waits for.
class PollPace {
 public:
  void wait(const std::string& news) {
    if (Clock::now() >= report_at_) {
      report_progress("  " + news);
      report_at_ = Clock::now() + kNewsEvery;
    }
    std::this_thread::sleep_for(pause_);
    pause_ = std::min(2 * pause_, kPauseMax);
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kNewsEvery{10};
  static constexpr std::chrono::milliseconds kPauseMax{500};
  std::chrono::milliseconds pause_{10};
  Clock::time_point report_at_ = Clock::now() + kNewsEvery;
};

Result<Json> ask_maintenance(const RingClient& ring, NodeIndex node, const char* method, const std::string& query,
                             const std::string& body) {
  TRY(const std::string response, ring.ask(node, method, kMaintenanceRoute + query, body));
  Json json = Json::parse(response, nullptr, false);
  if (!json.is_object()) return fail(Errc::protocol, "the node's response is not a JSON object");
  return json;
}

std::string progress_of(const Json& running) {
  if (!running.is_object()) return "starting";
  return running.at("what").get<std::string>() + ", " + running.at("tables_done").dump() + " of " +
         running.at("tables").dump() + " tables done";
}

// Nodes without rows are skipped, and those that are down have failed.
Result<std::vector<RollingStep>> plan_maintenance(const RingClient& client, const RingSurvey& survey,
                                                  const std::string& names) {
  json_misfit = [] {
    std::exit(fail_with({Errc::protocol, "a node sent a response that this version does not understand"}));
  };
  TRY(auto steps, select_steps(client, survey, names));
  for (RollingStep& step : steps) {
    const RingNode& node = client.ring()->node(step.node);
    if (node.tokens.empty() || !survey.nodes[step.node.raw].up) {
      step.state = node.tokens.empty() ? State::skipped : State::failed;
    } else if (const auto asked = ask_maintenance(client, step.node, "GET", "", ""); !asked) {
      if (asked.error().code != Errc::not_found) return fail(asked.error());
      return fail(Errc::invalid, "node " + node.address +
                                     " runs a release without --ring: upgrade it, or run the command there and name "
                                     "the other nodes with --nodes");
    }
  }
  return steps;
}

// The limit only keeps a script from waiting for ever behind work that is stuck.
Status wait_for_turn(const RingClient& client, const RingSurvey& survey) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::hours(24);
  for (PollPace pace;;) {
    std::string obstacle;
    for (size_t i = 0; i < survey.nodes.size() && obstacle.empty(); ++i) {
      const NodeIndex node{static_cast<uint16_t>(i)};
      if (!survey.nodes[i].up) continue;
      if (const auto state = ask_maintenance(client, node, "GET", "", ""); state && state->at("running").is_object())
        obstacle = "node " + client.ring()->node(node).address + " is busy with " + progress_of(state->at("running"));
    }
    if (obstacle.empty()) return {};
    if (std::chrono::steady_clock::now() > end) return fail(Errc::timeout, "after a day, " + obstacle);
    pace.wait("waiting: " + obstacle);
  }
}

// Returns the tables that were done.
Result<Json> maintain_node(const RingClient& client, NodeIndex node, Json request) {
  constexpr std::chrono::seconds kSilenceMax{60};
  std::random_device random;
  std::string id;
  for (int part = 0; part < 4; ++part) id += std::to_string(random());
  request["id"] = id;
  TRY(Json state,
      ask_maintenance(client, node, "POST", "", request.dump(-1, ' ', false, Json::error_handler_t::replace)));
  auto heard = std::chrono::steady_clock::now();
  for (PollPace pace; state.at("state") == "running";) {
    pace.wait(progress_of(state.at("running")));
    auto newer = ask_maintenance(client, node, "GET", "?id=" + id, "");
    if (!newer && std::chrono::steady_clock::now() - heard > kSilenceMax) return newer;
    if (!newer) continue;
    state = *std::move(newer);
    heard = std::chrono::steady_clock::now();
  }
  if (state.at("state") == "done") return state.at("result").at("done");
  if (state.at("state") == "failed") return fail(Errc::io, state.at("result").at("error").get<std::string>());
  return fail(Errc::io, "the node restarted before it had finished");
}

Status name_remaining(const Ring& ring, const std::vector<RollingStep>& steps, const Status& rolled) {
  const std::string remaining = remaining_nodes(ring, steps);
  if (remaining.empty()) return {};
  const std::string cause =
      rolled ? "the nodes that are down were left out. Start them" : rolled.error().detail + ". Fix the cause";
  return fail(Errc::io, cause + ", then continue by running this command again with --nodes " + remaining);
}

}  // namespace

Status maintain_ring(const AdminAddress& contact, const std::string& names, const Json& request, Json& nodes,
                     const std::function<void(const Json& done)>& on_done) {
  TRY(const RingClient client, RingClient::connect(contact));
  TRY(const RingSurvey survey, client.survey());
  TRY(auto steps, plan_maintenance(client, survey, names));
  const Ring& ring = *client.ring();
  std::map<uint16_t, Json> done;
  const Status rolled = run_steps(ring, steps, [&](const RollingStep& step) -> Status {
    TRY_STATUS(wait_for_turn(client, survey));
    TRY(done[step.node.raw], maintain_node(client, step.node, request));
    on_done(done[step.node.raw]);
    return {};
  });
  for (const RollingStep& step : steps)
    nodes.push_back({{"address", ring.node(step.node).address},
                     {"host_id", to_string(ring.node(step.node).id)},
                     {"state", name_of(step.state)},
                     {"done", step.state == State::done ? done[step.node.raw] : Json::array()}});
  return name_remaining(ring, steps, rolled);
}

Result<std::string> cancel_ring_maintenance(const AdminAddress& contact, const std::string& names) {
  TRY(const RingClient client, RingClient::connect(contact));
  TRY(const RingSurvey survey, client.survey());
  TRY(const auto steps, plan_maintenance(client, survey, names));
  Json cancelled = Json::array();
  for (const RollingStep& step : steps) {
    if (step.state != State::pending) continue;
    TRY(const Json response, ask_maintenance(client, step.node, "POST", "", R"({"action": "cancel"})"));
    for (const Json& what : response.at("cancelled"))
      cancelled.push_back(what.get<std::string>() + " on " + client.ring()->node(step.node).address);
  }
  return Json{{"cancelled", std::move(cancelled)}}.dump() + "\n";
}

}  // namespace ringlet::cli
