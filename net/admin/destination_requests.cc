// Every change responds with the whole list of alerts, as the routes of rules do.
#include "net/admin/destination_requests.h"

#include "core/catalog/catalog.h"
#include "core/features/alerts/alerts.h"
#include "core/features/alerts/edits.h"
#include "core/features/alerts/mail.h"
#include "core/node/node.h"
#include "net/admin/alert_json.h"
#include "net/admin/answers.h"
#include "net/admin/rules/alert_destination.h"
#include "net/admin/rules/put.h"
#include "net/client/alert_sender.h"

namespace ringlet::http {
namespace {

// Without a format, the URL or a template decides. A new format does not keep the settings of the former one.
void begin_destination(const JsonBody& body, alerts::Destination& destination) {
  using enum alerts::Format;
  alerts::Destination given = destination;
  read_into(given, body);
  if (string_of(body, "format").empty()) {
    if (given.format == email && body.contains("url")) given.format = json;
    if (!string_of(body, "template").empty()) given.format = templated;
    if (alerts::is_mail_url(string_of(body, "url"))) given.format = email;
  }
  if (given.format == destination.format) return;
  destination.format = given.format;
  destination.addressing = {};
  destination.hold_ms = alerts::kDefaultHoldMillis;
  if (given.format == email) destination.accepts_any_2xx = false;
}

Status complete_destination(JsonBody& body, const alerts::Destination& former, alerts::Destination& destination) {
  alerts::Addressing& addressing = destination.addressing;
  if (destination.url.empty()) return invalid("\"url\" must be an HTTP, HTTPS or SMTP URL");
  TRY_STATUS(client::prepare_destination(destination));
  if (!body.contains("mail_tls") && destination.url != former.url)
    addressing.is_without_tls = false;  // the consent was for one server
  if (addressing.mail_from.empty() && alerts::is_mail_address(addressing.mail_user))
    addressing.mail_from = addressing.mail_user;
  return {};
}

constexpr Editing<alerts::Destination> kDestinationEditing{
    .begin = begin_destination,
    .complete = complete_destination,
    .servers = [](const alerts::Destination& destination) { return std::vector{masked_url(destination.url)}; },
    .new_server_advice = "give one for the new URL, or add the destination with --replace"};

enum class DestinationAction : uint8_t { add, remove, pause, test };

Result<Task<Status>> destination_change(Node& node, DestinationAction action, const std::string& name,
                                        const JsonBody& body) {
  auto& service = node.service<alerts::Alerts>();
  if (action == DestinationAction::remove) return service.remove_destination(name);
  if (action == DestinationAction::pause)
    return service.pause_destination(name, flag_of(body, "paused").value_or(true));
  const bool changes = flag_of(body, "change").value_or(false);
  TRY(const alerts::Destination former,
      changes ? alerts::find_destination(*node.catalog().entries(), name) : alerts::Destination{});
  TRY(alerts::Destination destination, put(kDestinationEditing, body, former));
  return service.add_destination(std::move(destination), changes || flag_of(body, "replace").value_or(false));
}

Task<Result<std::string>> act_on_destination(Node& node, DestinationAction action, const JsonBody& body) {
  auto& service = node.service<alerts::Alerts>();
  const std::string name = string_of(body, "name");
  if (name.empty()) co_return fail(Errc::invalid, "\"name\" is required");
  if (action == DestinationAction::test) {
    CO_TRY(const alerts::Attempt attempt, co_await service.test(name));
    co_return attempt_json(attempt);
  }
  CO_TRY(Task<Status> change, destination_change(node, action, name, body));
  CO_TRY_STATUS(co_await std::move(change));
  co_return alerts_json(co_await service.overview());
}

Task<Response> answer_destination(Node& node, DestinationAction action, const Call& call) {
  if (node.find_service<alerts::Alerts>() == nullptr)
    co_return refuse(409, "this node runs no alerts: ask a data node");
  co_return answer(co_await act_on_destination(node, action, call.body));
}

Status put_destination(setup::Draft& draft, const JsonBody& body) {
  TRY(alerts::Destination destination, put(kDestinationEditing, body));
  TRY_STATUS(require_format(draft.format(), format_needed_by(destination), "such a destination"));
  const auto former = alerts::find_destination(draft.entries(), destination.name);
  destination.id = draft.new_id();
  destination.is_paused = former && former->is_paused;
  return draft.set(alerts::plan_destination(draft.entries(), std::move(destination), true, draft.room()));
}

Status remove_listed_destination(setup::Draft& draft, const JsonBody& listed) {
  return draft.set(alerts::plan_destination_removal(draft.entries(), string_of(listed, "name")));
}

bool discards_queue(const JsonBody& before, const JsonBody& after) {
  return string_of(before, "format") != "heartbeat" && (after.is_null() || string_of(after, "format") == "heartbeat");
}

}  // namespace

SetupKind alert_destination_kind() {
  return declared_kind<alerts::Destination>(
      {.section = "alert_destination",
       .noun = "the alert destination",
       .path = "/api/v1/alerts/destinations",
       .prefix = alerts::kDestinationPrefix,
       .example = R"({"name": "ops", "url": "http://127.0.0.1:9093", "format": "alertmanager"})",
       .key_example = R"({"name": "ops"})",
       .listing = alerts_type(),
       .list = [](const CatalogState& state) { return stored_json(alerts::destinations_in(*state.entries)); },
       .put = put_destination,
       .remove = remove_listed_destination,
       .discards = discards_queue});
}

void add_alert_destination_routes(Routes& routes, Node& node) {
  const SetupKind kind = alert_destination_kind();
  const auto add = [&](DestinationAction action, RouteSpec spec) {
    if (action != DestinationAction::test) spec.returns("The same as `GET /api/v1/alerts`.");
    routes.add(spec.strict().hides_rejected_input(),
               [&node, action](const Call& call) { return answer_destination(node, action, call); });
  };
  add(DestinationAction::add, kind.add_route("Adds a destination or a heartbeat."));
  add(DestinationAction::pause,
      kind.key_route("POST", "/api/v1/alerts/destinations/pause", "change", "Pauses or resumes a destination.")
          .field("paused", field::boolean, "Default: true.")
          .example(R"({"name": "ops", "paused": false})"));
  add(DestinationAction::test,
      kind.key_route("POST", "/api/v1/alerts/destinations/test", "test", "Sends a test message from this node.")
          .responds(attempt_type())
          .returns("The attempt, even if it failed: `time_ms`, `took_ms`, `key`, `changes`, "
                   "`status`, `delivered` and `error`."));
  add(DestinationAction::remove, kind.remove_route("Removes a destination that no rule uses."));
}

}  // namespace ringlet::http
