// ringlet uplink: tables whose writes flow on to a larger Cassandra, ScyllaDB or Ringlet.
#include <cstdio>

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

struct UplinkWork {
  AdminOptions admin;
  std::string action = "status", name, to, tables, columns, where, user, password_file, authority_file, keep_bytes,
              rate;
  bool tls = false;
  uint32_t keep_days = 0;
};

// KEYSPACE.TABLE, or KEYSPACE.TABLE=KEYSPACE.TABLE where it is called otherwise there.
Result<Json> table_json(const std::string& text, const Json& columns, const std::string& where) {
  const size_t equals = text.find('=');
  const auto [keyspace, table] = split_name(text.substr(0, equals));
  Json json = {{"keyspace", keyspace}, {"table", table}, {"columns", columns}, {"where", where}};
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

Result<std::string> body_of_new(const UplinkWork& work) {
  Json body = {
      {"name", work.name}, {"to", Json::array()}, {"tables", Json::array()}, {"user", work.user}, {"tls", work.tls}};
  for (const std::string& address : split_list(work.to)) {
    TRY(const HostPort at, parse_host_port(address));
    body["to"].push_back({{"host", at.host}, {"port", at.port.value_or(9042)}});
  }
  const Json columns = split_list(work.columns);
  for (const std::string& table : split_list(work.tables)) {
    TRY(Json json, table_json(table, columns, work.where));
    body["tables"].push_back(std::move(json));
  }
  if (!work.password_file.empty()) {
    TRY(body["password"], read_password_file(work.password_file));
  }
  if (!work.authority_file.empty()) {
    TRY(body["authority"], read_whole_file(work.authority_file));
  }
  if (!work.keep_bytes.empty()) {
    TRY(body["keep_bytes"], parse_size(work.keep_bytes));
  }
  if (!work.rate.empty()) {
    TRY(body["bytes_per_second"], parse_rate(work.rate));
  }
  if (work.keep_days > 0) body["keep_seconds"] = uint64_t{work.keep_days} * 86400;
  return body.dump();
}

Result<std::string> ask(const UplinkWork& work) {
  const auto& to = work.admin.address;
  if (work.action == "status") return ask_admin(to, "GET", "/api/v1/uplinks");
  if (work.action == "refused") return ask_admin(to, "GET", "/api/v1/uplinks/refused?name=" + work.name);
  if (work.action == "remove") return ask_admin(to, "DELETE", "/api/v1/uplinks", Json{{"name", work.name}}.dump());
  if (work.action == "add") {
    TRY(const std::string body, body_of_new(work));
    return ask_admin(to, "POST", "/api/v1/uplinks", body);
  }
  Json body = {{"name", work.name}};
  if (work.action == "noted" || work.action == "copy")
    body[work.action] = true;
  else
    body["paused"] = work.action == "pause";
  return ask_admin(to, "POST", "/api/v1/uplinks", body.dump());
}

void print_uplinks(const Json& json) {
  const Json& all = json.at("uplinks");
  if (all.empty()) std::puts("there are no uplinks");
  std::vector<std::vector<std::string>> rows;
  std::vector<std::string> sentences;
  for (const Json& one : all) {
    const std::string name = printable(one.at("name").get<std::string>());
    const auto count = [&one](const char* of) { return one.at(of).get<uint64_t>(); };
    rows.push_back({name, one.at("state").get<std::string>(), grouped(count("waiting_rows")),
                    byte_size(count("waiting_bytes")), grouped(count("sent_rows")), grouped(count("refused_rows")),
                    grouped(count("lost_rows"))});
    if (one.contains("trouble")) sentences.push_back(name + ": " + printable(one["trouble"].get<std::string>()));
    if (one.contains("lost_from_ms"))
      sentences.push_back(name + ": lost " + counted(count("lost_rows"), "row") + " written from " +
                          utc_time(one["lost_from_ms"].get<int64_t>()) + " to " +
                          utc_time(one["lost_to_ms"].get<int64_t>()) + "; `ringlet uplink noted " + name +
                          "` clears this notice");
  }
  if (!rows.empty() && json.value("in_ring", false))
    sentences.emplace_back(
        "an uplink sends only the rows stored on its own node: in a ring, add and monitor it on every node");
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
  const bool is_new = work.action == "add";
  if (work.name.empty() && work.action != "status") return fail(Errc::config, "the uplink's name is required");
  if (is_new && (work.to.empty() || work.tables.empty()))
    return fail(Errc::config, "add requires --to HOST:PORT and --table KEYSPACE.TABLE");
  if (!is_new && !(work.to + work.tables + work.columns + work.where).empty())
    return fail(Errc::config,
                "--to, --table, --columns and --where can only be used with add: to change them, remove the uplink and "
                "add it again");
  return {};
}

}  // namespace

void add_uplink(CommandLine& line) {
  Verb* command = line.add_verb("uplink", "forward writes to another Cassandra, ScyllaDB or Ringlet cluster");
  auto work = std::make_shared<UplinkWork>();
  command
      ->add_option(
          "action", &work->action,
          "status: list the uplinks; add: forward all future writes to the target; copy: also send the rows already "
          "stored; pause, resume: stop or continue sending; remove: delete the uplink and its backlog; refused: list "
          "rows that the target rejected; noted: clear the record of rejected and lost rows")
      ->preset("status")
      ->one_of({"status", "add", "copy", "pause", "resume", "remove", "refused", "noted"});
  command->add_option("name", &work->name, "name of the uplink")->type_name("NAME");
  command->add_option("--to", &work->to, "for add: comma-separated nodes of the target cluster")
      ->type_name("HOST:PORT");
  command
      ->add_option("--table", &work->tables,
                   "for add: comma-separated tables; use KS.T=KS2.T2 if the target table has a different name")
      ->type_name("KEYSPACE.TABLE");
  command
      ->add_option("--columns", &work->columns,
                   "for add: comma-separated columns to send in addition to the primary key (default: all)")
      ->type_name("COLUMN");
  command
      ->add_option("--where", &work->where,
                   "for add: send only partitions that match a condition on the partition key, such as \"site = 'x' "
                   "AND sensor IN (1, 2)\"")
      ->type_name("CONDITION");
  command->add_option("--to-user", &work->user, "for add: role for the target cluster")->type_name("NAME");
  command->add_option("--to-password-file", &work->password_file, "for add: file containing that role's password")
      ->type_name("FILE");
  command->add_flag("--to-tls", work->tls,
                    "for add: use TLS and verify the target with the node's system CA certificates");
  command
      ->add_option("--to-ca", &work->authority_file,
                   "for add: use TLS and trust only the CA certificate in this PEM file")
      ->type_name("FILE");
  command
      ->add_option("--keep-bytes", &work->keep_bytes,
                   "for add: size limit of the backlog; beyond it the oldest rows are dropped and counted as lost")
      ->type_name("SIZE")
      ->preset("1G");
  command
      ->add_option(
          "--keep-days", &work->keep_days,
          "for add: age limit of the backlog, counted while the node runs; older rows are dropped and counted as lost")
      ->type_name("DAYS")
      ->preset("10");
  command->add_option("--rate", &work->rate, "for add: limit on the bytes sent per second")->type_name("SIZE");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet uplink add cloud --to db.example.com --to-tls --to-user gateway7 --to-password-file pw --table "
        "telemetry.readings",
        "forward every reading to the cluster whenever the network is up"},
       {"ringlet uplink", "show pending, sent and lost rows"}});
  command->checks([work] { return check(*work); });
  command->runs([work] {
    return print_answer(ask(*work), work->admin.json, work->action == "refused" ? print_refused : print_uplinks);
  });
}

}  // namespace ringlet::cli
