// ringlet role: logins, the first administrator, and the recovery of a lost password. Permissions are granted with CQL.
#include <algorithm>
#include <cstdio>

#include "cli/client/log_lines.h"
#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/only_flag.h"
#include "cli/commands/password_file.h"
#include "cli/serve/data_directory.h"
#include "cli/serve/machine.h"
#include "core/base/json.h"
#include "core/data/tag_limit.h"
#include "core/node/offline/recover_role.h"
#include "core/os/run_and_wait.h"

namespace ringlet::cli {
namespace {

struct RoleWork {
  AdminOptions admin;
  std::string action, role, superuser, name = "admin", code, data, new_password_file;
  std::vector<std::string> only;
  bool unlimited = false;
};

Status claim(const RoleWork& work, const std::string& password) {
  const Json body = {{"code", work.code}, {"name", work.name}, {"password", password}};
  const auto answer = ask_admin(work.admin.address, "POST", "/api/v1/claim", body.dump());
  return answer ? Status{} : fail(answer.error());
}

Status recover(const RoleWork& work, std::string password) {
  if (!holds_node(work.data)) return fail(Errc::config, work.data + " is not a node's data directory");
  TRY(const auto machine, Machine::open(work.data, 1, {.format = text_line}));
  TRY(const RoleRecovered when,
      run_and_wait(*machine->loops().front(), recover_role(machine->env(), work.name, std::move(password))));
  machine->log().keep_in(work.data + "/system.log");
  if (when == RoleRecovered::at_next_start)
    std::printf("Start this node again. As soon as its ring has a majority, on every node:\n");
  return {};
}

int set_administrator(const RoleWork& work) {
  auto password = read_password_file(work.new_password_file);
  if (!password) return fail_with(password.error());
  const Status done = work.action == "claim" ? claim(work, *password) : recover(work, *std::move(password));
  if (!done) return fail_with(done.error());
  std::printf("%s is an administrator and can log in with the password in %s\n", work.name.c_str(),
              work.new_password_file.c_str());
  return kDone;
}

std::string cql_string(std::string_view text) {
  std::string literal = "'";
  for (const char c : text) literal.append(c == '\'' ? 2 : 1, c);
  return literal + "'";
}

int query(const RoleWork& work, const std::string& text, const std::function<void(const Json&)>& print) {
  const std::string body = Json{{"text", text}}.dump(-1, ' ', false, Json::error_handler_t::replace);
  return print_answer(ask_admin(work.admin.address, "POST", "/api/v1/query", body), work.admin.json, print);
}

// The limit in the options of LIST ROLES, which are shown as {'only': 'customer=a'}.
std::string limit_in(const std::string& options) {
  constexpr std::string_view kStart = "{'only': '", kEnd = "'}";
  std::string limit;
  if (!options.starts_with(kStart)) return limit;
  for (size_t i = kStart.size(); i + kEnd.size() < options.size(); i += options[i] == '\'' ? 2U : 1U)
    limit += options[i];
  return printable(limit);
}

int list(const RoleWork& work) {
  return query(work, "LIST ROLES", [](const Json& json) {
    std::vector<std::vector<std::string>> rows;
    for (const Json& row : json.at("rows"))
      rows.push_back({printable(row.at(0).get<std::string>()), row.at(1) == "true" ? "yes" : "no",
                      row.at(2) == "true" ? "yes" : "no",
                      row.at(3).is_string() ? limit_in(row.at(3).get<std::string>()) : ""});
    std::vector<std::string> heads{"role", "superuser", "login", "only"};
    if (std::ranges::all_of(rows, [](const auto& row) { return row.back().empty(); })) {
      heads.pop_back();
      for (auto& row : rows) row.pop_back();
    }
    std::fputs(rows.empty() ? "there are no roles\n" : text_table(heads, rows).c_str(), stdout);
  });
}

int change(const RoleWork& work, const std::string& verb, const char* done) {
  std::vector<std::string> options;
  if (!work.superuser.empty()) options.emplace_back(work.superuser == "on" ? "SUPERUSER = true" : "SUPERUSER = false");
  if (!work.new_password_file.empty()) {
    const auto password = read_password_file(work.new_password_file);
    if (!password) return fail_with(password.error());
    options.push_back("PASSWORD = " + cql_string(*password));
  }
  if (!work.only.empty() || work.unlimited) {
    const auto limit = limit_of_flags(work.only);
    if (!limit) return wrong_usage(limit.error().detail);
    options.push_back("OPTIONS = {'only': " + cql_string(limit->text()) + "}");
  }
  if (verb == "CREATE") options.emplace_back("LOGIN = true");
  return query(
      work, verb + " ROLE " + cql_string(work.role) + (options.empty() ? "" : " WITH ") + join_list(options, " AND "),
      [&](const Json& json) {
        std::printf("%s the role %s\n", done, printable(work.role).c_str());
        for (const Json& warning : json.value("warnings", Json::array()))
          std::fprintf(stderr, "warning: %s\n", printable(warning.get<std::string>()).c_str());
      });
}

int add(const RoleWork& work) { return change(work, "CREATE", "added"); }
int remove(const RoleWork& work) { return change(work, "DROP", "removed"); }

int set(const RoleWork& work) {
  if (work.superuser.empty() && work.new_password_file.empty() && work.only.empty() && !work.unlimited)
    return wrong_usage("specify what to change: --new-password-file, --superuser, --only or --unlimited");
  return change(work, "ALTER", "changed");
}

}  // namespace

void add_role(CommandLine& line) {
  Verb* command = line.add_verb("role", "manage logins, create a node's first administrator, or reset a lost password");
  auto work = std::make_shared<RoleWork>();
  command->add_option("role", &work->role, "name of the role");
  command->add_option("--superuser", &work->superuser, "whether the role has every permission (default: off)")
      ->one_of({"on", "off"});
  command
      ->add_option("--only", &work->only,
                   std::string("let the role read only series with this tag, and write nothing; ") + kOnlyFlagHelp)
      ->type_name("TAG=VALUE");
  command->add_flag("--unlimited", work->unlimited, "lift the limit of --only")->excludes(command->find("--only"));
  command->add_option("--name", &work->name, "name of the administrator")->type_name("NAME");
  command->add_option("--code", &work->code, "the code that the node printed at startup")->type_name("CODE");
  command
      ->add_option("--new-password-file", &work->new_password_file,
                   "file containing the new password, readable only by its owner")
      ->type_name("FILE");
  command->add_option("--data", &work->data, "the node's data directory")->type_name("DIR");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet role claim --code ABCD-EFGH-JKLM-NPQR --new-password-file secret.txt",
        "create the first administrator"},
       {"ringlet role recover --data mydata --new-password-file secret.txt", "set a new password for admin"},
       {"ringlet role add app --new-password-file app.txt --user admin", "create a login for an application"},
       {"ringlet role set miller --only customer=miller --user admin", "limit a login to one customer's series"}});
  command->add_actions(
      work,
      {{"list", "", "list the roles", list},
       {"add", "ROLE [--new-password-file --superuser --only]",
        "create a role that can log in; give it permissions with GRANT in CQL", add},
       {"set", "ROLE [--new-password-file --superuser --only --unlimited]", "change the given settings of a role", set},
       {"remove", "ROLE", "drop a role", remove},
       {"claim", "--new-password-file [--code --name]",
        "create the first administrator, using the code that the node printed at startup", set_administrator},
       {"recover", "--data --new-password-file [--name]", "set a new password for a role on a stopped node",
        set_administrator}});
  command->tolerate("--code --data");
}

}  // namespace ringlet::cli
