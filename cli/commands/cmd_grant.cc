// ringlet grant: a role's permissions on keyspaces and tables, as GRANT, REVOKE and LIST PERMISSIONS manage them.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_statement.h"
#include "core/base/ascii.h"
#include "core/base/json.h"
#include "core/data/identifier.h"

namespace ringlet::cli {
namespace {

struct GrantWork {
  AdminOptions admin;
  std::string action = "list", role, permissions, target;
};

int list_grants(const GrantWork& work) {
  const auto rows = rows_of_statement(
      work.admin, "LIST ALL PERMISSIONS" + (work.role.empty() ? "" : " OF " + quote_if_needed(work.role)));
  if (!rows) return fail_with(rows.error());
  return print_answer(Json{{"grants", *rows}}.dump(2) + "\n", work.admin.json, [](const Json& json) {
    std::vector<std::vector<std::string>> lines;
    for (const Json& row : json.at("grants")) {
      const auto text = [&row](const char* name) { return printable(row.at(name).get<std::string>()); };
      const std::string resource = text("resource"), permission = lower_case(text("permission"));
      if (!lines.empty() && lines.back()[0] == text("role") && lines.back()[1] == resource)
        lines.back()[2] += "," + permission;
      else
        lines.push_back({text("role"), resource, permission});
    }
    std::fputs(lines.empty() ? "there are no grants\n" : text_table({"role", "on", "permissions"}, lines).c_str(),
               stdout);
  });
}

Status check_permission_names(const GrantWork& work) {
  constexpr std::string_view kNames[] = {"select", "modify", "create", "alter", "drop", "authorize"};
  if (lower_case(work.permissions) == "all") return {};
  for (const std::string& name : split_list(lower_case(work.permissions)))
    if (std::ranges::count(kNames, name) == 0)
      return fail(Errc::config, "'" + name +
                                    "' is not a permission: use select to read, modify to write, create, alter, drop "
                                    "or authorize, or all by itself");
  return {};
}

int change_grant(const GrantWork& work) {
  const bool adds = work.action == "add", is_everywhere = work.target == "*";
  const Result<std::string> target = is_everywhere ? "ALL KEYSPACES" : cql_target(work.target);
  if (!target) return wrong_usage(target.error().detail);
  const std::string what = work.permissions + " on ";
  return run_statement(
      work.admin,
      (adds ? "GRANT " : "REVOKE ") + what + *target + (adds ? " TO " : " FROM ") + quote_if_needed(work.role),
      (adds ? "granted " : "revoked ") + what + (is_everywhere ? "all keyspaces" : work.target) +
          (adds ? " to " : " from ") + work.role);
}

}  // namespace

void add_grant(CommandLine& line) {
  Verb* command = line.add_verb("grant", "list, give and take away permissions on keyspaces and tables");
  auto work = std::make_shared<GrantWork>();
  command->add_option("role", &work->role, "name of the role");
  command->add_option("permissions", &work->permissions,
                      "select, modify, create, alter, drop or authorize, separated by commas; or all");
  command->add_option("--on", &work->target, "KEYSPACE, KEYSPACE.TABLE, or '*' for all keyspaces")->type_name("TABLE");
  add_admin_options(*command, work->admin);
  command->checks([work] { return check_permission_names(*work); });
  command->add_examples(
      {{"ringlet grant add grafana select --on plant --user admin", "let the role grafana read the keyspace plant"},
       {"ringlet grant list grafana --user admin", "show what it may do"}});
  command->add_actions(work, {{"list", "[ROLE]", "list the permissions of one role or of all", list_grants},
                              {"add", "ROLE PERMISSIONS --on", "give a role permissions", change_grant},
                              {"remove", "ROLE PERMISSIONS --on", "take permissions away", change_grant}});
}

}  // namespace ringlet::cli
