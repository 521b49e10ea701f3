// Two tables have the words. A path or a member that is in neither is told as it was sent: nothing that is added to the API goes untold.
#include "net/admin/audit.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/features/spec/remote_url.h"
#include "core/features/stores/store_address.h"
#include "net/admin/answers.h"
#include "net/admin/relay.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

constexpr size_t kDetailBytesMax = 300;

struct Words {
  std::string_view method, path, what;
};
constexpr Words kWords[] = {{"POST", "/api/v1/snapshots", "take a snapshot"},
                            {"DELETE", "/api/v1/snapshots", "delete the snapshot"},
                            {"POST", "/api/v1/restore", "restore the snapshot"},
                            {"POST", "/api/v1/backups", "set incremental backups"},
                            {"DELETE", "/api/v1/backups", "clear incremental backups"},
                            {"POST", "/api/v1/remote-backups", "take the backup"},
                            {"DELETE", "/api/v1/remote-backups", "delete the backup"},
                            {"POST", "/api/v1/remote-backups/restore", "restore the backup"},
                            {"POST", "/api/v1/remote-backups/verify", "verify the backup"},
                            {"POST", "/api/v1/remote-backups/list", "list backups"},
                            {"POST", "/api/v1/remote-backups/cancel", "cancel the backup job"},
                            {"POST", "/api/v1/remote-backups/schedule", "schedule backups"},
                            {"DELETE", "/api/v1/remote-backups/schedule", "remove the backup schedule"},
                            {"POST", "/api/v1/datasets/follow", "follow the data sets"},
                            {"DELETE", "/api/v1/datasets/follow", "stop following the data sets"},
                            {"POST", "/api/v1/datasets", "load the data set"},
                            {"POST", "/api/v1/datasets/switch", "switch to the data set"},
                            {"POST", "/api/v1/datasets/rollback", "roll back the data set"},
                            {"DELETE", "/api/v1/datasets", "remove the data set"},
                            {"POST", "/api/v1/compaction", "change compaction settings"},
                            {"POST", "/api/v1/timestamps", "reset future timestamps"},
                            {"POST", "/api/v1/clock", "set clock trust"},
                            {"POST", "/api/v1/health/dismiss", "dismiss a finding"},
                            {"POST", "/api/v1/certificates", "change certificates"},
                            {"POST", "/api/v1/firmware", "change the firmware"},
                            {"POST", "/api/v1/firmware/recovery-key", "read the recovery key"},
                            {"POST", "/api/v1/rollouts", "change a rollout"},
                            {"POST", "/api/v1/hub/updates", "set updates from the hub"},
                            {"POST", "/api/v1/invitations", "create a join token"},
                            {"POST", "/api/v1/ring", "remove a node from the ring"},
                            {"POST", "/api/v1/restart", "restart the node"},
                            {"POST", "/api/v1/alerts", "set the alert rule"},
                            {"DELETE", "/api/v1/alerts", "remove the alert rule"},
                            {"POST", "/api/v1/alerts/mute", "mute the alert rule"},
                            {"POST", "/api/v1/alerts/dismiss", "dismiss series of the alert rule"},
                            {"POST", "/api/v1/alerts/destinations", "set the alert destination"},
                            {"DELETE", "/api/v1/alerts/destinations", "remove the alert destination"},
                            {"POST", "/api/v1/alerts/destinations/pause", "change the alert destination"},
                            {"POST", "/api/v1/alerts/destinations/test", "test the alert destination"},
                            {"POST", "/api/v1/overview/tiles", "set the tile"},
                            {"DELETE", "/api/v1/overview/tiles", "remove the tile"},
                            {"POST", "/api/v1/overview/links", "create the display link"},
                            {"DELETE", "/api/v1/overview/links", "revoke the display link"},
                            {"POST", "/api/v1/rollups", "create the roll-up"},
                            {"DELETE", "/api/v1/rollups", "remove the roll-up"},
                            {"POST", "/api/v1/rollups/recompute", "recompute the roll-up"},
                            {"POST", "/api/v1/tokens", "create the API token"},
                            {"POST", "/api/v1/tokens/device", "create the device token"},
                            {"DELETE", "/api/v1/tokens", "revoke the API token"},
                            {"POST", "/api/v1/mqtt", "add an MQTT rule"},
                            {"POST", "/api/v1/mqtt/change", "change an MQTT rule"},
                            {"POST", "/api/v1/mqtt/listener", "change the MQTT listener"},
                            {"POST", "/api/v1/mqtt/sources", "add the MQTT source"},
                            {"POST", "/api/v1/mqtt/sources/change", "change the MQTT source"},
                            {"DELETE", "/api/v1/mqtt/sources", "remove the MQTT source"},
                            {"DELETE", "/api/v1/mqtt", "remove an MQTT rule"},
                            {"POST", "/api/v1/sites", "change the site"},
                            {"POST", "/api/v1/hub", "change the link to the hub"},
                            {"POST", "/api/v1/uplinks", "add the uplink"},
                            {"DELETE", "/api/v1/uplinks", "remove the uplink"}};

// Work on files, table by table: what tables hold stays as it is. And the pieces of an update: that is told once it is installed.
constexpr std::string_view kUntold[] = {"/api/v1/flush",        "/api/v1/compact", "/api/v1/cleanup",
                                        "/api/v1/upgrade",      "/api/v1/verify",  "/api/v1/firmware/update",
                                        "/api/v1/rollouts/file"};

// Members of a body. Where one is a flag, the words stand for it if it is set; else its value follows them.
struct Member {
  std::string_view name, words;
};
// Secrets, members that are not worth a word, and those that what_of() says.
constexpr std::string_view kUnsaid[] = {"cert_key",     "password", "key",   "authority",     "wait",     "paused",
                                        "copy",         "change",   "check", "skip",          "noted",    "run",
                                        "goes_on_with", "token",    "ca",    "authorization", "template", "next"};
constexpr Member kMembers[] = {{"replace", ", replacing the current data"},
                               {"backups", ", with later backups"},
                               {"undo_losses", ", including dropped data"},
                               {"incomplete", ", skipping unreadable data"},
                               {"take_over", ", taking over"},
                               {"dry_run", ": only check"},
                               {"cancel", ": cancel running work"},
                               {"trusted", ": trusted"},
                               {"tls", ", with TLS"},
                               {"create_tables", ", creating missing tables"},
                               {"to", ", target "},
                               {"on", " on"},
                               {"before", " from before the snapshot "},
                               {"action", ": "},
                               {"leaves", ": "},
                               {"accept_data_loss", ", accepting data loss"},
                               {"auto_hours", ": hours to retain automatic snapshots: "},
                               {"bytes_per_second", ": bytes per second: "},
                               {"flash_write_budget", ": bytes per day: "}};

// One route adds an uplink and changes one. The members are tried in the order of uplink_requests.cc.
std::string_view uplink_change_in(const Json& body) {
  if (!body.is_object()) return {};
  if (const Json paused = body.value("paused", Json()); paused.is_boolean())
    return paused == true ? "pause the uplink" : "resume the uplink";
  constexpr Member kActions[] = {{"copy", "copy the stored rows through the uplink"},
                                 {"change", "change the uplink"},
                                 {"check", "check the target of the uplink"},
                                 {"skip", "set aside the failing rows of the uplink"},
                                 {"noted", "clear the losses of the uplink"}};
  for (const Member& action : kActions)
    if (body.value(std::string(action.name), Json()) == true) return action.words;
  return {};
}

std::string what_of(const Request& request) {
  if (request.method == "POST" && request.path == "/api/v1/uplinks")
    if (const auto change = uplink_change_in(parse_json(request.body)); !change.empty()) return std::string(change);
  const auto known = std::ranges::find_if(
      kWords, [&request](const Words& words) { return words.method == request.method && words.path == request.path; });
  if (known != std::end(kWords)) return std::string(known->what);
  if (request.path.starts_with(kRelayPrefix)) return "relay to node " + request.path.substr(kRelayPrefix.size());
  return request.path.substr(request.path.rfind('/') + 1);  // scrub, ...
}

std::string text_of(const Json& value) {
  return value.is_string() ? value.get<std::string>() : value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string table_in(const Json& body) {
  const std::string keyspace = text_of(body.value("keyspace", Json(""))),
                    table = text_of(body.value("table", Json("")));
  return table.empty() ? keyspace : keyspace + "." + table;
}

std::string list_of(const Json& list, std::string (*words)(const Json&)) {
  std::string text;
  for (const Json& item : list) text += (text.empty() ? "" : ", ") + words(item);
  return text;
}

// An uplink's table or a node of its target; anything else as it was sent.
std::string item_words(const Json& item) {
  if (!item.is_object()) return text_of(item);
  const auto member = [&item](const char* name) { return text_of(item.value(name, Json(""))); };
  if (item.contains("host")) return member("host") + (item.contains("port") ? " port " + member("port") : "");
  if (!item.contains("table")) return text_of(item);
  std::string text = table_in(item);
  if (const std::string there = member("to_keyspace"); !there.empty() || !member("to_table").empty())
    text += " as " + there + (there.empty() ? "" : ".") + member(member("to_table").empty() ? "table" : "to_table");
  if (const Json columns = item.value("columns", Json()); !columns.empty())
    text += " (" + list_of(columns, text_of) + ")";
  return member("where").empty() ? text : text + " where " + member("where");
}

std::string words_of(const std::string& name, const Json& value) {
  if (value.empty() || value == "" || std::ranges::find(kUnsaid, name) != std::end(kUnsaid)) return "";
  if (name == "certificate" || name == "cert") return ", with a certificate";  // its PEM may contain the private key
  if (name == "store") return "";                                              // credentials and keys
  if (name == "source" || name == "destination") return ", " + name + " " + without_secrets(text_of(value));
  if (name == "url") return ", at " + masked_url(text_of(value));
  if (name == "as" && value.is_object()) return " as " + table_in(value);
  const auto known = std::ranges::find(kMembers, name, &Member::name);
  const std::string words = known == std::end(kMembers) ? ", " + name + " " : std::string(known->words);
  if (value.is_array()) return words + list_of(value, item_words);
  if (!value.is_boolean()) return words + text_of(value);
  if (value.get<bool>()) return words;
  if (name == "allowed") return ", forbidden";
  if (name == "tls") return ", without TLS";
  return name == "on" ? " off" : name == "trusted" ? ": not trusted" : "";
}

std::string details_of(const std::string& body) {
  Json json = parse_json(body);
  if (!json.is_object()) return "";
  std::string text;
  if (const std::string name = text_of(json.value("name", Json(""))); !name.empty()) text += " \"" + name + "\"";
  if (const std::string table = table_in(json); !table.empty()) text += " of " + table;
  if (const auto network = json.find("network"); network != json.end() && network->is_object())
    for (const auto& [name, value] : network->items())
      if (name.contains("pass")) value = "***";
  if (json.value("action", Json()) == "invite" && json.value("replace", Json()) == true) {
    json.erase("replace");
    json["action"] = "invite a replacement";
  }
  for (const char* told : {"name", "keyspace", "table"}) json.erase(told);
  for (const auto& [name, value] : json.items()) text += words_of(name, value);
  return text.size() > kDetailBytesMax ? text.substr(0, kDetailBytesMax) + "..." : text;
}

// A rejected request about alerts may have a URL in any member.
std::string alert_details(const Request& request, const Response& response) {
  Json body = parse_json(request.body);
  if (response.status >= 400 || !body.is_object()) return "";
  body.erase("replace");
  std::string text = details_of(dump(body));
  if (request.path.ends_with("/pause") || body.contains("paused"))
    text += body.value("paused", Json()) == false ? ": resume" : ": pause";
  return text;
}

}  // namespace

std::string audit_text(const Request& request, const Identity& who, const Response& response) {
  if (std::ranges::find(kUntold, request.path) != std::end(kUntold)) return "";
  if (request.path == "/api/v1/mqtt/preview") return "";  // it changes nothing, and its body has values
  if (request.path.ends_with("/ring/lock")) return "";    // it is renewed every few seconds
  if (request.path.starts_with(kRelayPrefix) && request.path.ends_with("/firmware/update")) return "";
  std::string text = who.name + " from " + host_of(request.peer) + ": " + what_of(request);
  if (request.path.starts_with("/api/v1/alerts") || request.path.starts_with("/api/v1/mqtt/sources"))
    text += alert_details(request, response);
  else
    text += (request.query.empty() ? "" : " " + request.query) + details_of(request.body);
  if (response.status < 400) return text;
  const Json json = Json::parse(response.body, nullptr, false);
  const bool says_why = json.is_object() && json.contains("error") && json["error"].is_string();
  return text + ", which failed" + (says_why ? ": " + json["error"].get<std::string>() : "");
}

}  // namespace ringlet::http
