// A heartbeat is a destination that gets no messages, so it takes only the flags that reach a server.
#include "cli/commands/alert_destinations.h"

#include <cstdio>

#include "cli/commands/alert_text.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

int list_destinations(const AlertWork& work) { return show(work, get(work), alert_destinations_text); }

int store_destination(const AlertWork& work) {
  if (work.has("--url") == work.has("--url-file") && (work.has("--url") || !work.body.contains("change")))
    return wrong_usage("specify either --url or --url-file");
  const Json format = work.action == "heartbeat" ? Json{{"format", "heartbeat"}} : Json::object();
  const auto response = send(work, "POST", "/destinations", format);
  if (work.action != "destination add") return show(work, response, alert_destinations_text);
  return print_answer(response, work.admin.json, [&work](const Json& json) {
    std::fputs(alert_destinations_text(only_entries(json, "destinations", {{"name", work.name}})).c_str(), stdout);
  });
}

int remove_destination(const AlertWork& work) {
  return show(work, send(work, "DELETE", "/destinations"), alert_destinations_text);
}

int set_paused(const AlertWork& work) {
  return show(work, send(work, "POST", "/destinations/pause", {{"paused", work.action.ends_with("pause")}}),
              alert_destinations_text);
}

int list_attempts(const AlertWork& work) {
  const auto response = get(work);
  if (!response) return fail_with(response.error());
  std::string text;
  print_answer(response, false, [&](const Json& overview) {
    for (const Json& destination : overview.at("destinations"))
      if (destination.at("name") == work.name && destination.at("url") != "")
        text = work.admin.json ? destination.dump(2) + "\n" : alert_attempts_text(destination);
  });
  if (text.empty())
    return fail_with(
        {Errc::not_found,
         "there is no destination " + work.name + ", or you are not a superuser: `ringlet alert list` lists them",
         {}});
  std::fputs(text.c_str(), stdout);
  return kDone;
}

int test_destination(const AlertWork& work) {
  const auto response = send(work, "POST", "/destinations/test");
  if (!response) return fail_with(response.error());
  std::string error;
  if (work.admin.json) std::fputs(response->c_str(), stdout);
  print_answer(response, false, [&](const Json& attempt) {
    error = attempt.at("error").get<std::string>();
    if (!error.empty() || work.admin.json) return;
    const int status = attempt.at("status").get<int>();
    std::printf("delivered to %s in %d ms (%s status %d)\n", work.name.c_str(), attempt.at("took_ms").get<int>(),
                status >= 250 ? "SMTP" : "HTTP", status);
  });
  return error.empty() ? kDone : fail_with({Errc::io, "not delivered to " + work.name + ": " + error, {}});
}

}  // namespace

void add_destination_actions(Verb& verb, const std::shared_ptr<AlertWork>& work) {
  const std::string receiver = "--url --url-file --authorization-file --ca --accept-any-2xx";
  const std::string messages = work->destination.names();
  verb.add_actions(
      work, {{"heartbeat", "[NAME " + receiver + " --every --replace]",
              "request a URL regularly while the node is healthy", store_destination},
             {"destination list", "", "list the destinations", list_destinations, "destination"},
             {"destination add", "NAME [" + messages + " --replace]", "add a receiver of messages", store_destination},
             {"destination set", "NAME [" + messages + " --every " + work->destination.opposites() + "]",
              "change the given settings of a destination or heartbeat", store_destination},
             {"destination remove", "NAME", "remove a destination that no rule uses", remove_destination},
             {"destination test", "NAME", "send a test message", test_destination, "test"},
             {"destination pause", "NAME", "stop sending to a destination", set_paused, "pause"},
             {"destination resume", "NAME", "continue sending to a destination", set_paused, "resume"},
             {"destination attempts", "NAME", "show a destination's last deliveries", list_attempts, "attempts"}});
}

}  // namespace ringlet::cli
