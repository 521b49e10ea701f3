// ringlet uplink: tables whose writes flow on to a larger Cassandra, ScyllaDB or Ringlet, or to a URL.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/password_file.h"
#include "cli/commands/snapshot_watch.h"
#include "cli/shell/terminal/terminal.h"
#include "cli/sizes.h"
#include "cli/words/usage.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "net/client/node_address.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

using Given = std::optional<std::string>;  // for `set`, an empty value clears the setting

struct UplinkWork {
  AdminOptions admin;
  std::string action = "list", name, to, tables, password_file, key_file, consistency, keep_bytes, rate;
  std::string format, url_file;
  Given gather, authorization_file;
  Given every, monthly_bytes, site, columns, where, user, authority_file, certificate_file;
  bool tls = false, no_tls = false, creates_tables = false, copies = false;
  bool creates_no_tables = false, is_append_only = false, is_not_append_only = false;
  bool accepts_any_2xx = false, needs_confirmation = false, omits_text = false, sends_text = false;
  uint32_t keep_days = 0;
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

// An empty CA file must not pass for "no CA", which would mean no TLS.
Result<std::string> read_pem(const std::string& path, const std::string& flag) {
  if (path.empty()) return std::string();
  auto text = read_whole_file(path);
  if (!text) return fail(text.error().code, flag + ": " + text.error().detail);
  if (!text->contains("-----BEGIN ")) return fail(Errc::invalid, flag + ": " + path + " is not in PEM format");
  return text;
}

Status add_credentials(const UplinkWork& work, Json& body) {
  if (work.user) body["user"] = *work.user;
  if (!work.password_file.empty()) {
    TRY(body["password"], read_password_file(work.password_file));
  }
  if (work.authorization_file) body["authorization"] = "";
  if (!work.authorization_file.value_or("").empty()) {
    TRY(body["authorization"], read_password_file(*work.authorization_file));
  }
  if (work.tls || work.no_tls) body["tls"] = work.tls;
  if (work.no_tls) body["authority"] = body["certificate"] = body["key"] = "";
  if (work.authority_file) {
    TRY(body["authority"], read_pem(*work.authority_file, "--to-ca"));
  }
  if (work.certificate_file) {
    TRY(body["certificate"], read_pem(*work.certificate_file, "--to-cert"));
    TRY(body["key"], read_pem(work.key_file.empty() ? *work.certificate_file : work.key_file, "--to-key"));
  }
  return {};
}

Status add_fleet_options(const UplinkWork& work, Json& body) {
  const auto add = [&body](const Given& text, const std::string& flag, const char* field,
                           decltype(parse_rate)* parse) -> Status {
    if (!text) return {};
    const Result<uint64_t> number = text->empty() || *text == "0" ? Result<uint64_t>(0) : parse(*text);
    if (!number) return fail(number.error().code, flag + ": " + number.error().detail);
    body[field] = *number;
    return {};
  };
  if (work.site) body["site"] = *work.site;
  TRY_STATUS(add(work.every, "--every", "every_seconds", parse_seconds));
  TRY_STATUS(add(work.gather, "--gather", "gather_seconds", parse_seconds));
  return add(work.monthly_bytes, "--monthly-bytes", "bytes_per_month", parse_rate);
}

bool names_url(const UplinkWork& work) { return work.to.contains("://") || !work.url_file.empty(); }

Status add_target(const UplinkWork& work, Json& body) {
  if (!work.format.empty()) body["format"] = work.format;
  if (names_url(work)) {
    TRY(body["url"], work.url_file.empty() ? Result<std::string>(work.to) : read_password_file(work.url_file));
    return {};
  }
  for (const std::string& address : split_list(work.to)) {
    TRY(const HostPort at, parse_host_port(address));
    body["to"].push_back({{"host", at.host}, {"port", at.port.value_or(9042)}});
  }
  return {};
}

// Only the settings that were given.
Result<Json> settings_json(const UplinkWork& work) {
  Json body = Json::object(), filters = Json::object();
  TRY_STATUS(add_target(work, body));
  if (work.columns) filters["columns"] = split_list(*work.columns);
  if (work.where) filters["where"] = *work.where;
  if (work.tables.empty()) body.update(filters);
  for (const std::string& table : split_list(work.tables)) {
    TRY(Json json, table_json(table, filters));
    body["tables"].push_back(std::move(json));
  }
  TRY_STATUS(add_credentials(work, body));
  if (!work.consistency.empty()) body["consistency"] = work.consistency;
  if (!work.keep_bytes.empty()) {
    TRY(body["keep_bytes"], parse_size(work.keep_bytes));
  }
  if (!work.rate.empty()) {
    TRY(body["bytes_per_second"], parse_rate(work.rate));
  }
  TRY_STATUS(add_fleet_options(work, body));
  if (work.is_append_only || work.is_not_append_only) body["append_only"] = work.is_append_only;
  if (work.accepts_any_2xx || work.needs_confirmation) body["accept_any_2xx"] = work.accepts_any_2xx;
  if (work.omits_text || work.sends_text) body["omit_text"] = work.omits_text;
  if (work.keep_days > 0) body["keep_seconds"] = uint64_t{work.keep_days} * 86400;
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

// False without asking unless a person is at the terminal.
bool operator_agrees(const UplinkWork& work, const std::string& question) {
  if (work.admin.json || isatty(STDIN_FILENO) != 1 || isatty(STDOUT_FILENO) != 1) return false;
  std::printf("%s [y/N] ", question.c_str());
  (void)std::fflush(stdout);
  std::array<char, 64> line{};
  return std::fgets(line.data(), line.size(), stdin) != nullptr && (line[0] == 'y' || line[0] == 'Y');
}

// add, set and check: the request, and then what it shows to be missing.
Result<std::string> set_up(const UplinkWork& work) {
  TRY(Json body, settings_json(work));
  if (work.action != "add") body[work.action == "set" ? "change" : "check"] = true;
  if (work.creates_tables || work.creates_no_tables) body["create_tables"] = work.creates_tables;
  TRY(Json response, post_for_json(work, std::move(body)));
  const std::string missing = tables_where(response, "result", "missing", "to_table");
  if (!work.creates_tables && !work.creates_no_tables && !missing.empty() &&
      operator_agrees(work, "The target has no table " + missing + ". Create it?")) {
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
  const Json& all = json.at("uplinks");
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
  const bool posts = work.format == "line-protocol" || work.format == "json";
  if (!posts && !work.format.empty() && work.format != "cql")
    return fail(Errc::config, "--format must be cql, line-protocol or json");
  if (!work.to.empty() && !work.url_file.empty()) return fail(Errc::config, "--to cannot be combined with --to-file");
  if (work.action == "add" && work.to.empty() && work.url_file.empty())
    return fail(Errc::config, "uplink add requires --to or --to-file");
  if (work.action == "add" && names_url(work) != posts)
    return fail(Errc::config, posts ? "this --format requires a --to that begins with http:// or https://"
                                    : "a URL requires --format line-protocol or --format json");
  if (work.creates_tables && work.creates_no_tables)
    return fail(Errc::config, "--create-table cannot be combined with --no-create-table");
  if (work.is_append_only && work.is_not_append_only)
    return fail(Errc::config, "--append-only cannot be combined with --no-append-only");
  if (work.accepts_any_2xx && work.needs_confirmation)
    return fail(Errc::config, "--accept-any-2xx cannot be combined with --no-accept-any-2xx");
  if (work.omits_text && work.sends_text)
    return fail(Errc::config, "--omit-text cannot be combined with --no-omit-text");
  if (!work.key_file.empty() && !work.certificate_file) return fail(Errc::config, "--to-key requires --to-cert");
  if (work.no_tls && (work.tls || work.authority_file || work.certificate_file))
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
  for (const char* result : {"missing", "different", "denied", "unreachable"})
    if (const std::string tables = tables_where(json, "result", result, "to_table"); !tables.empty())
      return fail_with({Errc::invalid, "the check of the target failed for " + tables + ": " + result, {}});
  return kDone;
}

void add_uplink_actions(Verb* command, const std::shared_ptr<UplinkWork>& work) {
  const std::string settings = command->flags_after("--table");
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
  command->add_option("--to", &work->to, "comma-separated nodes of the target cluster as HOST:PORT, or a URL")
      ->type_name("TARGET");
  command
      ->add_option("--table", &work->tables,
                   "comma-separated tables, or 'KS.*' for all present and future ones; use "
                   "KS.T=KS2.T2 if the target table has a different name")
      ->type_name("KEYSPACE.TABLE");
  command
      ->add_option("--columns", &work->columns,
                   "comma-separated columns to send in addition to the primary key (default: all)")
      ->type_name("COLUMN");
  command
      ->add_option("--where", &work->where,
                   "send only partitions that match a condition on the partition key, such as \"site = 'x' "
                   "AND sensor IN (1, 2)\"")
      ->type_name("CONDITION");
  command->add_option("--format", &work->format, "what a URL receives: line-protocol or json")->type_name("FORMAT");
  command
      ->add_option("--to-file", &work->url_file, "read the URL from this file, to keep it out of the shell's history")
      ->type_name("FILE");
  command
      ->add_option("--to-authorization-file", &work->authorization_file,
                   "file with the value of the Authorization header for a URL, such as Token TOKEN")
      ->type_name("FILE");
  command->add_flag("--accept-any-2xx", work->accepts_any_2xx,
                    "count every 2xx response of a URL as a confirmation, even a web page");
  command->add_flag("--no-accept-any-2xx", work->needs_confirmation,
                    "let rows wait again unless the response confirms them");
  command->add_flag("--omit-text", work->omits_text,
                    "leave text that is not a number out of line protocol, because VictoriaMetrics stores it as 0");
  command->add_flag("--no-omit-text", work->sends_text, "send text again");
  command->add_option("--to-user", &work->user, "role for the target cluster")->type_name("NAME");
  command->add_option("--to-password-file", &work->password_file, "file containing that role's password")
      ->type_name("FILE");
  command->add_flag("--to-tls", work->tls, "use TLS and verify the target with the node's system CA certificates");
  command->add_option("--to-ca", &work->authority_file, "use TLS and trust only the CA certificate in this PEM file")
      ->type_name("FILE");
  command->add_flag("--to-no-tls", work->no_tls, "stop using TLS");
  command
      ->add_option("--to-cert", &work->certificate_file, "use TLS and present the client certificate in this PEM file")
      ->type_name("FILE");
  command->add_option("--to-key", &work->key_file, "its private key (default: the certificate's file)")
      ->type_name("FILE");
  command->add_option("--to-consistency", &work->consistency, "consistency level of the writes to the target")
      ->type_name("LEVEL")
      ->preset("LOCAL_QUORUM");
  command->add_flag("--create-table", work->creates_tables,
                    "create the tables and columns that the target lacks; after add or set, "
                    "the uplink adds later columns too");
  command->add_flag("--no-create-table", work->creates_no_tables, "stop adding columns on the target");
  command->add_flag("--copy", work->copies, "also send the rows already stored");
  command
      ->add_option("--keep-bytes", &work->keep_bytes,
                   "size limit of each node's backlog, without the files that the tables use anyway; "
                   "older rows are sent from "
                   "the tables (default: 1G, or a quarter of the disk if that is less)")
      ->type_name("SIZE");
  command
      ->add_option("--keep-days", &work->keep_days,
                   "age limit of the backlog, counted while the node runs; older rows are dropped and "
                   "counted as lost")
      ->type_name("DAYS")
      ->preset("10");
  command->add_flag("--append-only", work->is_append_only,
                    "declare that nobody deletes these rows, which lifts the age limit");
  command->add_flag("--no-append-only", work->is_not_append_only, "apply the age limit again");
  command->add_option("--rate", &work->rate, "limit on the bytes that each node sends per second; 0 for none")
      ->type_name("SIZE");
  command
      ->add_option("--every", &work->every, "collect rows and send them at this interval, such as 10m; 0 sends at once")
      ->type_name("DURATION");
  command
      ->add_option("--gather", &work->gather,
                   "gather steady traffic for up to this long, but send a row after a quiet time at once (default: 1s "
                   "for a URL, otherwise 0)")
      ->type_name("DURATION");
  command
      ->add_option("--monthly-bytes", &work->monthly_bytes,
                   "limit on the ring's traffic with the target per month, after which rows wait; 0 for none")
      ->type_name("SIZE");
  command->add_option("--site", &work->site, "put a column `site` with this value first in the target's partition keys")
      ->type_name("NAME");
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
