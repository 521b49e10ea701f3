// ringlet mqtt: the rules that map MQTT topics to tables, the brokers that feed them, and the messages that were rejected.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/mqtt_source.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/data/time_text.h"

namespace ringlet::cli {
namespace {

struct MqttWork {
  AdminOptions admin;
  std::string action = "list", filter;
  RuleFlags rule, source;
};

// Without the filter.
Result<Json> settings_of(const MqttWork& work) {
  TRY(Json body, work.rule.body());
  const std::string& target = work.rule.text(work.rule.text("--table").empty() ? "--keyspace" : "--table");
  const auto [keyspace, table] = split_name(target);
  if (!keyspace.empty()) body["keyspace"] = keyspace;
  if (!table.empty()) body["table"] = table;
  return body;
}

std::string text_of(const Json& json, const char* name) { return printable(json.at(name).get<std::string>()); }
uint64_t count_of(const Json& json, const char* name) { return json.at(name).get<uint64_t>(); }

std::string shell_quoted(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? "'\\''" : std::string(1, c);
  return quoted + "'";
}

std::string names_in(const Json& rule, const char* member) {
  std::string names;
  for (const Json& name : rule.value(member, Json::array()))
    names += (names.empty() ? "" : ", ") + printable(name.get<std::string>());
  return names;
}

std::string notes_on(const Json& rule, bool has_sources) {
  const std::string filter = text_of(rule, "filter");
  std::string text;
  if (const Json zone = rule.value("time_zone", Json()); zone.is_string() && zone != "" && zone != "UTC")
    text += filter + " reads the member " + text_of(rule, "time_member") + " in " + text_of(rule, "time_zone") + "\n";
  if (const std::string sources = names_in(rule, "sources"); !sources.empty())
    text += filter + " takes messages only from " + sources + "\n";
  if (rule.contains("source_column") && rule.at("source_column") != "")
    text += filter + " stores the source's name as " + text_of(rule, "source_column") + "\n";
  if (const std::string keys = names_in(rule, "key"); !keys.empty())
    text += filter + " tells series apart by " + keys + "\n";
  if (rule.contains("points") && rule.at("points") != "")
    text += filter + " takes its points from " + text_of(rule, "points") + "\n";
  if (rule.value("arrival_time", false)) text += filter + " stores the time of arrival\n";
  if (rule.value("stores_objects_as_text", false))
    text += filter + " stores nested objects as text. For a column per value, run: ringlet mqtt set " +
            shell_quoted(filter) + " --flatten\n";
  if (const auto skipped = rule.value("skipped_members", uint64_t{0}); skipped > 0)
    text += filter + " skipped " + counted(skipped, "member") + ": `ringlet mqtt rejected` shows why\n";
  if (const auto repeats = rule.value("repeats", uint64_t{0}); repeats > 0)
    text += filter + " skipped " + counted(repeats, "retained message") + " that a " +
            (has_sources ? "broker" : "bridge") + " repeated\n";
  if (const auto missing = rule.value("missing_values", uint64_t{0}); missing > 0)
    text += filter + " took unavailable or unknown as a missing value in " + counted(missing, "message") + "\n";
  return text;
}

void print_rules(const Json& json) {
  const auto sources = json.value("sources", uint64_t{0});
  std::vector<std::vector<std::string>> rows;
  for (const Json& rule : json.at("rules"))
    rows.push_back(
        {text_of(rule, "filter"),
         text_of(rule, "keyspace") + "." + (rule.at("table").is_null() ? "MEASUREMENT" : text_of(rule, "table")),
         text_of(rule, "format") + (rule.value("flatten", false) ? ", flattened" : ""),
         grouped(count_of(rule, "stored")), grouped(count_of(rule, "rejected")), text_of(rule, "consistency")});
  std::string text = json.value("created", false) ? "created the table\n" : "";
  text += rows.empty() ? "there are no MQTT rules\n"
                       : text_table({"filter", "table", "format", "stored", "rejected", "consistency"}, rows);
  for (const Json& rule : json.at("rules")) text += notes_on(rule, sources > 0);
  for (const Json& suggestion : json.value("suggestions", Json::array()))
    text += printable(suggestion.get<std::string>()) + "\n";
  if (sources > 0) text += counted(sources, "source") + ": see `ringlet mqtt source list`\n";
  if (json.at("port").is_null() && sources == 0)
    text += "this node does not listen for MQTT: start it with --mqtt-port 1883, or run `ringlet mqtt source add`\n";
  if (!json.at("port").is_null())
    text += "port " + std::to_string(count_of(json, "port")) + ": " +
            counted(count_of(json, "connections"), "connection") + ", " + counted(count_of(json, "stored"), "message") +
            " stored, " + grouped(count_of(json, "rejected")) + " rejected\n";
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
  for (const Json& warning : json.value("warnings", Json::array()))
    std::fprintf(stderr, "warning: %s\n", printable(warning.get<std::string>()).c_str());
}

void print_rejected(const Json& json) {
  std::string text = counted(count_of(json, "rejected"), "message") + " rejected since the node started\n";
  for (const Json& message : json.at("messages"))
    text += "\n" + timestamp_text(message.at("time").get<int64_t>()) + "  " + text_of(message, "topic") +
            "\n  from:    " + text_of(message, "client") + " at " + text_of(message, "address") + " as " +
            text_of(message, "role") + "\n  payload: " + text_of(message, "payload") + " (" +
            counted(count_of(message, "payload_bytes"), "byte") + ")\n  reason:  " + text_of(message, "reason") + "\n";
  std::fputs(text.c_str(), stdout);
}

int list(const MqttWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/mqtt"), work.admin.json, print_rules);
}

int list_rejected(const MqttWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/mqtt/rejected"), work.admin.json, print_rejected);
}

int send_rule(const MqttWork& work, const char* method, const char* path, const Json& settings) {
  Json rule{{"filter", work.filter}};
  rule.update(settings);
  const std::string body = rule.dump(-1, ' ', false, Json::error_handler_t::replace);
  return print_answer(ask_admin(work.admin.address, method, path, body), work.admin.json, [&work](const Json& json) {
    print_rules(work.action == "add" ? only_entries(json, "rules", {{"filter", work.filter}}) : json);
  });
}

constexpr const char* kOneTarget = "specify either --table KEYSPACE.TABLE or, for line protocol, --keyspace KEYSPACE";

bool has_one_target(const MqttWork& work) {
  const std::string &whole = work.rule.text("--table"), &only_keyspace = work.rule.text("--keyspace");
  const auto [keyspace, table] = split_name(whole);
  return only_keyspace.empty() ? !keyspace.empty() && !table.empty() : whole.empty() && !only_keyspace.contains('.');
}

// An older node would ignore the settings that it does not know, and store other columns.
Status check_release(const MqttWork& work) {
  const RuleFlags& flags = work.rule;
  const bool names_series = flags.has("--arrival-time") || flags.has("--key") || !flags.text("--points").empty();
  const bool names_source = flags.has("--source") || flags.has("--source-column");
  if (!names_source && !names_series && !flags.has("--flatten") && flags.text("--time-zone").empty()) return {};
  TRY(const auto answer, ask_admin(work.admin.address, "GET", "/api/v1/mqtt"));
  const Json rules = Json::parse(answer, nullptr, false);
  if (names_source && !rules.contains("missing_values"))
    return fail(Errc::invalid, "the node's release has neither --source nor --source-column: upgrade it first");
  if (rules.contains(names_series ? "suggestions" : "skipped_members")) return {};
  return fail(Errc::invalid, names_series
                                 ? "the node's release lacks --key, --points and --arrival-time: upgrade it first"
                                 : "the node's release has neither --flatten nor --time-zone: upgrade it first");
}

int send_settings(const MqttWork& work, const char* path) {
  const Result<Json> settings = settings_of(work);
  if (!settings) return fail_with(settings.error());
  if (const Status known = check_release(work); !known) return fail_with(known.error());
  return send_rule(work, "POST", path, *settings);
}

int add(const MqttWork& work) {
  return has_one_target(work) ? send_settings(work, "/api/v1/mqtt") : wrong_usage(kOneTarget);
}

int set(const MqttWork& work) {
  if (settings_of(work) == Json::object()) return wrong_usage("specify what to change, such as --flatten");
  const bool names_target = !(work.rule.text("--table") + work.rule.text("--keyspace")).empty();
  return names_target && !has_one_target(work) ? wrong_usage(kOneTarget) : send_settings(work, "/api/v1/mqtt/change");
}

int remove(const MqttWork& work) { return send_rule(work, "DELETE", "/api/v1/mqtt", Json::object()); }

int run_source(const MqttWork& work) {
  if (settings_of(work) != Json::object())
    return wrong_usage("a rule's flags do not apply to a source: use `ringlet mqtt add`");
  return run_source_action(work.admin, work.action, work.filter, work.source);
}

}  // namespace

void add_mqtt(CommandLine& line) {
  Verb* command = line.add_verb("mqtt", "map MQTT topics to tables, subscribe to brokers, and show rejected messages");
  auto work = std::make_shared<MqttWork>();
  command
      ->add_option("filter", &work->filter,
                   "a rule's topics, where a level is literal, {column}, + or a final #; or a source's name")
      ->type_name("FILTER");
  work->rule.add_to(*command, http::mqtt_rule_kind());
  work->source.add_to(*command, http::mqtt_source_kind());
  const std::string broker = work->source.names("--url");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet mqtt add 'plant/{site}/{sensor}' --table plant.readings",
        "store what is published to topics such as plant/north/temperature"},
       {"ringlet mqtt source add plant --url mqtt://127.0.0.1", "receive the rules' topics from a broker"},
       {"ringlet mqtt add meters --table plant.meters --key id", "keep devices that share a topic apart"},
       {"ringlet mqtt add 'tele/{device}/SENSOR' --table plant.power --source-column broker",
        "keep devices at different brokers apart"},
       {"ringlet mqtt set 'plant/{site}/{sensor}' --flatten", "store nested JSON in columns from now on"},
       {"ringlet mqtt rejected", "show why messages were not stored"}});
  const std::string settings = "--table " + work->rule.names("--table"),
                    changes = settings + ' ' + work->rule.opposites();
  command->add_actions(
      work,
      {{"list", "", "list the rules", list},
       {"add", "FILTER [" + settings + "]", "add a rule for the whole ring, creating its table if it is missing", add},
       {"set", "FILTER [" + changes + "]", "change the given settings of a rule", set},
       {"remove", "FILTER", "remove a rule, leaving its table", remove},
       {"rejected", "", "show the last messages that this node rejected", list_rejected},
       {"source list", "", "list the brokers that the ring subscribes to", run_source, "source"},
       {"source add", "NAME --url [" + broker + "]", "subscribe to the rules' topics at a broker", run_source},
       {"source set", "NAME [--url " + broker + "]",
        "change the given settings of a source; an empty value removes one", run_source},
       {"source pause", "NAME", "disconnect, and let the broker queue the messages", run_source},
       {"source resume", "NAME", "connect again", run_source},
       {"source remove", "NAME", "remove a source, leaving the rules", run_source}});
  command->tolerate("filter " + changes);
}

}  // namespace ringlet::cli
