// A port that stands in the address counts more than --port.
#include "cli/commands/cql_options.h"

#include "cli/commands/profile_options.h"
#include "cli/commands/tls_options.h"

namespace ringlet::cli {

void add_cql_flags(Verb& command, CqlFlags& flags) {
  command.add_option("--host", &flags.host, "address or host name of the node, optionally with :PORT")
      ->type_name("HOST");
  command.add_option("--port", &flags.port, "CQL port of the node")->type_name("PORT");
  add_login_flags(command, flags.login);
  add_tls_options(command, flags.tls);
  add_profile_flag(command);
}

Result<CqlTarget> target_of(const CqlFlags& flags) {
  TRY(HostPort address, parse_host_port(flags.host));
  TRY(std::string password, password_of(flags.login));
  return CqlTarget{std::move(address.host), address.port.value_or(flags.port), flags.login.user, std::move(password),
                   flags.tls};
}

}  // namespace ringlet::cli
