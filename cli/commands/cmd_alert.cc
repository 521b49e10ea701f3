// ringlet alert: rules, destinations and what they did.
#include <algorithm>
#include <map>

#include "cli/client/text_input.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/alert_destinations.h"
#include "cli/commands/alert_text.h"
#include "cli/commands/alert_work.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "net/client/url.h"

namespace ringlet::cli {
namespace {

void add_alert_flags(Verb& verb, AlertWork& work) {
  work.verb = &verb;
  verb.add_option("name", &work.name, "the rule or destination")->type_name("NAME");
  work.rule.add_to(verb, http::alert_rule_kind());
  verb.add_option("--tag", &work.tags,
                  "only series with this tag; repeat it to require several tags, or to list a rule's values of one")
      ->type_name("TAG=VALUE");
  verb.add_option("--series", &work.series, "one series, such as sensor=a (default: all that are firing)")
      ->type_name("SERIES");
  work.destination.add_to(verb, http::alert_destination_kind());
  verb.add_option("--limit", &work.limit, "how many changes to show")->type_name("N")->between(1, 1000);
  verb.add_flag("--replace", work.replaces, "replace a rule or destination of the same name");
  for (const char* other : {"--table", "--tag", "--late", "--column", "--clear"})
    verb.find("--health")->excludes(verb.find(other));
  for (const char* other : {"--for", "--clear"}) verb.find("--silent")->excludes(verb.find(other));
  add_admin_options(verb, work.admin);
}

Status take_rule(AlertWork& work) {
  const bool is_new = work.action == "add";
  int kinds = 0;
  for (const std::string kind : {"above", "below", "equals", "not-equals", "silent", "health"})
    if (work.has("--" + kind) && ++kinds == 1) work.body["kind"] = kind;
  const bool is_band = work.has("--above") && work.has("--below");
  if (kinds > (is_band ? 2 : 1) || (is_new && kinds == 0))
    return fail(Errc::config,
                "specify exactly one of --above, --below, --equals, --not-equals, --silent and --health, or the first "
                "two for a band");
  if (is_new && !work.has("--silent") && !work.has("--health") && !work.has("--column"))
    return fail(Errc::config, "--" + work.body["kind"].get<std::string>() + " requires --column");
  if (is_band) work.body["kind"] = "outside";
  if (work.has("--not-equals")) work.body["kind"] = "not_equals";
  if (work.has("--table") || (is_new && !work.has("--health"))) {
    const auto [keyspace, table] = split_name(work.rule.text("--table"));
    if (keyspace.empty() || table.empty()) return fail(Errc::config, "specify the table as --table KEYSPACE.TABLE");
    work.body["keyspace"] = keyspace;
    work.body["table"] = table;
  }
  return {};
}

Status take_alert_tags(AlertWork& work) {
  std::map<std::string, std::vector<std::string>> values;
  for (const std::string& tag : work.tags) {
    const std::string name = tag.substr(0, tag.find('='));
    if (name.empty() || name == tag) return fail(Errc::config, "--tag '" + printable(tag) + "': write TAG=VALUE");
    values[name].push_back(tag.substr(name.size() + 1));
  }
  for (const auto& [name, list] : values) {
    if (list.size() == 1)
      work.body["tags"][name] = list.front();
    else if (work.action == "add" || work.action == "set")
      work.body["tag_lists"][name] = list;
    else
      return fail(Errc::config, "--tag " + printable(name) + " is given twice: run the command once for each value");
  }
  return {};
}

Status prepare(AlertWork& work) {
  if (work.name.contains("://")) return fail(Errc::config, "a URL is not a name: pass it with --url");
  for (const RuleFlags* flags : {&work.rule, &work.destination}) {
    const Result<Json> members = flags->body();
    if (!members) return fail(Errc::config, members.error().detail);
    work.body.update(*members);
  }
  if (work.action == "mute" && work.has("--for")) work.body = {{"seconds", work.body.at("for_seconds")}};
  if (work.has("--series")) work.body["series"] = work.series;
  TRY_STATUS(take_alert_tags(work));
  if (work.action == "add" || work.action == "set") TRY_STATUS(take_rule(work));
  if (work.action.ends_with("set")) {
    if (work.body.empty()) return fail(Errc::config, "specify what to change");
    work.body["change"] = true;
  }
  work.body["name"] = work.name.empty() ? "heartbeat" : work.name;  // no other change can omit the name
  if (work.replaces) work.body["replace"] = true;
  return {};
}

int list(const AlertWork& work) {
  return show(work, get(work), [](const Json& json) {
    return alert_rules_text(json) + (json.value("limited", false) ? "" : "\n" + alert_destinations_text(json));
  });
}

int list_history(const AlertWork& work) {
  const std::string query =
      "?limit=" + std::to_string(work.limit) + "&rule=" + client::percent_encoded(work.name, false);
  return show(work, get(work, "/history" + query), alert_history_text);
}

bool lists_band(const std::string& response, const std::string& name) {
  const Json overview = Json::parse(response, nullptr, false);
  return overview.contains("rules") && std::ranges::any_of(overview["rules"], [&name](const Json& rule) {
           return rule.contains("lower") && rule.at("name") == name;
         });
}

// `set` with one limit of a band keeps the other.
int store_rule(const AlertWork& given) {
  AlertWork work = given;
  if (work.has("--above") != work.has("--below")) {
    const Result<std::string> listed = work.action == "set" ? get(work) : std::string();
    if (!listed) return show(work, listed, alert_rules_text);
    if (lists_band(*listed, work.name)) {
      work.body.erase("kind");
    } else if (work.has("--below")) {
      work.body["limit"] = given.body.at("lower");
      work.body.erase("lower");
    }
  }
  if (work.action != "add") return show(work, send(work, "POST", ""), alert_rules_text);
  return print_answer(send(work, "POST", ""), work.admin.json, [&work](const Json& json) {
    const Json added =
        only_entries(only_entries(json, "rules", {{"name", work.name}}), "firing", {{"rule", work.name}});
    std::fputs(alert_rules_text(added).c_str(), stdout);
  });
}

int remove_rule(const AlertWork& work) { return show(work, send(work, "DELETE", ""), alert_rules_text); }
int mute(const AlertWork& work) { return show(work, send(work, "POST", "/mute", {{"seconds", 0}}), alert_rules_text); }

int dismiss(const AlertWork& work) {
  return show(work, send(work, "POST", "/dismiss"), [](const Json& json) {
    return "dismissed " + grouped(json.at("dismissed").get<uint64_t>()) + " series\n";
  });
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
  const std::string rule = work->rule.names() + " --tag";
  command->add_actions(
      work, {{"list", "", "show rules, firing alerts and destinations", list},
             {"add", "NAME [" + rule + " --replace]",
              "add a rule with --above, --below, both, --equals, --not-equals, --silent or --health", store_rule},
             {"set", "NAME [" + rule + "]", "change the given settings of a rule", store_rule},
             {"remove", "NAME", "remove a rule", remove_rule},
             {"history", "[NAME --limit]", "show changes of state", list_history},
             {"mute", "NAME --for [--tag]", "stop a rule's messages for a time", mute},
             {"unmute", "NAME [--tag]", "send a rule's messages again", mute},
             {"dismiss", "NAME [--series --tag]", "forget a rule's series until they report again", dismiss}});
  add_destination_actions(*command, work);
}

}  // namespace ringlet::cli
