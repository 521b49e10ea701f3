// ringlet role: the first administrator, and the way back in for who has lost a password. All else about roles is CQL.
#include <cstdio>

#include "cli/client/log_lines.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/password_file.h"
#include "cli/serve/data_directory.h"
#include "cli/serve/machine.h"
#include "core/base/json.h"
#include "core/node/offline/recover_role.h"
#include "core/os/run_and_wait.h"

namespace ringlet::cli {
namespace {

struct RoleWork {
  AdminOptions admin;
  std::string action, name = "admin", code, data, new_password_file;
};

Status claim(const RoleWork& work, const std::string& password) {
  const Json body = {{"code", work.code}, {"name", work.name}, {"password", password}};
  const auto answer = ask_admin(work.admin.address, "POST", "/api/v1/claim", body.dump());
  return answer ? Status{} : fail(answer.error());
}

Status recover(const RoleWork& work, std::string password) {
  if (work.data.empty())
    return fail(Errc::config,
                "role recover works on the files of a stopped node: specify its directory with --data DIR");
  if (!holds_node(work.data)) return fail(Errc::config, work.data + " is not a node's data directory");
  TRY(const auto machine, Machine::open(work.data, 1, {.format = text_line}));
  TRY(const RoleRecovered when,
      run_and_wait(*machine->loops().front(), recover_role(machine->env(), work.name, std::move(password))));
  machine->log().keep_in(work.data + "/system.log");
  if (when == RoleRecovered::at_next_start)
    std::printf("Start this node again. As soon as its ring has a majority, on every node:\n");
  return {};
}

int run(const RoleWork& work) {
  if (work.new_password_file.empty())
    return wrong_usage("role " + work.action + " requires --new-password-file FILE, containing the password for " +
                       work.name);
  auto password = read_password_file(work.new_password_file);
  if (!password) return fail_with(password.error());
  const Status done = work.action == "claim" ? claim(work, *password) : recover(work, *std::move(password));
  if (!done) return fail_with(done.error());
  std::printf("%s is an administrator and can log in with the password in %s\n", work.name.c_str(),
              work.new_password_file.c_str());
  return kDone;
}

}  // namespace

void add_role(CommandLine& line) {
  Verb* command = line.add_verb("role", "create a node's first administrator, or reset a lost password");
  auto work = std::make_shared<RoleWork>();
  command
      ->add_option("action", &work->action,
                   "claim: create the first administrator, using the code that the node printed at startup; recover: "
                   "set a new password for a role on a stopped node")
      ->one_of({"claim", "recover"})
      ->required();
  command->add_option("--name", &work->name, "name of the administrator")->type_name("NAME");
  command->add_option("--code", &work->code, "for claim: the code that the node printed at startup")->type_name("CODE");
  command
      ->add_option("--new-password-file", &work->new_password_file,
                   "file containing the new password, readable only by its owner")
      ->type_name("FILE");
  command->add_option("--data", &work->data, "for recover: the node's data directory")->type_name("DIR");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet role claim --code ABCD-EFGH-JKLM-NPQR --new-password-file secret.txt",
        "create the first administrator"},
       {"ringlet role recover --data mydata --new-password-file secret.txt", "set a new password for admin"},
       {"ringlet cql -e \"CREATE ROLE app WITH LOGIN = true AND PASSWORD = '...'\"", "create other roles with CQL"}});
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
