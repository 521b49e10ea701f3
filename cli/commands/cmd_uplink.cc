// ringlet uplink: tables whose writes flow on to a larger Cassandra, ScyllaDB or Ringlet, or to a URL.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/rule_flags.h"
#include "cli/commands/snapshot_watch.h"
#include "cli/shell/terminal/terminal.h"
#include "cli/sizes.h"
#include "cli/words/usage.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "net/client/node_address.h"

namespace ringlet::cli {
namespace {

struct UplinkWork {
  AdminOptions admin;
  std::string action = "list", name;
  RuleFlags flags;
  bool copies = false;
};

// KEYSPACE.TABLE, or KEYSPACE.TABLE=KEYSPACE.TABLE where it is called otherwise there.
Result<Json> table_json(const std::string& text, const Json& filters) {
  const size_t equals = text.find('=');
  const auto [keyspace, table] = split_name(text.substr(0, equals));
  Json json = {{"keyspace", keyspace}, {"table", table}};
  json.update(filters);
  bool whole = !keyspace.empty() && !table.empty();
  if (equals != std::string::npos) {
    const auto [to_keyspace, to_table] = split_name(text.substr(equals + 1));
    whole = whole && !to_keyspace.empty() && !to_table.empty();
    json["to_keyspace"] = to_keyspace;
    json["to_table"] = to_table;
  }
  if (!whole)
    return fail(Errc::config, "--table: '" + text + "' must be KEYSPACE.TABLE or KEYSPACE.TABLE=KEYSPACE.TABLE");
  return json;
}

bool names_url(const RuleFlags& flags) {
  return flags.text("--to").contains("://") || !flags.text("--to-file").empty();
}

// Only the settings that were given.
Result<Json> settings_json(const RuleFlags& flags) {
  TRY(Json body, flags.body());
  if (!flags.text("--format").empty()) body["format"] = flags.text("--format");
  if (const std::string& to = flags.text("--to"); to.contains("://")) {
    body["url"] = to;
  } else if (to.contains('@')) {  // before the list is split, because a password may have a comma
    return invalid("a host name cannot contain a login: use --to-user and --to-password-file");
  } else {
    for (const std::string& address : split_list(to)) {
      TRY(const HostPort at, parse_host_port(address));
      body["to"].push_back({{"host", at.host}, {"port", at.port.value_or(9042)}});
    }
  }
  Json filters = Json::object();
  for (const char* name : {"columns", "where"}) {
    if (!body.contains(name) || flags.text("--table").empty()) continue;
    filters[name] = body[name];
    body.erase(name);
  }
  for (const std::string& table : split_list(flags.text("--table"))) {
    TRY(Json json, table_json(table, filters));
    body["tables"].push_back(std::move(json));
  }
  if (!body.value("tls", true)) body["authority"] = body["certificate"] = body["key"] = "";
  if (body.contains("certificate") && !body.contains("key")) body["key"] = body["certificate"];
  return body;
}

Result<std::string> post(const UplinkWork& work, Json body) {
  body["name"] = work.name;
  return ask_admin(work.admin.address, "POST", "/api/v1/uplinks",
                   body.dump(-1, ' ', false, Json::error_handler_t::replace));
}

Result<Json> post_for_json(const UplinkWork& work, Json body) {
  TRY(const std::string text, post(work, std::move(body)));
  Json json = Json::parse(text, nullptr, false);
  if (!json.is_object()) return fail(Errc::protocol, "the node's response is not a JSON object");
  return json;
}

// The `field` of each checked table whose `key` has this value, separated by commas.
std::string tables_where(const Json& response, const char* key, const Json& value, const char* field) {
  std::string names;
  for (const Json& check : response.value("checks", Json::array()))
    if (check.is_object() && check.value(key, Json()) == value && check.value(field, Json()).is_string())
      names += (names.empty() ? "" : ", ") + printable(check[field].get<std::string>());
  return names;
}

bool has_operator(const UplinkWork& work) {
  return !work.admin.json && isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1;
}

// False without asking unless a person is at the terminal.
bool operator_agrees(const UplinkWork& work, const std::string& question) {
  if (!has_operator(work)) return false;
  std::printf("%s [y/N] ", question.c_str());
  (void)std::fflush(stdout);
  std::array<char, 64> line{};
  return std::fgets(line.data(), line.size(), stdin) != nullptr && (line[0] == 'y' || line[0] == 'Y');
}

// The node contacts a new target at once, so a person is asked before a typing mistake gets the stored password. With --json nobody
// is asked, because a script may have inherited the terminal.
Status confirm_new_nodes(const UplinkWork& work, const Json& body) {
  if (work.action != "set" || !body.contains("to") || body.contains("password") || !has_operator(work)) return {};
  TRY(const std::string text, ask_admin(work.admin.address, "GET", "/api/v1/uplinks"));
  const Json listed = Json::parse(text, nullptr, false);
  for (const Json& one : listed.is_object() ? listed.value("uplinks", Json::array()) : Json::array()) {
    if (one.value("name", "") != work.name || !one.value("has_password", false)) continue;
    const Json known = one.value("to", Json::array());
    for (const Json& node : body.at("to"))
      if (std::find(known.begin(), known.end(), node) == known.end() &&
          !operator_agrees(work, "Send the stored password to " + printable(node.value("host", "")) + "?"))
        return invalid(
            "the uplink was not changed: correct --to, or give that node's password with --to-password-file");
  }
  return {};
}

// add, set and check: the request, and then what it shows to be missing.
Result<std::string> set_up(const UplinkWork& work) {
  TRY(Json body, settings_json(work.flags));
  TRY_STATUS(confirm_new_nodes(work, body));
  if (work.action != "add") body[work.action == "set" ? "change" : "check"] = true;
  const bool is_decided = body.contains("create_tables");
  TRY(Json response, post_for_json(work, std::move(body)));
  if (work.admin.json)
    for (const Json& note : response.value("notes", Json::array()))
      if (note.is_string()) std::fprintf(stderr, "warning: %s\n", printable(note.get<std::string>()).c_str());
  const std::string missing = tables_where(response, "result", "missing", "to_table");
  if (!is_decided && !missing.empty() && operator_agrees(work, "The target has no table " + missing + ". Create it?")) {
    // A new uplink is then like one that was added with --create-table.
    const char* const action = response.value("existed", Json()) == false ? "change" : "check";
    TRY(const Json created, post_for_json(work, {{action, true}, {"create_tables", true}}));
    response.update(created);
  }
  const bool is_new = response.value("existed", Json()) == false;
  const std::string filled = is_new ? tables_where(response, "has_rows", true, "table") : "";
  if (work.copies ||
      (!filled.empty() && operator_agrees(work, "There are older rows in " + filled + ". Send them too?"))) {
    TRY(const Json copied, post_for_json(work, {{"copy", true}}));
    response.update(copied);
    response["copied"] = true;
  }
  return response.dump();
}

// Warns of the rows that were still waiting, because nothing else records that the target lacks them.
Result<std::string> remove_uplink(const UplinkWork& work) {
  TRY(const std::string before, ask_admin(work.admin.address, "GET", "/api/v1/uplinks"));
  TRY(std::string after, ask_admin(work.admin.address, "DELETE", "/api/v1/uplinks", Json{{"name", work.name}}.dump()));
  const Json listed = Json::parse(before, nullptr, false);
  for (const Json& one : listed.is_object() ? listed.value("uplinks", Json::array()) : Json::array()) {
    const auto waiting = one.value("waiting_rows", uint64_t{0});
    if (one.value("name", "") != work.name || waiting == 0) continue;
    std::fprintf(stderr,
                 "warning: %s had %s waiting, which the target will not get. To send what the tables still hold, add "
                 "the uplink again with --copy.\n",
                 printable(work.name).c_str(), counted(waiting, "row").c_str());
  }
  return after;
}

// A URL has no tables, so its checks mostly say the same.
void add_url_check_sentences(const Json& check, std::vector<std::string>& sentences) {
  const auto add = [&sentences](std::string sentence) {
    if (std::ranges::count(sentences, sentence) == 0) sentences.push_back(std::move(sentence));
  };
  if (check.at("result") == "ok")
    add("the target accepts writes");
  else
    add("rows will wait until the target accepts them: " + printable(check.at("detail").get<std::string>()));
  for (const Json& note : check.value("notes", Json::array())) add(printable(note.get<std::string>()));
}

void add_check_sentences(const std::string& name, const Json& json, std::vector<std::string>& sentences) {
  if (json.value("settings_differ", false))
    sentences.push_back(name + " already exists, and keeps its own login and limits; `ringlet uplink set " + name +
                        "` changes them");
  else if (json.value("existed", false))
    sentences.push_back(name + " already exists");
  for (const Json& note : json.value("notes", Json::array())) sentences.push_back(printable(note.get<std::string>()));
  if (const auto rows = json.value("omitted_rows", uint64_t{0}); rows > 0) {
    std::string tables;
    for (const Json& table : json.at("omitted_tables"))
      tables += (tables.empty() ? "" : ", ") + printable(table.get<std::string>());
    sentences.push_back(name + " no longer forwards " + tables + ", and has counted " + counted(rows, "waiting row") +
                        " as lost. To send the rows that are still stored, run `ringlet uplink set " + name +
                        " --copy` with the earlier --table");
  }
  bool has_url = false;
  for (const Json& one : json.at("uplinks")) has_url |= one.at("name") == name && !one.value("url", "").empty();
  for (const Json& check : json.value("checks", Json::array())) {
    const auto text = [&check](const char* of) { return printable(check.at(of).get<std::string>()); };
    const std::string result = text("result"), table = text("to_table");
    if (has_url) {
      add_url_check_sentences(check, sentences);
      if (result != "ok" || !table.ends_with('*')) continue;
    }
    if (result == "unreachable") {
      sentences.push_back("the target was not reached, so rows will wait until it is: " + text("detail"));
      sentences.push_back("no table was created there; once it is reached, `ringlet uplink check " + name +
                          " --create-table` creates missing ones");
      break;
    }
    for (const Json& column : check.value("added_columns", Json::array()))
      sentences.push_back("the column " + printable(column.get<std::string>()) + " was added to " + table +
                          " on the target");
    if (result == "denied")
      sentences.push_back(table + " cannot be written on the target: " + text("detail") +
                          ". Rows will wait until the role has the MODIFY permission there");
    else if (result == "missing")
      sentences.push_back(table + " is missing on the target: " + text("detail") +
                          ". Rows will wait until it exists; `ringlet uplink check " + name +
                          " --create-table` creates it");
    else if (result == "different")
      sentences.push_back(table + " differs on the target: " + text("detail"));
    else if (table.ends_with('*'))
      sentences.push_back(text("detail"));
    else
      sentences.push_back(table + (result == "created" ? " was created on the target" : " matches on the target"));
  }
  const std::string filled = tables_where(json, "has_rows", true, "table");
  if (!filled.empty() && !json.value("existed", true) && !json.value("copied", false))
    sentences.push_back("the rows already in " + filled + " are not sent; `ringlet uplink copy " + name +
                        "` sends them");
}

void add_uplink_sentences(const Json& one, bool is_in_ring, std::vector<std::string>& sentences) {
  const std::string name = printable(one.at("name").get<std::string>());
  if (one.contains("trouble")) sentences.push_back(name + ": " + printable(one["trouble"].get<std::string>()));
  if (const auto budget = one.value("bytes_per_month", uint64_t{0}); budget > 0)
    sentences.push_back(name + " has used " + byte_size(one.value("month_bytes", uint64_t{0})) + " of " +
                        byte_size(budget) + " this month");
  if (one.value("failing_rows", uint64_t{0}) > 0 && one.value("rows_may_be_invalid", true))
    sentences.push_back(
        name + ": " +
        (one.value("url", "").empty()
             ? "`ringlet uplink check " + name +
                   "` shows whether the target lacks a table or column; the rows are sent once it has them. "
             : "") +
        "`ringlet uplink refused " + name + "` lists the failing rows, and `ringlet uplink skip " + name +
        "` gives them up");
  if (const auto deletions = one.value("unsent_deletions", uint64_t{0}); deletions > 0)
    sentences.push_back(name + ": line protocol could not send " + counted(deletions, "deletion") +
                        ", so the target may keep those values; `ringlet uplink noted " + name +
                        "` clears this notice");
  if (one.contains("lost_from_ms")) {
    const auto expired = one.value("expired_rows", uint64_t{0});
    sentences.push_back(name + ": lost " + counted(one.at("lost_rows").get<uint64_t>(), "row") + " written from " +
                        utc_time(one["lost_from_ms"].get<int64_t>()) + " to " +
                        utc_time(one["lost_to_ms"].get<int64_t>()) +
                        (expired > 0 ? ", of which " + grouped(expired) + " expired while waiting" : "") +
                        "; `ringlet uplink noted " + name + "` clears this notice");
  }
  for (const Json& node : one.value("nodes", Json::array()))
    if (!node.at("responds").get<bool>())
      sentences.push_back(name + ": node " + printable(node.at("address").get<std::string>()) +
                          " did not respond, so its backlog and losses are not counted");
  if (is_in_ring && one.value("scope", "node") == "node")
    sentences.push_back(name +
                        " sends only the rows stored on its own node until the ring's upgrade is finalized: add and "
                        "monitor it on every node");
}

void print_uplinks(const UplinkWork& work, const Json& json) {
  const Json all = (work.action == "add" ? only_entries(json, "uplinks", {{"name", work.name}}) : json).at("uplinks");
  if (all.empty()) std::puts("there are no uplinks");
  std::vector<std::vector<std::string>> rows;
  std::vector<std::string> sentences;
  add_check_sentences(printable(work.name), json, sentences);
  for (Json one : all) {
    const auto count = [&one](const char* of) { return one.at(of).get<uint64_t>(); };
    rows.push_back({printable(one.at("name").get<std::string>()), printable(one.at("state").get<std::string>()),
                    grouped(count("waiting_rows")), byte_size(count("waiting_bytes")), grouped(count("sent_rows")),
                    grouped(count("refused_rows")), grouped(count("lost_rows"))});
    if (json.contains("checks") && one.at("name") == work.name && count("waiting_rows") == 0)
      one.erase("trouble");  // said already
    add_uplink_sentences(one, json.value("in_ring", false), sentences);
  }
  if (!rows.empty())
    std::fputs(text_table({"uplink", "state", "waiting rows", "bytes", "sent", "rejected", "lost"}, rows).c_str(),
               stdout);
  for (const std::string& sentence : sentences) std::printf("%s\n", wrapped(sentence, terminal_width(), 2, 0).c_str());
}

void print_refused(const Json& json) {
  const std::string rows = json.at("refused").get<std::string>();
  for (const std::string& line : split_list(rows, '\n'))
    if (!line.empty()) std::printf("%s\n", printable(line).c_str());
}

Status check(const UplinkWork& work) {
  const RuleFlags& flags = work.flags;
  const std::string &format = flags.text("--format"), &to = flags.text("--to"), &url_file = flags.text("--to-file");
  const bool posts = format == "line-protocol" || format == "json";
  if (!posts && !format.empty() && format != "cql")
    return fail(Errc::config, "--format must be cql, line-protocol or json");
  if (!to.empty() && !url_file.empty()) return fail(Errc::config, "--to cannot be combined with --to-file");
  if (work.action == "add" && to.empty() && url_file.empty())
    return fail(Errc::config, "uplink add requires --to or --to-file");
  if (work.action == "add" && names_url(flags) != posts)
    return fail(Errc::config, posts ? "this --format requires a --to that begins with http:// or https://"
                                    : "a URL requires --format line-protocol or --format json");
  if (!flags.text("--to-key").empty() && !flags.has("--to-cert"))
    return fail(Errc::config, "--to-key requires --to-cert");
  if (flags.is_off("--to-tls") && (flags.has("--to-ca") || flags.has("--to-cert")))
    return fail(Errc::config, "--to-no-tls cannot be combined with --to-tls, --to-ca or --to-cert");
  return {};
}

int show(const UplinkWork& work, const Result<std::string>& answer) {
  return print_answer(answer, work.admin.json, [&work](const Json& json) { print_uplinks(work, json); });
}

int list(const UplinkWork& work) { return show(work, ask_admin(work.admin.address, "GET", "/api/v1/uplinks")); }
int store(const UplinkWork& work) { return show(work, set_up(work)); }
int remove(const UplinkWork& work) { return show(work, remove_uplink(work)); }
int set_paused(const UplinkWork& work) { return show(work, post(work, {{"paused", work.action == "pause"}})); }
int post_action(const UplinkWork& work) { return show(work, post(work, {{work.action, true}})); }

int list_refused(const UplinkWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/uplinks/refused?name=" + work.name),
                      work.admin.json, print_refused);
}

// `check` is for scripts, too. `add` and `set` have stored their settings, whatever the target says.
int check_target(const UplinkWork& work) {
  const Result<std::string> answer = set_up(work);
  if (const int code = show(work, answer); code != kDone) return code;
  const Json json = Json::parse(*answer, nullptr, false);
  for (const char* result : {"missing", "different", "denied"})
    if (const std::string tables = tables_where(json, "result", result, "to_table"); !tables.empty())
      return fail_with({Errc::invalid, "the check of the target failed for " + tables + ": " + result, {}});
  // This result also stands for a target that responds, but rejects the login or the request. Only the detail says which.
  for (const Json& check : json.value("checks", Json::array()))
    if (check.value("result", "") == "unreachable")
      return fail_with({Errc::invalid,
                        "the check of the target failed for " +
                            tables_where(json, "result", "unreachable", "to_table") + ": " +
                            (check.value("detail", "").starts_with("cannot connect") ? "unreachable: " : "") +
                            printable(check.value("detail", "")),
                        {}});
  return kDone;
}

void add_uplink_actions(Verb* command, const std::shared_ptr<UplinkWork>& work) {
  const std::string settings = work->flags.names("--to --table") + " " + work->flags.opposites() + " --copy";
  command->add_actions(
      work, {{"list", "", "list the uplinks with their pending, sent and lost rows", list, "status"},
             {"add", "NAME --table [--to " + settings + "]", "forward all future writes to the target", store},
             {"set", "NAME [--to --table " + settings + "]", "change the given settings and keep the backlog", store},
             {"remove", "NAME", "delete an uplink and its backlog", remove},
             {"check", "NAME [--create-table --copy]", "connect to the target and compare its tables", check_target},
             {"copy", "NAME", "also send the rows already stored", post_action},
             {"pause", "NAME", "stop sending", set_paused},
             {"resume", "NAME", "continue sending", set_paused},
             {"refused", "NAME", "list rows that the target rejected or keeps failing", list_refused},
             {"skip", "NAME", "give up the rows that keep failing", post_action},
             {"noted", "NAME", "clear the record of rejected and lost rows", post_action}});
  command->tolerate("NAME --to-user --to-password-file --to-tls --to-ca --keep-bytes --keep-days --rate");
}

}  // namespace

void add_uplink(CommandLine& line) {
  Verb* command = line.add_verb("uplink", "forward writes to another cluster, to InfluxDB or to any URL");
  auto work = std::make_shared<UplinkWork>();
  command->add_option("name", &work->name, "name of the uplink")->type_name("NAME");
  work->flags.add_to(*command, http::uplink_kind());
  command->add_flag("--copy", work->copies, "also send the rows already stored");
  add_uplink_actions(command, work);
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet uplink add cloud --to db.example.com --to-tls --to-user gateway7 --to-password-file pw --table "
        "telemetry.readings",
        "forward every reading to the cluster whenever the network is up"},
       {"ringlet uplink add influx --to 'http://localhost:8086/write?db=plant' --format line-protocol --table "
        "'plant.*'",
        "forward a keyspace to InfluxDB"},
       {"ringlet uplink set cloud --to-ca cloud-ca.pem", "correct a setting without losing the backlog"},
       {"ringlet uplink list", "show pending, sent and lost rows"}});
  command->checks([work] { return check(*work); });
}

}  // namespace ringlet::cli
