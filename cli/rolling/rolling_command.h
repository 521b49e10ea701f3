// `ringlet ring restart` and `ringlet ring update`: their flags, and the plan and the result as text or JSON.
#pragma once

#include <string>
#include <vector>

#include "cli/commands/admin_options.h"
#include "cli/rolling/rolling.h"

namespace ringlet::cli {

struct RollingFlags {
  RollingOptions options;
  std::string command;               // restart only
  std::vector<const Argument*> all;  // to tell which were given
};
void add_rolling_flags(Verb& verb, RollingFlags& flags);

// Exit codes.
int run_rolling_restart(const AdminOptions& admin, const RollingFlags& flags);
int run_rolling_update(const AdminOptions& admin, const RollingFlags& flags, const std::string& file);

}  // namespace ringlet::cli
