// The password is read from its file once all flags are known, and before the verb runs: a bad one is wrong usage (exit code 2).
#include "cli/commands/admin_options.h"

#include "cli/commands/profile_options.h"
#include "cli/commands/tls_options.h"

namespace ringlet::cli {

void add_admin_options(Verb& command, AdminOptions& options, bool has_json) {
  command.add_option("--host", &options.address.host, "address or host name of the node, optionally with :PORT")
      ->type_name("HOST");
  command.add_option("--http-port", &options.address.port, "HTTP port of the node")->type_name("PORT");
  add_login_flags(command, options.login);
  add_tls_options(command, options.address.tls);
  add_profile_flag(command);
  if (has_json) command.add_flag("--json", options.json, "print the node's response as JSON");
  command.checks([&options]() -> Status {
    auto password = password_of(options.login);
    if (!password) return fail(Errc::config, password.error().detail);
    options.address.user = options.login.user;
    options.address.password = *std::move(password);
    return {};
  });
}

}  // namespace ringlet::cli
