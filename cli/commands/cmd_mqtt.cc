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
  std::string action = "list", filter, table, keyspace, format, column, time_member, time_unit, unknown_members,
              consistency, time_zone, points, source_key;
  std::vector<std::string> keys, sources;
  RuleFlags source;
  bool flatten = false, no_flatten = false, arrival_time = false, no_arrival_time = false, no_key = false,
       no_points = false, no_source = false, no_source_key = false;
};

Json settings_of(const MqttWork& work) {
  const auto [keyspace, table] = split_name(work.table.empty() ? work.keyspace : work.table);
  using Member = std::pair<const char*, const std::string*>;
  Json body = Json::object();
  for (const auto& [name, value] :
       {Member{"filter", &work.filter}, Member{"keyspace", &keyspace}, Member{"table", &table},
        Member{"format", &work.format}, Member{"column", &work.column}, Member{"time_member", &work.time_member},
        Member{"time_unit", &work.time_unit}, Member{"time_zone", &work.time_zone},
        Member{"unknown_members", &work.unknown_members}, Member{"consistency", &work.consistency}})
    if (!value->empty()) body[name] = *value;
  if (work.flatten || work.no_flatten) body["flatten"] = work.flatten;
  if (work.arrival_time || work.no_arrival_time) body["arrival_time"] = work.arrival_time;
  if (!work.keys.empty() || work.no_key) body["key"] = work.keys;
  if (!work.points.empty() || work.no_points) body["points"] = work.points;
  if (!work.sources.empty() || work.no_source) body["sources"] = work.sources;
  if (!work.source_key.empty() || work.no_source_key) body["source_key"] = work.source_key;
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
  if (rule.contains("source_key") && rule.at("source_key") != "")
    text += filter + " stores the source's name as " + text_of(rule, "source_key") + "\n";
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

int send_rule(const MqttWork& work, const char* method, const char* path) {
  const Json rule = method == std::string_view("DELETE") ? Json{{"filter", work.filter}} : settings_of(work);
  const std::string body = rule.dump(-1, ' ', false, Json::error_handler_t::replace);
  return print_answer(ask_admin(work.admin.address, method, path, body), work.admin.json, print_rules);
}

constexpr const char* kOneTarget = "specify either --table KEYSPACE.TABLE or, for line protocol, --keyspace KEYSPACE";

bool has_one_target(const MqttWork& work) {
  const auto [keyspace, table] = split_name(work.table);
  return work.keyspace.empty() ? !keyspace.empty() && !table.empty()
                               : work.table.empty() && !work.keyspace.contains('.');
}

// An older node would ignore the settings that it does not know, and store other columns.
Status check_release(const MqttWork& work) {
  const bool names_series = work.arrival_time || !work.keys.empty() || !work.points.empty();
  const bool names_source = !work.sources.empty() || !work.source_key.empty();
  if (!names_source && !names_series && !work.flatten && work.time_zone.empty()) return {};
  TRY(const auto answer, ask_admin(work.admin.address, "GET", "/api/v1/mqtt"));
  const Json rules = Json::parse(answer, nullptr, false);
  if (names_source && !rules.contains("missing_values"))
    return fail(Errc::invalid, "the node's release has neither --source nor --source-key: upgrade it first");
  if (rules.contains(names_series ? "suggestions" : "skipped_members")) return {};
  return fail(Errc::invalid, names_series
                                 ? "the node's release lacks --key, --points and --arrival-time: upgrade it first"
                                 : "the node's release has neither --flatten nor --time-zone: upgrade it first");
}

int add(const MqttWork& work) {
  if (!has_one_target(work)) return wrong_usage(kOneTarget);
  if (const Status known = check_release(work); !known) return fail_with(known.error());
  return send_rule(work, "POST", "/api/v1/mqtt");
}

int set(const MqttWork& work) {
  if (settings_of(work).size() == 1) return wrong_usage("specify what to change, such as --flatten");
  if (!(work.table + work.keyspace).empty() && !has_one_target(work)) return wrong_usage(kOneTarget);
  if (const Status known = check_release(work); !known) return fail_with(known.error());
  return send_rule(work, "POST", "/api/v1/mqtt/change");
}

int remove(const MqttWork& work) { return send_rule(work, "DELETE", "/api/v1/mqtt"); }

int run_source(const MqttWork& work) {
  if (settings_of(work).size() > (work.filter.empty() ? 0U : 1U))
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
  command->add_option("--table", &work->table, "the table for the messages")->type_name("KEYSPACE.TABLE");
  command
      ->add_option("--keyspace", &work->keyspace,
                   "instead of --table: payloads are line protocol, and each measurement is a table here")
      ->type_name("KEYSPACE");
  command->add_option("--format", &work->format, "what payloads are (default: auto)")
      ->type_name("FORMAT")
      ->one_of({"auto", "value", "json", "line"});
  command
      ->add_option("--column", &work->column,
                   "the column for a bare value (default: the only regular column, or value)")
      ->type_name("COLUMN");
  const Argument* flatten = command->add_flag(
      "--flatten", work->flatten, "give each leaf of nested JSON a column, named by its path joined with _");
  command->add_flag("--no-flatten", work->no_flatten, "store nested JSON as text again")->excludes(flatten);
  const Argument* key =
      command->add_option("--key", &work->keys, "a JSON member that identifies a series; repeat it for several")
          ->type_name("MEMBER");
  command->add_flag("--no-key", work->no_key, "name no key members")->excludes(key);
  const Argument* points =
      command->add_option("--points", &work->points, "the JSON member whose array holds the points")
          ->type_name("MEMBER");
  command->add_flag("--no-points", work->no_points, "store each message as one point again")->excludes(points);
  const Argument* source =
      command
          ->add_option("--source", &work->sources,
                       "take messages only from this source, or from @listener; repeat it for several (default: all)")
          ->type_name("NAME");
  command->add_flag("--no-source", work->no_source, "take messages from every source and the listener again")
      ->excludes(source);
  const Argument* source_key =
      command->add_option("--source-key", &work->source_key, "the key column or tag that gets the source's name")
          ->type_name("COLUMN");
  command->add_flag("--no-source-key", work->no_source_key, "do not store the source's name")->excludes(source_key);
  const Argument* arrival = command->add_flag("--arrival-time", work->arrival_time,
                                              "store the time of arrival, and ignore the device's clock");
  command->add_flag("--no-arrival-time", work->no_arrival_time, "use the device's clock again")->excludes(arrival);
  command
      ->add_option("--time-zone", &work->time_zone,
                   "the zone of times that name none, such as Europe/Berlin (default: UTC)")
      ->type_name("ZONE");
  command->add_option("--time-member", &work->time_member, "the JSON member that holds the time (default: time)")
      ->type_name("NAME");
  command
      ->add_option("--time-unit", &work->time_unit, "what a time counts since 1970 (default: auto, by its magnitude)")
      ->type_name("UNIT")
      ->one_of({"auto", "s", "ms", "us", "ns"});
  command
      ->add_option("--unknown-members", &work->unknown_members,
                   "what to do with JSON members that have no column (default: add for a new table or with --flatten, "
                   "otherwise reject)")
      ->type_name("WHAT")
      ->one_of({"reject", "ignore", "add"});
  command
      ->add_option("--consistency", &work->consistency,
                   "replicas that store a message before it is acknowledged (default: one)")
      ->type_name("LEVEL")
      ->one_of({"one", "quorum", "all"});
  const std::string rule_arguments = "filter --table " + command->flags_after("--table");
  work->source.add_to(*command, http::mqtt_source_kind());
  const std::string broker = work->source.names("--url");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet mqtt add 'plant/{site}/{sensor}' --table plant.readings",
        "store what is published to topics such as plant/north/temperature"},
       {"ringlet mqtt source add plant --url mqtt://127.0.0.1", "receive the rules' topics from a broker"},
       {"ringlet mqtt add meters --table plant.meters --key id", "keep devices that share a topic apart"},
       {"ringlet mqtt add 'tele/{device}/SENSOR' --table plant.power --source-key broker",
        "keep devices at different brokers apart"},
       {"ringlet mqtt set 'plant/{site}/{sensor}' --flatten", "store nested JSON in columns from now on"},
       {"ringlet mqtt rejected", "show why messages were not stored"}});
  const std::string settings =
      "--table --keyspace --format --column --time-zone --time-member --time-unit --unknown-members --consistency "
      "--flatten --key --points --source --source-key --arrival-time";
  command->add_actions(
      work,
      {{"list", "", "list the rules", list},
       {"add", "FILTER [" + settings + "]", "add a rule for the whole ring, creating its table if it is missing", add},
       {"set",
        "FILTER [" + settings + " --no-flatten --no-key --no-points --no-source --no-source-key --no-arrival-time]",
        "change the given settings of a rule", set},
       {"remove", "FILTER", "remove a rule, leaving its table", remove},
       {"rejected", "", "show the last messages that this node rejected", list_rejected},
       {"source list", "", "list the brokers that the ring subscribes to", run_source, "source"},
       {"source add", "NAME --url [" + broker + "]", "subscribe to the rules' topics at a broker", run_source},
       {"source set", "NAME [--url " + broker + "]",
        "change the given settings of a source; an empty value removes one", run_source},
       {"source pause", "NAME", "disconnect, and let the broker queue the messages", run_source},
       {"source resume", "NAME", "connect again", run_source},
       {"source remove", "NAME", "remove a source, leaving the rules", run_source}});
  command->tolerate(rule_arguments);
}

}  // namespace ringlet::cli
