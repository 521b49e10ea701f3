// ringlet site, on a hub, and ringlet hub, on a site.
#include <unistd.h>

#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/sizes.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/data/time_text.h"
#include "core/features/fleet/sites/records.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

struct SiteWork {
  AdminOptions admin;
  std::string action = "list", name, ca_file, daily_limit, wait = "30m";
  std::vector<std::string> keyspaces, addresses;
  std::optional<uint32_t> hours, connections;
  bool replaces = false, shows_last = false;
  Json body;
};

struct HubWork {
  AdminOptions admin;
  std::string action = "status", token, every, report_every;
  bool keeps_trying = false;
  Json body;
};

std::string text_of(const Json& json, const char* name) { return printable(json.at(name).get<std::string>()); }

std::string time_of(const Json& json, const char* name) {
  return json.at(name).is_null()
             ? "-"
             : timestamp_text(json.at(name).get<int64_t>()).substr(0, sizeof "2027-01-01 00:00" - 1);
}

std::string list_of(const Json& json, const char* name) {
  std::string text;
  for (const Json& item : json.at(name)) text += (text.empty() ? "" : ", ") + printable(item.get<std::string>());
  return text;
}

Result<std::string> post(const AdminOptions& admin, const char* path, const Json& body) {
  return ask_admin(admin.address, "POST", path, body.dump(-1, ' ', false, Json::error_handler_t::replace));
}

void print_sites(const Json& json) {
  std::vector<std::vector<std::string>> rows;
  std::string notes;
  for (const Json& site : json.at("sites")) {
    const auto number = [&site](const char* name) { return site.at(name).get<uint64_t>(); };
    const std::string name = text_of(site, "name");
    rows.push_back({name, text_of(site, "state"), time_of(site, "last_contact_ms"), time_of(site, "newest_reading_ms"),
                    grouped(number("backlog_rows")), grouped(number("lost_rows")),
                    number("disk_total_bytes") == 0 ? "-" : byte_size(number("disk_free_bytes")),
                    text_of(site, "version"), byte_size(number("month_bytes"))});
    const Json revision = site.value("setup_revision", Json());
    rows.back().push_back(revision.is_null() ? "-" : revision == 0 ? "none" : revision.dump());
    for (const Json& finding : site.at("findings"))
      notes += name + " reports " + text_of(finding, "code") + ": " + text_of(finding, "title") +
               (finding.value("cause", "").empty() ? "" : " " + text_of(finding, "cause")) + "\n";
    if (!site.value("setup_error", "").empty())
      notes += name + " has not applied a setup: " + text_of(site, "setup_error") + "\n";
    if (!site.value("setup_differences", "").empty())
      notes += name + " differs from its setup: " + text_of(site, "setup_differences") + "\n";
    if (site.at("lacks_ca").get<bool>()) notes += name + " lacks the hub's newest CA\n";
    if (!site.at("invitation_expires_ms").is_null())
      notes += name + " has an unused token, valid until " + time_of(site, "invitation_expires_ms") + " UTC\n";
  }
  if (!json.value("unknown", Json()).empty())
    notes +=
        "unknown sites have tried to log in: " + list_of(json, "unknown") + "; after a restore, invite them again\n";
  if (json.at("needs_review").get<bool>())
    notes += "the hub was restored: repeat any revocation since the backup, then run `ringlet site reviewed`\n";
  const std::string table = text_table({"site", "state", "contact (UTC)", "newest reading", "backlog", "lost",
                                        "disk free", "version", "this month", "setup"},
                                       rows);
  std::printf("%s%s", rows.empty() ? "there are no sites: `ringlet site add` adds one\n" : table.c_str(),
              notes.c_str());
}

void print_site_answer(const SiteWork& work, const Json& json) {
  if (work.action == "add") {  // the token is alone on standard output, for scripts
    std::puts(text_of(json, "token").c_str());
    std::fflush(stdout);
    std::fprintf(stderr, "run `ringlet hub join TOKEN` on the site by %s UTC; it will connect to %s\n",
                 time_of(json, "expires_ms").c_str(), list_of(json, "addresses").c_str());
  } else if (work.action == "noted") {
    std::puts("the rows that earlier boxes left behind no longer count as lost");
  } else if (work.action == "reviewed") {
    std::puts("the sites are marked as reviewed");
  } else {
    std::printf("the site %s %s\n", printable(work.name).c_str(),
                work.action == "set" ? "has its new limits" : "has no access any more; its rows stay");
  }
}

int list(const SiteWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/sites"), work.admin.json, print_sites);
}

int change_site(const SiteWork& work) {
  return print_answer(post(work.admin, "/api/v1/sites", work.body), work.admin.json,
                      [&work](const Json& json) { print_site_answer(work, json); });
}

Result<std::string> fetch_diagnosis(const SiteWork& work) {
  if (!is_uplink_name(work.name)) return invalid("there is no such site: `ringlet site list` shows the names");
  if (!work.shows_last) TRY_STATUS(post(work.admin, "/api/v1/sites", work.body));
  for (uint64_t waited = 0;; ++waited) {
    TRY(std::string text, ask_admin(work.admin.address, "GET", "/api/v1/sites/diagnosis?name=" + work.name));
    const Json json = Json::parse(text);
    const bool is_waiting = json.at("waiting") == true;
    if (!json.at("received_ms").is_null() && (work.shows_last || !is_waiting)) return text;
    if (!is_waiting) return invalid("the hub has no diagnosis of " + work.name + ": request one without --last");
    if (work.shows_last || waited >= *parse_seconds(work.wait))
      return fail(Errc::timeout, "the site has not answered yet. The request stays open, and `ringlet site diagnose " +
                                     work.name + " --last` shows the answer later");
    if (waited == 0) std::fprintf(stderr, "waiting for the next report of %s\n", work.name.c_str());
    sleep(1);
  }
}

int diagnose_site(const SiteWork& work) {
  return print_answer(fetch_diagnosis(work), work.admin.json, [&work](const Json& json) {
    std::printf("The site %s sent this at %s UTC. The hub has not verified it.\n\n%s", work.name.c_str(),
                time_of(json, "received_ms").c_str(),
                fleet::limited_lines(json.at("report").get<std::string>(), fleet::kDiagnosisBytesMax).c_str());
  });
}

Status prepare(SiteWork& work) {
  TRY_STATUS(parse_seconds(work.wait));
  if (work.action == "set" && !work.connections && work.daily_limit.empty())
    return fail(Errc::config, "set needs --daily-limit or --connections");
  work.body["action"] = work.action == "add" ? "invite" : work.action;
  work.body["name"] = work.name;
  work.body["replace"] = work.replaces;
  for (const auto& [field, lists] : {std::pair("keyspaces", &work.keyspaces), std::pair("addresses", &work.addresses)})
    for (const std::string& list : *lists)
      for (const std::string& item : split_list(list)) work.body[field].push_back(item);
  if (work.hours) work.body["hours"] = *work.hours;
  if (work.connections) work.body["connections"] = *work.connections;
  if (!work.daily_limit.empty()) {
    TRY(work.body["daily_limit_bytes"], parse_rate(work.daily_limit));
  }
  if (!work.ca_file.empty()) {
    TRY(work.body["ca"], read_whole_file(work.ca_file));
  }
  return {};
}

void print_hub(const Json& json) {
  std::string text = "this node has no hub";
  if (text_of(json, "state") != "none")
    text = text_of(json, "state") + ": site " + text_of(json, "site") + " of the hub at " + list_of(json, "addresses") +
           ", for " + list_of(json, "keyspaces");
  if (!json.at("last_report_ms").is_null())
    text += "\nlast report: " + time_of(json, "last_report_ms") + " UTC; `ringlet uplink list` shows the rows";
  if (!json.at("unsent_tables").empty())
    text +=
        "\nnot sent, because uplinks skip counters, compact storage and data sets: " + list_of(json, "unsent_tables");
  if (!text_of(json, "trouble").empty()) text += "\n" + text_of(json, "trouble");
  if (const Json rows = json.value("rows_given_up", Json()); rows.is_number_unsigned() && rows != 0)
    text += "\nit gave up " + counted(rows.get<uint64_t>(), "row") + " that the hub had not received; " +
            (json.value("hub_was_told", Json()) == true ? "the hub's answers warn of the loss"
                                                        : "the hub could not be told");
  std::puts(text.c_str());
}

Status prepare(HubWork& work) {
  work.body["action"] = work.action;
  work.body["token"] = work.token;
  work.body["keep_trying"] = work.keeps_trying;
  for (const auto& [field, span] :
       {std::pair("every_seconds", &work.every), std::pair("report_seconds", &work.report_every)}) {
    if (span->empty()) continue;
    TRY(work.body[field], parse_seconds(*span));
  }
  return {};
}

int show_hub(const HubWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/hub"), work.admin.json, print_hub);
}

int change_hub(const HubWork& work) {
  return print_answer(post(work.admin, "/api/v1/hub", work.body), work.admin.json, print_hub);
}

int leave_hub(const HubWork& work) {
  if (!work.admin.json &&
      !operator_confirms("Waiting rows will not be sent, and joining again needs a new token. Leave the hub?"))
    return fail_with({Errc::cancelled, "nothing was changed", {}});
  return change_hub(work);
}

}  // namespace

void add_site(CommandLine& line) {
  Verb* command = line.add_verb("site", "on a hub: list, add and remove the sites that send to it");
  auto work = std::make_shared<SiteWork>();
  command->add_option("name", &work->name, "the site's name")->type_name("NAME");
  command->add_option("--keyspace", &work->keyspaces, "the keyspaces that the site sends")->type_name("KS");
  command
      ->add_option("--address", &work->addresses,
                   "where the site reaches the hub's CQL port (default: the nodes' own addresses)")
      ->type_name("HOST[:PORT]");
  command->add_option("--hub-ca", &work->ca_file, "the issuer of the hub's --tls-cert, unless it is a public CA")
      ->type_name("FILE");
  command->add_option("--hours", &work->hours, "how long the token is valid (default: 168)");
  command->add_flag("--replace", work->replaces, "the box that joins takes the name over from the present one");
  command
      ->add_option("--daily-limit", &work->daily_limit,
                   "uncompressed bytes that the site may write to each node a day (default: 256M)")
      ->type_name("SIZE");
  command->add_option("--connections", &work->connections,
                      "connections that the site may have to each node (default: 16)");
  command->add_option("--wait", &work->wait, "how long to wait for the site's diagnosis")->type_name("TIME");
  command->add_flag("--last", work->shows_last, "show the last diagnosis instead of requesting one");
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet site add north --keyspace plant --user admin", "print a token for the site north"}});
  command->checks([work] { return prepare(*work); });
  command->add_actions(
      work, {{"list", "", "list the sites, worst first", list},
             {"add", "NAME --keyspace [--address --hub-ca --hours --replace --daily-limit --connections]",
              "invite a site: print a token for one use", change_site, "invite"},
             {"set", "NAME [--daily-limit --connections]", "change a site's limits", change_site},
             {"remove", "NAME", "end a site's access and take it off the list", change_site},
             {"revoke", "NAME", "end a site's access, but keep it on the list", change_site},
             {"diagnose", "NAME [--wait --last]", "fetch a site's diagnosis with its next report", diagnose_site},
             {"noted", "NAME", "accept the loss of the rows that a site's replaced or revoked boxes left behind",
              change_site},
             {"reviewed", "", "confirm the list after a restore", change_site}});
}

void add_hub(CommandLine& line) {
  Verb* command = line.add_verb("hub", "on a site: join a hub, or show the link to it");
  auto work = std::make_shared<HubWork>();
  command->add_option("token", &work->token, "from `ringlet site add`")->type_name("TOKEN");
  command
      ->add_option(
          "--every", &work->every,
          "collect rows and send them this often (default: at once, but steady traffic is gathered for up to 5s)")
      ->type_name("TIME");
  command->add_option("--report-every", &work->report_every, "how often the site reports its health (default: 15m)")
      ->type_name("TIME");
  command->add_flag("--keep-trying", work->keeps_trying, "if the hub is unreachable, succeed and join when it is back");
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet hub join TOKEN --every 10m", "join, and send rows every ten minutes"}});
  command->checks([work] { return prepare(*work); });
  command->add_actions(work, {{"status", "", "show the link to the hub", show_hub},
                              {"join", "TOKEN [--every --report-every --keep-trying]",
                               "send the invitation's keyspaces, including the stored rows", change_hub},
                              {"report", "", "contact the hub now", change_hub},
                              {"leave", "", "remove the link and its backlog", leave_hub}});
}

}  // namespace ringlet::cli
