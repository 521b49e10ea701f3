// Every change responds with the whole list of alerts, as the routes of rules do.
#include "net/admin/destination_requests.h"

#include "core/base/json.h"
#include "core/catalog/catalog.h"
#include "core/features/alerts/alerts.h"
#include "core/features/alerts/edits.h"
#include "core/node/node.h"
#include "net/admin/alert_json.h"
#include "net/admin/answers.h"
#include "net/admin/destination_json.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/setup_kind.h"
#include "net/admin/shapes.h"

namespace ringlet::http {
namespace {

constexpr FieldType kDestinationSeconds = field::integer.between(0, uint64_t{3650} * 86400);

enum class DestinationAction : uint8_t { add, remove, pause, test };

Result<Task<Status>> destination_change(Node& node, DestinationAction action, const std::string& name,
                                        const JsonBody& body) {
  auto& service = node.service<alerts::Alerts>();
  if (action == DestinationAction::remove) return service.remove_destination(name);
  if (action == DestinationAction::pause)
    return service.pause_destination(name, flag_of(body, "paused").value_or(true));
  const bool changes = flag_of(body, "change").value_or(false);
  alerts::Destination former;
  if (changes) {
    TRY(former, alerts::find_destination(*node.catalog().entries(), name));
  }
  TRY(alerts::Destination destination, read_alert_destination(body, former));
  return service.add_destination(std::move(destination), changes || flag_of(body, "replace").value_or(false));
}

Task<Result<std::string>> act_on_destination(Node& node, DestinationAction action, const JsonBody& body) {
  auto& service = node.service<alerts::Alerts>();
  const std::string name = string_of(body, "name");
  if (name.empty()) co_return fail(Errc::invalid, "\"name\" is required");
  if (action == DestinationAction::test) {
    CO_TRY(const alerts::Attempt attempt, co_await service.test(name));
    co_return dump(alert_json(attempt));
  }
  CO_TRY(Task<Status> change, destination_change(node, action, name, body));
  CO_TRY_STATUS(co_await std::move(change));
  co_return dump(alert_json(co_await service.overview()));
}

Task<Response> answer_destination(Node& node, DestinationAction action, const Call& call) {
  if (node.find_service<alerts::Alerts>() == nullptr)
    co_return refuse(409, "this node runs no alerts: ask a data node");
  co_return answer(co_await act_on_destination(node, action, call.body));
}

RouteSpec destination_spec(std::string_view method, std::string_view path, std::string_view help,
                           std::string_view example) {
  return RouteSpec(method, path, Need::administrator, help)
      .field("name", field::string.required(), "The destination.")
      .strict()
      .responds(field::object(kAlertsShape))
      .example(example)
      .returns("The same as `GET /api/v1/alerts`.");
}

RouteSpec add_destination_spec() {
  return destination_spec("POST", "/api/v1/alerts/destinations", "Adds a destination or a heartbeat.",
                          R"({"name": "ops", "url": "http://127.0.0.1:9093", "format": "alertmanager"})")
      .field("url", field::string,
             "An `http`, `https`, `smtp` or `smtps` URL, which may contain a login. Required except with `change`.")
      .field("format",
             field::string.one_of(
                 "json|text|alertmanager|heartbeat|email|template|slack|discord|teams|google-chat|telegram"),
             "`json`, `text`, `alertmanager`, `heartbeat`, `email`, `template`, `slack`, `discord`, `teams`, "
             "`google-chat` or `telegram`. Default: `email` for an SMTP URL, `template` with a template, and otherwise "
             "`json`.")
      .field("mail_from", field::string, "The sender's address. Default: `mail_user`, if that is an address.")
      .field("mail_to", field::string.list(), "Up to 20 addresses. Required for `email`.")
      .field("mail_user", field::string, "The login at the mail server.")
      .field("password", field::string, "The password of `mail_user`.")
      .field("mail_tls", field::string.one_of("required|off"),
             "`off` consents to a relay without TLS, which takes no login. Default: `required`.")
      .field("chat_id", field::string, "Required for `telegram`.")
      .field("template", field::string, "A JSON body with placeholders such as `{{text}}`.")
      .field("hold_seconds", kDestinationSeconds,
             "The shortest time that Alertmanager sees an alert firing. Default: 60.")
      .field("accept_any_2xx", field::boolean, "Count every 2xx response as a delivery, even a web page or a refusal.")
      .field("authorization", field::string, "The value of the `Authorization` header.")
      .field("ca", field::string, "The CA to trust, or the server's own certificate, in PEM. Default: the system's.")
      .field("every_seconds", kDestinationSeconds, "A heartbeat's interval. Default: 60.")
      .field("change", field::boolean, "Change only the given settings of an existing destination.")
      .field("replace", field::boolean, "Replace a destination of this name, and keep its queue.");
}

JsonBody stored_destinations(const CatalogState& state) {
  JsonBody all = JsonBody::array();
  for (const alerts::Destination& one : alerts::destinations_in(*state.entries))
    all.push_back(destination_with_secrets(one));
  return all;
}

Status put_destination(setup::Draft& draft, const JsonBody& body) {
  TRY(alerts::Destination destination, read_alert_destination(body));
  TRY_STATUS(require_format(draft.format(), format_needed_by(destination), "such a destination"));
  const auto former = alerts::find_destination(draft.entries(), destination.name);
  destination.id = draft.new_id();
  destination.is_paused = former && former->is_paused;
  return draft.set(alerts::plan_destination(draft.entries(), std::move(destination), true));
}

Status remove_listed_destination(setup::Draft& draft, const JsonBody& listed) {
  return draft.set(alerts::plan_destination_removal(draft.entries(), string_of(listed, "name")));
}

bool discards_queue(const JsonBody& before, const JsonBody& after) {
  return string_of(before, "format") != "heartbeat" && (after.is_null() || string_of(after, "format") == "heartbeat");
}

}  // namespace

SetupKind alert_destination_kind() {
  return {.section = "alert_destination",
          .path = "/api/v1/alerts/destinations",
          .prefix = alerts::kDestinationPrefix,
          .fields = add_destination_spec().fields,
          .key = {"name"},
          .actions = {"change", "replace"},
          .secrets = {"authorization", "password"},
          .sensitive = {"url", "template"},
          .addresses = {"url"},
          .list = stored_destinations,
          .put = put_destination,
          .remove = remove_listed_destination,
          .discards = discards_queue};
}

void add_alert_destination_routes(Routes& routes, Node& node) {
  const auto add = [&](DestinationAction action, const RouteSpec& spec) {
    routes.add_for_caller(
        spec, [&node, action](const Call& call, const Identity&) { return answer_destination(node, action, call); });
  };
  add(DestinationAction::add, add_destination_spec());
  add(DestinationAction::pause,
      destination_spec("POST", "/api/v1/alerts/destinations/pause", "Pauses or resumes a destination.",
                       R"({"name": "ops", "paused": false})")
          .field("paused", field::boolean, "Default: true."));
  add(DestinationAction::test, destination_spec("POST", "/api/v1/alerts/destinations/test",
                                                "Sends a test message from this node.", R"({"name": "ops"})")
                                   .responds(field::object(kAttemptShape))
                                   .returns("The attempt, even if it failed: `time_ms`, `took_ms`, `key`, `changes`, "
                                            "`status`, `delivered` and `error`."));
  add(DestinationAction::remove, destination_spec("DELETE", "/api/v1/alerts/destinations",
                                                  "Removes a destination that no rule uses.", R"({"name": "ops"})"));
}

}  // namespace ringlet::http
