// The actions of `ringlet mqtt source`. Secrets come from files, and are never printed.
#pragma once

#include <string>

#include "cli/commands/admin_options.h"
#include "cli/commands/rule_flags.h"

namespace ringlet::cli {

int run_source_action(const AdminOptions& admin, const std::string& action, const std::string& name,
                      const RuleFlags& flags);

}  // namespace ringlet::cli
