// ringlet alert: rules, destinations and what they did.
#include <algorithm>

#include "cli/client/text_input.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/alert_destinations.h"
#include "cli/commands/alert_text.h"
#include "cli/commands/alert_work.h"
#include "cli/sizes.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "net/client/url.h"

namespace ringlet::cli {
namespace {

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
    {"--series", "SERIES", "series", "one series, such as sensor=a (default: all that are firing)"}};

void add_alert_flags(Verb& verb, AlertWork& work) {
  work.verb = &verb;
  verb.add_option("name", &work.name, "the rule or destination")->type_name("NAME");
  verb.add_option("--to", &work.to, "a rule's destinations, or a destination's recipients, separated by commas")
      ->type_name("NAMES");
  verb.add_option("--tag", &work.tags, "watch only series with this tag; repeat it to require several")
      ->type_name("TAG=VALUE");
  work.add_flags(verb, kAlertFlags);
  add_destination_flags(verb, work);
  verb.add_option("--limit", &work.limit, "how many changes to show")->type_name("N")->between(1, 1000);
  verb.add_flag("--replace", work.replaces, "replace a rule or destination of the same name");
  verb.find("--health")->one_of({"note", "warn", "bad"});
  for (const char* other : {"--table", "--tag", "--late", "--column", "--clear"})
    verb.find("--health")->excludes(verb.find(other));
  for (const char* other : {"--for", "--column", "--clear"}) verb.find("--silent")->excludes(verb.find(other));
  add_admin_options(verb, work.admin);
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
  TRY_STATUS(take_alert_flags(work));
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
  command->add_actions(
      work, {{"list", "", "show rules, firing alerts and destinations", list},
             {"add", "NAME [" + rule + " --replace]", "add a rule with one of --above, --below, --silent and --health",
              store_rule},
             {"set", "NAME [" + rule + "]", "change the given settings of a rule", store_rule},
             {"remove", "NAME", "remove a rule", remove_rule},
             {"history", "[NAME --limit]", "show changes of state", list_history},
             {"mute", "NAME --for", "stop a rule's messages for a time", mute},
             {"unmute", "NAME", "send a rule's messages again", mute},
             {"dismiss", "NAME [--series]", "forget a rule's series until they report again", dismiss}});
  add_destination_actions(*command, work);
}

}  // namespace ringlet::cli
