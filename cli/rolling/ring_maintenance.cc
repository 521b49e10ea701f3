// Starts the work through the contact node's relay, and polls for its end.
#include "cli/rolling/ring_maintenance.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cli/command.h"
#include "cli/rolling/interrupt_note.h"
#include "cli/rolling/ring_client.h"
#include "cli/rolling/ring_lock.h"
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
  std::string older;
  for (RollingStep& step : steps) {
    const RingNode& node = client.ring()->node(step.node);
    if (node.tokens.empty() || !survey.nodes[step.node.raw].up) {
      step.state = node.tokens.empty() ? State::skipped : State::failed;
    } else if (const auto asked = ask_maintenance(client, step.node, "GET", "", ""); !asked) {
      if (asked.error().code != Errc::not_found) return fail(asked.error());
      older += (older.empty() ? "" : ", ") + node.address;
    }
  }
  if (older.empty()) return steps;
  return fail(Errc::invalid, "a release without --ring runs on " + older +
                                 ": upgrade it, or run the command there and name the other nodes with --nodes");
}

// Empty if no node is busy with maintenance.
std::string busy_node(const RingClient& client, const RingSurvey& survey) {
  for (size_t i = 0; i < survey.nodes.size(); ++i) {
    const NodeIndex node{static_cast<uint16_t>(i)};
    if (!survey.nodes[i].up) continue;
    if (const auto state = ask_maintenance(client, node, "GET", "", ""); state && state->at("running").is_object())
      return "node " + client.ring()->node(node).address + " is busy with " + progress_of(state->at("running"));
  }
  return {};
}

// Returns the ring's lock, under which the ring was found idle. The caller holds it until its work has begun, so two commands cannot both
// find the ring idle. It is not held for longer, because it also excludes backups.
// The limit only keeps a script from waiting for ever behind work that is stuck.
Result<std::unique_ptr<RingLock>> wait_for_turn(const RingClient& client, const RingSurvey& survey) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::hours(24);
  for (PollPace pace;;) {
    std::string obstacle = busy_node(client, survey);
    if (obstacle.empty()) {
      auto lock = std::make_unique<RingLock>(client);
      const Status held = lock->try_acquire();
      obstacle = held ? busy_node(client, survey) : held.error().detail;
      if (obstacle.empty()) return lock;
    }
    if (std::chrono::steady_clock::now() > end) return fail(Errc::timeout, "after a day, " + obstacle);
    pace.wait("waiting: " + obstacle);
  }
}

// Returns the tables that were done.
Result<Json> maintain_node(const RingClient& client, NodeIndex node, Json request, std::unique_ptr<RingLock> turn) {
  constexpr std::chrono::seconds kSilenceMax{60};
  std::random_device random;
  std::string id;
  for (int part = 0; part < 4; ++part) id += std::to_string(random());
  request["id"] = id;
  TRY(Json state,
      ask_maintenance(client, node, "POST", "", request.dump(-1, ' ', false, Json::error_handler_t::replace)));
  auto heard = std::chrono::steady_clock::now();
  const std::string silence =
      "no response from this node through node " + client.ring()->node(client.contact()).address;
  bool responds = true;
  for (PollPace pace; state.at("state") == "running";) {
    if (state.at("running").is_object()) turn.reset();
    pace.wait(responds ? progress_of(state.at("running")) : "waiting: " + silence);
    auto newer = ask_maintenance(client, node, "GET", "?id=" + id, "");
    responds = newer.has_value();
    if (!responds && std::chrono::steady_clock::now() - heard > kSilenceMax)
      return fail(newer.error().code, silence + " for a minute (" + newer.error().detail + ")");
    if (!responds) continue;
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
    const InterruptNote note(
        "interrupted. Work that has begun on a node goes on, unless you run `ringlet compact --ring --cancel`. To "
        "continue, run this command again with --nodes " +
        remaining_nodes(ring, steps));
    TRY(auto turn, wait_for_turn(client, survey));
    TRY(done[step.node.raw], maintain_node(client, step.node, request, std::move(turn)));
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
