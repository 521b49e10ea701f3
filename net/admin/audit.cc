// The routes of rules bring their words, and two tables have the others. A path or a declared member without words is logged by its name.
#include "net/admin/audit.h"

#include <algorithm>
#include <ranges>

#include "core/base/json.h"
#include "core/features/spec/remote_url.h"
#include "core/features/stores/store_address.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/network_settings.h"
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
                            {"POST", "/api/v1/overview/links", "create the display link"},
                            {"DELETE", "/api/v1/overview/links", "revoke the display link"},
                            {"POST", "/api/v1/rollups/recompute", "recompute the roll-up"},
                            {"POST", "/api/v1/tokens", "create the API token"},
                            {"POST", "/api/v1/tokens/device", "create the device token"},
                            {"DELETE", "/api/v1/tokens", "revoke the API token"},
                            {"POST", "/api/v1/mqtt/listener", "change the MQTT listener"},
                            {"POST", "/api/v1/sites", "change the site"},
                            {"POST", "/api/v1/hub", "change the link to the hub"}};

// Work on files, table by table: what tables hold stays as it is. And the pieces of an update: that is told once it is installed.
constexpr std::string_view kUntold[] = {"/api/v1/flush",        "/api/v1/compact", "/api/v1/cleanup",
                                        "/api/v1/upgrade",      "/api/v1/verify",  "/api/v1/firmware/update",
                                        "/api/v1/rollouts/file"};

// Members of a body. Where one is a flag, the words stand for it if it is set; else its value follows them.
struct Member {
  std::string_view name, words;
};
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

std::string what_of(const RouteSpec& spec, const Request& request) {
  if (request.method == "POST" && request.path == "/api/v1/uplinks")
    if (const auto change = uplink_change_in(parse_json(request.body)); !change.empty()) return std::string(change);
  if (!spec.audit_words.empty()) return spec.audit_words;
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
  const std::string host = member("host");  // a user may have put a login before it
  if (item.contains("host"))
    return host.substr(host.rfind('@') + 1) + (item.contains("port") ? " port " + member("port") : "");
  if (!item.contains("table")) return text_of(item);
  std::string text = table_in(item);
  if (const std::string there = member("to_keyspace"); !there.empty() || !member("to_table").empty())
    text += " as " + there + (there.empty() ? "" : ".") + member(member("to_table").empty() ? "table" : "to_table");
  if (const Json columns = item.value("columns", Json()); !columns.empty())
    text += " (" + list_of(columns, text_of) + ")";
  return member("where").empty() ? text : text + " where " + member("where");
}

std::string network_words(const Json& given) {
  Result<NetworkSettings> network = read_network_json(given);
  if (!network) return "";
  if (!network->wifi_password.empty()) network->wifi_password = "***";
  return ", network " + text_of(network_request_json(*network));
}

std::string words_of(const Field& field, const Json& value) {
  const std::string name(field.name);
  if (value.empty() || value == "") return "";
  if (name == "paused" && field.type.marks == 0) return value == true ? ": pause" : ": resume";
  if (name == "certificate" || name == "cert") return ", with a certificate";  // its PEM may contain the private key
  if (name == "network") return network_words(value);
  if (field.type.is(FieldType::kUnlogged) || field.type.is(FieldType::kAction)) return "";
  if (name == "source" || name == "destination") return ", " + name + " " + without_secrets(text_of(value));
  if (name == "url" || field.type.is(FieldType::kUrl)) return ", at " + masked_url(text_of(value));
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

const Field* declared(std::span<const Field> fields, std::string_view name) {
  const auto found = std::ranges::find(fields, name, &Field::name);
  return found == fields.end() ? nullptr : &*found;
}

// The members that the route declares, with their declared types. `others` gets the names of the rest.
Json declared_members_of(const RouteSpec& spec, const Json& body, std::string& others) {
  Json kept = Json::object();
  for (const auto& [name, value] : body.items()) {
    const Field* const field = declared(spec.fields, name);
    if (auto checked = field != nullptr ? checked_value(*field, value) : std::nullopt)
      kept[name] = *std::move(checked);
    else if (!value.is_null() && others.size() < kDetailBytesMax)
      others += (others.empty() ? ", also " : " and ") + shown_name(name);
  }
  return kept;
}

std::string details_of(const RouteSpec& spec, const Json& body) {
  if (!body.is_object()) return "";
  std::string text, others;
  Json json = declared_members_of(spec, body, others);
  if (const std::string name = text_of(json.value("name", Json(""))); !name.empty()) text += " \"" + name + "\"";
  if (const std::string table = table_in(json); !table.empty()) text += " of " + table;
  if (json.value("action", Json()) == "invite" && json.value("replace", Json()) == true) {
    json.erase("replace");
    json["action"] = "invite a replacement";
  }
  for (const char* told : {"name", "keyspace", "table"}) json.erase(told);
  for (const auto& [name, value] : json.items()) text += words_of(*declared(spec.fields, name), value);
  text += others;
  return text.size() > kDetailBytesMax ? text.substr(0, kDetailBytesMax) + "..." : text;
}

// A member that was sent in the URL by mistake is logged too, because it explains the error.
std::string query_words(const RouteSpec& spec, std::string_view query) {
  std::string text;
  for (const auto part : std::views::split(query.substr(0, kDetailBytesMax), '&')) {
    const std::string_view pair(part), name = pair.substr(0, pair.find('='));
    const bool is_logged = declared(spec.parameters, name) != nullptr
                               ? !declared(spec.parameters, name)->type.is(FieldType::kUnlogged)
                               : name == "name" && declared(spec.fields, name) != nullptr;
    text += (text.empty() ? " " : "&") + (is_logged ? std::string(pair) : shown_name(name));
  }
  return text;
}

}  // namespace

std::string audit_text(const RouteSpec& spec, const Request& request, const Identity& who, const Response& response) {
  if (std::ranges::find(kUntold, request.path) != std::end(kUntold)) return "";
  if (request.path == "/api/v1/mqtt/preview") return "";  // it changes nothing, and its body has values
  if (request.path.ends_with("/ring/lock")) return "";    // it is renewed every few seconds
  if (request.path.starts_with(kRelayPrefix) && request.path.ends_with("/firmware/update")) return "";
  std::string text = who.name + " from " + host_of(request.peer) + ": " + what_of(spec, request);
  if (response.status < 400 || spec.logs_rejected_input)
    text += query_words(spec, request.query) + details_of(spec, parse_json(request.body));
  if (response.status < 400) return text;
  const Json json = Json::parse(response.body, nullptr, false);
  const bool says_why = json.is_object() && json.contains("error") && json["error"].is_string();
  return text + ", which failed" + (says_why ? ": " + json["error"].get<std::string>() : "");
}

}  // namespace ringlet::http
