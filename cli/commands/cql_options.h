// What every verb that speaks CQL takes: where the node is, and who asks.
#pragma once

#include <string>

#include "cli/commands/login_options.h"
#include "cli/words/command_line.h"
#include "net/client/node_address.h"

namespace ringlet::cli {

struct CqlFlags {
  std::string host = "127.0.0.1";
  uint16_t port = 9042;
  LoginFlags login = {};
  ClientTls tls = {};
};
void add_cql_flags(Verb& command, CqlFlags& flags);

void add_consistency_flag(Verb& command, std::string& level);
Result<std::optional<uint16_t>> chosen_consistency(const std::string& level);  // Errc::config
// --host may name the port, too.
Result<CqlTarget> target_of(const CqlFlags& flags);

}  // namespace ringlet::cli
