// What every verb that speaks the admin API takes: where the node is, who asks, --json.
#pragma once

#include "cli/client/admin_client.h"
#include "cli/commands/login_options.h"
#include "cli/words/command_line.h"

namespace ringlet::cli {

struct AdminOptions {
  AdminAddress address;
  LoginFlags login = {};  // of which the address gets what it needs once all flags are read
  bool json = false;
};
void add_admin_options(Verb& command, AdminOptions& options, bool has_json = true);

}  // namespace ringlet::cli
