// Every secret can be read from a file, which keeps it out of the shell's history.
#include "cli/commands/alert_destinations.h"

#include <cstdio>

#include "cli/commands/alert_text.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

constexpr AlertFlag kDestinationFlags[] = {
    {"--url", "URL", "url", "the destination's URL: http://, https://, smtp:// or smtps://"},
    {"--url-file", "FILE", "url", "read the URL from this file, to keep it out of the shell's history"},
    {"--format", "FORMAT", "format", "what the destination receives (default: json)"},
    {"--authorization-file", "FILE", "authorization",
     "file with the value of the Authorization header, such as Bearer TOKEN"},
    {"--mail-from", "ADDRESS", "mail_from", "the sender of e-mail (default: --mail-user, if that is an address)"},
    {"--mail-user", "NAME", "mail_user", "the login at the mail server"},
    {"--mail-password-file", "FILE", "password", "file with the password of --mail-user"},
    {"--mail-tls", "MODE", "mail_tls", "off allows a relay without TLS, which gets no login (default: required)"},
    {"--chat-id", "ID", "chat_id", "the chat for --format telegram"},
    {"--template-file", "FILE", "template", "file with a JSON body that has placeholders such as {{text}}"},
    {"--hold", "DURATION", "hold_seconds", "the shortest time that Alertmanager sees an alert firing (default: 1m)"},
    {"--ca", "FILE", "ca", "the destination's CA or its own certificate, in PEM (default: the system's CAs)"},
};

int list_destinations(const AlertWork& work) { return show(work, get(work), alert_destinations_text); }

int store_destination(const AlertWork& work) {
  if (work.has("--url") == work.has("--url-file") && (work.has("--url") || !work.body.contains("change")))
    return wrong_usage("specify either --url or --url-file");
  const Json format = work.action == "heartbeat" ? Json{{"format", "heartbeat"}} : Json::object();
  return show(work, send(work, "POST", "/destinations", format), alert_destinations_text);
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

void add_destination_flags(Verb& verb, AlertWork& work) {
  work.add_flags(verb, kDestinationFlags);
  verb.find("--format")
      ->one_of({"json", "text", "alertmanager", "email", "template", "slack", "discord", "teams", "google-chat",
                "telegram"});
  verb.find("--mail-tls")->one_of({"required", "off"});
  verb.add_option("--mail-to", &work.mail_to, "the recipients of e-mail, separated by commas")->type_name("ADDRESSES");
  verb.add_flag("--accept-any-2xx", work.accepts_any_2xx,
                "count every 2xx response as a delivery, even a web page or a refusal");
  verb.add_flag("--no-accept-any-2xx", work.needs_confirmation, "retry again unless the response confirms the message");
  verb.find("--accept-any-2xx")->excludes(verb.find("--no-accept-any-2xx"));
}

void add_destination_actions(Verb& verb, const std::shared_ptr<AlertWork>& work) {
  const std::string receiver = "--url --url-file --authorization-file --ca --accept-any-2xx";
  const std::string messages =
      receiver +
      " --format --mail-from --mail-to --mail-user --mail-password-file --mail-tls --chat-id --template-file --hold";
  verb.add_actions(
      work, {{"heartbeat", "[NAME " + receiver + " --every --replace]",
              "request a URL regularly while the node is healthy", store_destination},
             {"destination list", "", "list the destinations", list_destinations, "destination"},
             {"destination add", "NAME [" + messages + " --replace]", "add a receiver of messages", store_destination},
             {"destination set", "NAME [" + messages + " --every --no-accept-any-2xx]",
              "change the given settings of a destination or heartbeat", store_destination},
             {"destination remove", "NAME", "remove a destination that no rule uses", remove_destination},
             {"destination test", "NAME", "send a test message", test_destination, "test"},
             {"destination pause", "NAME", "stop sending to a destination", set_paused, "pause"},
             {"destination resume", "NAME", "continue sending to a destination", set_paused, "resume"},
             {"destination attempts", "NAME", "show a destination's last deliveries", list_attempts, "attempts"}});
}

}  // namespace ringlet::cli
