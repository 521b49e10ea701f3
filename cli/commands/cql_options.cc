// A port that stands in the address counts more than --port.
#include "cli/commands/cql_options.h"

#include "cli/commands/profile_options.h"
#include "cli/commands/tls_options.h"
#include "net/client/cql_codec.h"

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

void add_consistency_flag(Verb& command, std::string& level) {
  command
      .add_option("--consistency", &level,
                  "ONE, QUORUM, LOCAL_QUORUM, ALL or another level (default: LOCAL_QUORUM, and ONE with a warning if "
                  "no quorum is up)")
      ->type_name("LEVEL");
}

Result<std::optional<uint16_t>> chosen_consistency(const std::string& level) {
  const std::optional<uint16_t> code = client::consistency_code(level);
  if (level.empty() || (code && !client::consistency_name(*code).ends_with("SERIAL"))) return code;
  return fail(Errc::config,
              "--consistency must be a level such as ONE, QUORUM, LOCAL_QUORUM or ALL, not '" + level + "'");
}

}  // namespace ringlet::cli
