// ringlet role: the first administrator, and the way back in for who has lost a password. All else about roles is CQL.
#include <cstdio>

#include "cli/client/log_lines.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/password_file.h"
#include "cli/serve/machine.h"
#include "core/base/json.h"
#include "core/node/recover_role.h"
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
    return fail(Errc::config, "role recover works on the files of a node that is stopped: name them with --data DIR");
  TRY(const auto machine, Machine::open(work.data, 1, {.format = text_line}));
  return run_and_wait(*machine->loops().front(), recover_role(machine->env(), work.name, std::move(password)));
}

int run(const RoleWork& work) {
  if (work.new_password_file.empty())
    return wrong_usage("role " + work.action + " needs --new-password-file FILE, with the password for " + work.name);
  auto password = read_password_file(work.new_password_file);
  if (!password) return fail_with(password.error());
  const Status done = work.action == "claim" ? claim(work, *password) : recover(work, *std::move(password));
  if (!done) return fail_with(done.error());
  std::printf("%s is an administrator and logs in with the password in %s\n", work.name.c_str(),
              work.new_password_file.c_str());
  return kDone;
}

}  // namespace

void add_role(CommandLine& line) {
  Verb* command = line.add_verb("role", "make the first administrator of a node, or get back in without a password");
  auto work = std::make_shared<RoleWork>();
  command
      ->add_option("action", &work->action,
                   "claim: make the first administrator, with the code that the node's start printed; recover: give a "
                   "role of a stopped node a new password")
      ->one_of({"claim", "recover"})
      ->required();
  command->add_option("--name", &work->name, "the administrator's name")->type_name("NAME");
  command->add_option("--code", &work->code, "claim: the code that the start printed")->type_name("CODE");
  command
      ->add_option("--new-password-file", &work->new_password_file, "file that holds the password, for its owner alone")
      ->type_name("FILE");
  command->add_option("--data", &work->data, "recover: the node's data directory")->type_name("DIR");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet role claim --code ABCD-EFGH-JKLM-NPQR --new-password-file secret.txt", "the first administrator"},
       {"ringlet role recover --data mydata --new-password-file secret.txt", "a new password for admin"},
       {"ringlet cql -e \"CREATE ROLE app WITH LOGIN = true AND PASSWORD = '...'\"", "every other role"}});
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
