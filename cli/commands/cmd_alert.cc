// ringlet alert: rules, destinations and what they did. A flag that its action would ignore is an error.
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

struct AlertStep {
  std::string_view action;
  const char *method, *path;  // below /api/v1/alerts
  const char* needs_name_of;  // null: no name is required
  std::string_view flags{};   // each is followed by a space
};
constexpr AlertStep kAlertSteps[] = {
    {"list", "GET", "", nullptr},
    {"history", "GET", "/history", nullptr, "--limit "},
    {"add", "POST", "", "rule",
     "--to --table --tag --column --above --below --clear --for --silent --health --every --late --replace "},
    {"remove", "DELETE", "", "rule"},
    {"mute", "POST", "/mute", "rule", "--for "},
    {"unmute", "POST", "/mute", "rule"},
    {"dismiss", "POST", "/dismiss", "rule", "--series "},
    {"heartbeat", "POST", "/destinations", nullptr, "--url --url-file --authorization-file --ca --every --replace "},
    {"destination list", "GET", "", nullptr},
    {"destination add", "POST", "/destinations", "destination",
     "--url --url-file --authorization-file --ca --format --replace "},
    {"destination remove", "DELETE", "/destinations", "destination"},
    {"destination test", "POST", "/destinations/test", "destination"},
    {"destination pause", "POST", "/destinations/pause", "destination"},
    {"destination resume", "POST", "/destinations/pause", "destination"},
    {"destination attempts", "GET", "", "destination"}};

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
    {"--series", "SERIES", "series", "for dismiss: one series, such as sensor=a (default: all that are firing)"}};

class AlertCommand {
 public:
  explicit AlertCommand(Verb& verb);
  Status check();
  int run() const;

 private:
  bool has(std::string_view flag) const { return verb_.find(flag)->is_given(); }
  Status find_step();
  Status check_applies(const std::string& flag) const;
  Status take(const AlertFlag& flag, const std::string& text);
  Status take_rule();
  int report_attempts(const std::string& response) const;
  int report_test(const std::string& response) const;
  std::string text_for(const Json& response) const;

  const Verb& verb_;
  AdminOptions admin_;
  std::string action_ = "list", name_;
  std::vector<std::string> words_, to_, tags_;
  std::map<std::string, std::string> values_;  // by flag
  uint32_t limit_ = 100;
  bool replaces_ = false;
  const AlertStep* step_ = nullptr;
  Json body_ = Json::object();
};

AlertCommand::AlertCommand(Verb& verb) : verb_(verb) {
  verb.add_option("action", &action_,
                  "list: show rules, firing alerts and destinations; history: show changes of state; add, remove, "
                  "mute, unmute: change a rule; "
                  "dismiss: forget a rule's series until they report again; destination add, destination remove, "
                  "pause, resume: change a destination; "
                  "test: send it a message; attempts: show its last deliveries; heartbeat: request --url regularly "
                  "while the node is healthy")
      ->preset("list")
      ->one_of({"list", "history", "add", "remove", "mute", "unmute", "dismiss", "destination", "pause", "resume",
                "test", "attempts", "heartbeat"});
  verb.add_option("name", &words_, "the rule or destination")->type_name("NAME");
  verb.add_option("--to", &to_, "the rule's destinations, separated by commas")->type_name("NAMES");
  verb.add_option("--tag", &tags_, "watch only series with this tag; repeat it to require several")
      ->type_name("TAG=VALUE");
  for (const AlertFlag& flag : kAlertFlags)
    verb.add_option(flag.name, &values_[flag.name], flag.help)->type_name(std::string(flag.value));
  verb.add_option("--limit", &limit_, "for history: how many changes to show")->type_name("N")->between(1, 1000);
  verb.add_flag("--replace", replaces_, "replace a rule or destination of the same name");
  verb.find("--health")->one_of({"note", "warn", "bad"});
  verb.find("--format")->one_of({"json", "text", "alertmanager"});
  for (const char* other : {"--table", "--tag", "--late", "--column", "--clear"})
    verb.find("--health")->excludes(verb.find(other));
  for (const char* other : {"--for", "--column", "--clear"}) verb.find("--silent")->excludes(verb.find(other));
  for (const char* limit : {"--above", "--below"}) verb.find(limit)->needs(verb.find("--column"));
  add_admin_options(verb, admin_);
}

// The word "destination" may be left out where a rule has no such action.
Status AlertCommand::find_step() {
  std::span<const std::string> rest = words_;
  if (action_ == "destination") {
    action_ += " " + (rest.empty() ? "list" : rest.front());
    rest = rest.subspan(rest.empty() ? 0 : 1);
  }
  step_ = std::ranges::find_if(kAlertSteps, [this](const AlertStep& step) {
    return step.action == action_ || step.action == "destination " + action_;
  });
  if (step_ == std::end(kAlertSteps))
    return fail(Errc::config, "destination must be followed by list, add, remove, test, pause, resume or attempts");
  if (rest.size() > (action_.ends_with("list") ? 0U : 1U))
    return fail(Errc::config, "too many arguments for alert " + action_);
  if (action_ == "heartbeat") name_ = action_;
  if (!rest.empty()) name_ = rest.front();
  if (name_.contains("://")) return fail(Errc::config, "a URL is not a name: pass it with --url");
  if (name_.empty() && step_->needs_name_of != nullptr)
    return fail(Errc::config, "alert " + action_ + " needs the name of a " + step_->needs_name_of);
  return {};
}

Status AlertCommand::check_applies(const std::string& flag) const {
  if (!has(flag) || step_->flags.contains(flag + " ")) return {};
  return fail(Errc::config, flag + " does not apply to alert " + action_);
}

Status AlertCommand::take(const AlertFlag& flag, const std::string& text) {
  Json& member = body_[action_ == "mute" ? "seconds" : flag.member];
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

Status AlertCommand::take_rule() {
  int kinds = 0;
  for (const std::string kind : {"above", "below", "silent", "health"})
    if (has("--" + kind) && ++kinds == 1) body_["kind"] = kind;
  if (kinds != 1) return fail(Errc::config, "specify exactly one of --above, --below, --silent and --health");
  for (const std::string& names : to_)
    for (const std::string& name : split_list(names)) body_["to"].push_back(name);
  if (has("--health")) return {};
  const auto [keyspace, table] = split_name(values_["--table"]);
  if (keyspace.empty() || table.empty()) return fail(Errc::config, "specify the table as --table KEYSPACE.TABLE");
  body_["keyspace"] = keyspace;
  body_["table"] = table;
  for (const std::string& tag : tags_) {
    const std::string name = tag.substr(0, tag.find('='));
    if (name.empty() || name == tag || body_["tags"].contains(name))
      return fail(Errc::config, "--tag '" + printable(tag) + "': write TAG=VALUE, once for each tag");
    body_["tags"][name] = tag.substr(name.size() + 1);
  }
  return {};
}

Status AlertCommand::check() {
  TRY_STATUS(find_step());
  for (const char* flag : {"--to", "--tag", "--limit", "--replace"}) TRY_STATUS(check_applies(flag));
  for (const AlertFlag& flag : kAlertFlags) {
    TRY_STATUS(check_applies(flag.name));
    if (!has(flag.name)) continue;
    if (const Status taken = take(flag, values_[flag.name]); !taken)
      return fail(Errc::config, flag.name + (": " + taken.error().detail));
  }
  if (step_->flags.contains("--url ") && has("--url") == has("--url-file"))
    return fail(Errc::config, "specify either --url or --url-file");
  if (action_ == "mute" && !has("--for")) return fail(Errc::config, "specify how long to mute, such as --for 2h");
  body_["name"] = name_;
  if (replaces_) body_["replace"] = true;
  if (action_ == "unmute") body_["seconds"] = 0;
  if (action_ == "heartbeat") body_["format"] = action_;
  if (std::string_view(step_->path).ends_with("/pause")) body_["paused"] = action_.ends_with("pause");
  return action_ == "add" ? take_rule() : Status{};
}

int AlertCommand::report_attempts(const std::string& response) const {
  std::string text;
  print_answer(response, false, [&](const Json& overview) {
    for (const Json& destination : overview.at("destinations"))
      if (destination.at("name") == name_ && destination.at("url") != "")
        text = admin_.json ? destination.dump(2) + "\n" : alert_attempts_text(destination);
  });
  if (text.empty())
    return fail_with({Errc::not_found,
                      "there is no destination " + name_ + ", or you are not a superuser: `ringlet alert` lists them",
                      {}});
  std::fputs(text.c_str(), stdout);
  return kDone;
}

int AlertCommand::report_test(const std::string& response) const {
  std::string error;
  if (admin_.json) std::fputs(response.c_str(), stdout);
  print_answer(response, false, [&](const Json& attempt) {
    error = attempt.at("error").get<std::string>();
    if (error.empty() && !admin_.json)
      std::printf("delivered to %s in %d ms (HTTP status %d)\n", name_.c_str(), attempt.at("took_ms").get<int>(),
                  attempt.at("status").get<int>());
  });
  return error.empty() ? kDone : fail_with({Errc::io, "not delivered to " + name_ + ": " + error, {}});
}

std::string AlertCommand::text_for(const Json& response) const {
  if (action_ == "list") return alert_rules_text(response) + "\n" + alert_destinations_text(response);
  if (action_ == "history") return alert_history_text(response);
  if (action_ == "dismiss") return "dismissed " + grouped(response.at("dismissed").get<uint64_t>()) + " series\n";
  if (action_ == "heartbeat" || step_->action.starts_with("destination")) return alert_destinations_text(response);
  return alert_rules_text(response);
}

int AlertCommand::run() const {
  const std::string method = step_->method;
  std::string path = std::string("/api/v1/alerts") + step_->path;
  if (action_ == "history")
    path += "?limit=" + std::to_string(limit_) + "&rule=" + client::percent_encoded(name_, false);
  const auto response = ask_admin(admin_.address, method, path,
                                  method == "GET" ? "" : body_.dump(-1, ' ', false, Json::error_handler_t::replace));
  if (response && action_.ends_with("attempts")) return report_attempts(*response);
  if (response && action_.ends_with("test")) return report_test(*response);
  return print_answer(response, admin_.json, [this](const Json& json) { std::fputs(text_for(json).c_str(), stdout); });
}

}  // namespace

void add_alert(CommandLine& line) {
  Verb* verb = line.add_verb("alert", "send messages about readings, silent sensors and health");
  const auto command = std::make_shared<AlertCommand>(*verb);
  verb->add_examples(
      {{"ringlet alert destination add ops --url https://example.com/hook", "name a receiver of messages"},
       {"ringlet alert add hot --to ops --table plant.readings --column value --above 90", "report high readings"},
       {"ringlet alert add quiet --to ops --table plant.readings --silent 30m", "report sensors that have stopped"},
       {"ringlet alert add health --to ops --health warn", "report problems of any node"}});
  verb->checks([command] { return command->check(); });
  verb->runs([command] { return command->run(); });
}

}  // namespace ringlet::cli
