// The same three flags for CQL and for the admin port.
#include "cli/commands/login_options.h"

#include "cli/commands/password_file.h"
#include "cli/shell/terminal/terminal.h"

namespace ringlet::cli {

void add_login_flags(Verb& command, LoginFlags& flags) {
  command.add_option("-u,--username,--user", &flags.user, "who asks, where the node wants to know")->type_name("NAME");
  auto* password =
      command.add_option("-p,--password", &flags.password, "the password, which other programs here can see")
          ->type_name("PASSWORD");
  command.add_option("--password-file", &flags.password_file, "file that holds the password and nothing else")
      ->type_name("FILE")
      ->excludes(password);
}

Result<std::string> password_of(const LoginFlags& flags) {
  if (!flags.password_file.empty()) return read_password_file(flags.password_file);
  if (flags.user.empty() || !flags.password.empty()) return flags.password;
  return ask_secret("Password of " + flags.user + ": ").value_or("");
}

}  // namespace ringlet::cli
