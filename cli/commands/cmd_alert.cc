// ringlet alert: rules, destinations and what they did.
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <map>

#include "cli/client/text_input.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/alert_text.h"
#include "cli/sizes.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "net/client/url.h"

namespace ringlet::cli {
namespace {

struct AlertFlag {
  const char* name;
  std::string_view value;  // as help shows it; it also decides how the value is read
  const char *member, *help;
};
constexpr AlertFlag kAlertFlags[] = {
    {"--table", "KEYSPACE.TABLE", "table", "the table to watch"},
    {"--column", "COLUMN", "column", "the column for --above or --below"},
    {"--above", "NUMBER", "limit", "fire when a value is greater than this"},
    {"--below", "NUMBER", "limit", "fire when a value is less than this"},
    {"--clear", "NUMBER", "clear", "the value at which the alert ends (default: the limit)"},
    {"--for", "DURATION", "for_seconds",
     "how long a value or finding must last, such as 5m; for mute: how long to mute"},
    {"--silent", "DURATION", "for_seconds", "fire when a series has had no row for this long"},
    {"--health", "LEVEL", "level", "fire for health findings from this level up"},
    {"--every", "DURATION", "every_seconds", "the interval of evaluations (default: 30s) or heartbeats (default: 1m)"},
    {"--late", "DURATION", "late_seconds", "ignore rows that are older than this (default: 1h)"},
    {"--url", "URL", "url", "the destination's HTTP or HTTPS URL"},
    {"--url-file", "FILE", "url", "read the URL from this file, to keep it out of the shell's history"},
    {"--format", "FORMAT", "format", "what the destination receives (default: json)"},
    {"--authorization-file", "FILE", "authorization",
     "file with the value of the Authorization header, such as Bearer TOKEN"},
    {"--ca", "FILE", "ca", "the CA of the destination's certificate, in PEM (default: the system's CAs)"},
    {"--series", "SERIES", "series", "one series, such as sensor=a (default: all that are firing)"}};

struct AlertWork {
  bool has(std::string_view flag) const { return verb->find(flag)->is_given(); }

  const Verb* verb = nullptr;
  AdminOptions admin;
  std::string action = "list", name;
  std::vector<std::string> to, tags;
  std::map<std::string, std::string> values;  // by flag
  uint32_t limit = 100;
  bool replaces = false;
  Json body = Json::object();
};

void add_alert_flags(Verb& verb, AlertWork& work) {
  work.verb = &verb;
  verb.add_option("name", &work.name, "the rule or destination")->type_name("NAME");
  verb.add_option("--to", &work.to, "the rule's destinations, separated by commas")->type_name("NAMES");
  verb.add_option("--tag", &work.tags, "watch only series with this tag; repeat it to require several")
      ->type_name("TAG=VALUE");
  for (const AlertFlag& flag : kAlertFlags)
    verb.add_option(flag.name, &work.values[flag.name], flag.help)->type_name(std::string(flag.value));
  verb.add_option("--limit", &work.limit, "how many changes to show")->type_name("N")->between(1, 1000);
  verb.add_flag("--replace", work.replaces, "replace a rule or destination of the same name");
  verb.find("--health")->one_of({"note", "warn", "bad"});
  verb.find("--format")->one_of({"json", "text", "alertmanager"});
  for (const char* other : {"--table", "--tag", "--late", "--column", "--clear"})
    verb.find("--health")->excludes(verb.find(other));
  for (const char* other : {"--for", "--column", "--clear"}) verb.find("--silent")->excludes(verb.find(other));
  add_admin_options(verb, work.admin);
}

Status take(AlertWork& work, const AlertFlag& flag, const std::string& text) {
  Json& member = work.body[work.action == "mute" ? "seconds" : flag.member];
  if (flag.value == "DURATION") {
    TRY(member, parse_seconds(text == "0" ? "0s" : text));
  } else if (flag.value == "NUMBER") {
    char* end = nullptr;
    const double number = std::strtod(text.c_str(), &end);
    if (text.empty() || *end != '\0' || !std::isfinite(number))
      return fail(Errc::config, "'" + printable(text) + "' is not a number such as 90 or -17.5");
    member = number;
  } else if (flag.value == "FILE") {
    TRY(std::string content, read_text_file(text));
    content.erase(content.find_last_not_of(" \t\r\n") + 1);
    if (content.empty()) return fail(Errc::config, text + " is empty");
    member = content.substr(content.find_first_not_of(" \t\r\n"));
  } else {
    member = text;
  }
  return {};
}

Status take_rule(AlertWork& work) {
  const bool is_new = work.action == "add";
  int kinds = 0;
  for (const std::string kind : {"above", "below", "silent", "health"})
    if (work.has("--" + kind) && ++kinds == 1) work.body["kind"] = kind;
  if (kinds > 1 || (is_new && kinds == 0))
    return fail(Errc::config, "specify exactly one of --above, --below, --silent and --health");
  if (is_new && work.body.contains("limit") && !work.has("--column"))
    return fail(Errc::config, "--" + work.body["kind"].get<std::string>() + " requires --column");
  if (work.has("--to")) work.body["to"] = Json::array();
  for (const std::string& names : work.to)
    for (const std::string& name : split_list(names)) work.body["to"].push_back(name);
  if (work.has("--table") || (is_new && !work.has("--health"))) {
    const auto [keyspace, table] = split_name(work.values["--table"]);
    if (keyspace.empty() || table.empty()) return fail(Errc::config, "specify the table as --table KEYSPACE.TABLE");
    work.body["keyspace"] = keyspace;
    work.body["table"] = table;
  }
  for (const std::string& tag : work.tags) {
    const std::string name = tag.substr(0, tag.find('='));
    if (name.empty() || name == tag || work.body["tags"].contains(name))
      return fail(Errc::config, "--tag '" + printable(tag) + "': write TAG=VALUE, once for each tag");
    work.body["tags"][name] = tag.substr(name.size() + 1);
  }
  return {};
}

Status prepare(AlertWork& work) {
  if (work.name.contains("://")) return fail(Errc::config, "a URL is not a name: pass it with --url");
  for (const AlertFlag& flag : kAlertFlags) {
    if (!work.has(flag.name)) continue;
    if (const Status taken = take(work, flag, work.values[flag.name]); !taken)
      return fail(Errc::config, flag.name + (": " + taken.error().detail));
  }
  if (work.action == "add" || work.action == "set") TRY_STATUS(take_rule(work));
  if (work.action.ends_with("set")) {
    if (work.body.empty()) return fail(Errc::config, "specify what to change");
    work.body["change"] = true;
  }
  work.body["name"] = work.name.empty() ? "heartbeat" : work.name;  // no other change can omit the name
  if (work.replaces) work.body["replace"] = true;
  return {};
}

Result<std::string> get(const AlertWork& work, const std::string& path = "") {
  return ask_admin(work.admin.address, "GET", "/api/v1/alerts" + path);
}

Result<std::string> send(const AlertWork& work, const char* method, const std::string& path,
                         Json body = Json::object()) {
  body.update(work.body);
  return ask_admin(work.admin.address, method, "/api/v1/alerts" + path,
                   body.dump(-1, ' ', false, Json::error_handler_t::replace));
}

int show(const AlertWork& work, const Result<std::string>& response, std::string (*text)(const Json&)) {
  return print_answer(response, work.admin.json, [text](const Json& json) { std::fputs(text(json).c_str(), stdout); });
}

int list(const AlertWork& work) {
  return show(work, get(work),
              [](const Json& json) { return alert_rules_text(json) + "\n" + alert_destinations_text(json); });
}

int list_history(const AlertWork& work) {
  const std::string query =
      "?limit=" + std::to_string(work.limit) + "&rule=" + client::percent_encoded(work.name, false);
  return show(work, get(work, "/history" + query), alert_history_text);
}

int store_rule(const AlertWork& work) { return show(work, send(work, "POST", ""), alert_rules_text); }
int remove_rule(const AlertWork& work) { return show(work, send(work, "DELETE", ""), alert_rules_text); }
int mute(const AlertWork& work) { return show(work, send(work, "POST", "/mute", {{"seconds", 0}}), alert_rules_text); }

int dismiss(const AlertWork& work) {
  return show(work, send(work, "POST", "/dismiss"), [](const Json& json) {
    return "dismissed " + grouped(json.at("dismissed").get<uint64_t>()) + " series\n";
  });
}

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
    if (error.empty() && !work.admin.json)
      std::printf("delivered to %s in %d ms (HTTP status %d)\n", work.name.c_str(), attempt.at("took_ms").get<int>(),
                  attempt.at("status").get<int>());
  });
  return error.empty() ? kDone : fail_with({Errc::io, "not delivered to " + work.name + ": " + error, {}});
}

}  // namespace

void add_alert(CommandLine& line) {
  Verb* command = line.add_verb("alert", "send messages about readings, silent sensors and health");
  const auto work = std::make_shared<AlertWork>();
  add_alert_flags(*command, *work);
  command->add_examples(
      {{"ringlet alert destination add ops --url https://example.com/hook", "name a receiver of messages"},
       {"ringlet alert add hot --to ops --table plant.readings --column value --above 90", "report high readings"},
       {"ringlet alert set hot --above 95", "raise that limit"},
       {"ringlet alert add quiet --to ops --table plant.readings --silent 30m", "report sensors that have stopped"},
       {"ringlet alert add health --to ops --health warn", "report problems of any node"}});
  command->checks([work] { return prepare(*work); });
  const std::string rule = "--to --table --tag --column --above --below --clear --for --silent --health --every --late";
  const std::string receiver = "--url --url-file --authorization-file --ca";
  command->add_actions(
      work, {{"list", "", "show rules, firing alerts and destinations", list},
             {"add", "NAME [" + rule + " --replace]", "add a rule with one of --above, --below, --silent and --health",
              store_rule},
             {"set", "NAME [" + rule + "]", "change the given settings of a rule", store_rule},
             {"remove", "NAME", "remove a rule", remove_rule},
             {"history", "[NAME --limit]", "show changes of state", list_history},
             {"mute", "NAME --for", "stop a rule's messages for a time", mute},
             {"unmute", "NAME", "send a rule's messages again", mute},
             {"dismiss", "NAME [--series]", "forget a rule's series until they report again", dismiss},
             {"heartbeat", "[NAME " + receiver + " --every --replace]",
              "request a URL regularly while the node is healthy", store_destination},
             {"destination list", "", "list the destinations", list_destinations, "destination"},
             {"destination add", "NAME [" + receiver + " --format --replace]", "add a receiver of messages",
              store_destination},
             {"destination set", "NAME [" + receiver + " --format --every]",
              "change the given settings of a destination or heartbeat", store_destination},
             {"destination remove", "NAME", "remove a destination that no rule uses", remove_destination},
             {"destination test", "NAME", "send a test message", test_destination, "test"},
             {"destination pause", "NAME", "stop sending to a destination", set_paused, "pause"},
             {"destination resume", "NAME", "continue sending to a destination", set_paused, "resume"},
             {"destination attempts", "NAME", "show a destination's last deliveries", list_attempts, "attempts"}});
}

}  // namespace ringlet::cli
