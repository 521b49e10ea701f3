// --profile, and the environment variables that stand in for connection flags (cli/client/profile.h).
#pragma once

#include "cli/words/command_line.h"

namespace ringlet::cli {

// Call it after the connection flags are added, and before any check that reads their values.
void add_profile_flag(Verb& command);

}  // namespace ringlet::cli
