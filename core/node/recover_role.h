// A way back in for who has the data directory: gives a role a new password, and makes it an administrator that can log in. The node
// is stopped meanwhile; who can do this can read all data anyway.
#pragma once

#include <string>

#include "core/env/env.h"

namespace ringlet {

// On Env::shards[0], in place of a node. Errc::locked while one runs on the directory. Makes the role where there is none.
Task<Status> recover_role(Env& env, std::string name, std::string password);

}  // namespace ringlet
