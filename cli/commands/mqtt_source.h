// The actions of `ringlet mqtt source`. Secrets come from files, and are never printed.
#pragma once

#include <optional>
#include <string>

#include "cli/command.h"
#include "cli/commands/admin_options.h"

namespace ringlet::cli {

struct SourceFlags {
  std::optional<std::string> url, user, password_file, ca_file, cert_file, key_file, client_id, protocol, alpn, session;
};

void add_source_flags(Verb& command, SourceFlags& flags);
// `action` is the whole name, such as "source add". Returns the exit code.
int run_source_action(const AdminOptions& admin, const std::string& action, const std::string& name,
                      const SourceFlags& flags);

}  // namespace ringlet::cli
