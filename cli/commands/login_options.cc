// The same three flags for CQL and for the admin port.
#include "cli/commands/login_options.h"

#include "cli/commands/password_file.h"
#include "cli/shell/terminal/terminal.h"

namespace ringlet::cli {

void add_login_flags(Verb& command, LoginFlags& flags) {
  command.add_option("-u,--username,--user", &flags.user, "role to log in as")->type_name("NAME");
  auto* password = command
                       .add_option("-p,--password", &flags.password,
                                   "password; visible to other processes on this machine, so prefer --password-file")
                       ->type_name("PASSWORD");
  command.add_option("--password-file", &flags.password_file, "file containing only the password")
      ->type_name("FILE")
      ->excludes(password);
}

Result<std::string> password_of(const LoginFlags& flags) {
  if (!flags.password_file.empty()) return read_password_file(flags.password_file);
  if (flags.user.empty() || !flags.password.empty()) return flags.password;
  return ask_secret("Password for " + flags.user + ": ").value_or("");
}

}  // namespace ringlet::cli
