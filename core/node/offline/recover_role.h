// Password recovery for someone who has a node's data directory, and can therefore read all of its data anyway. The role gets a new
// password and becomes an administrator that can log in.
//
// A standalone node's catalog is changed at once. A ring's needs a majority, so the password's hash waits in metadata.db until the node
// runs and has one.
#pragma once

#include <memory>
#include <string>

#include "core/env/env.h"
#include "core/env/service.h"

namespace ringlet {

class Catalog;
class LocalStore;

enum class RoleRecovered : uint8_t { now, at_next_start };

// On Env::shards[0], in place of a node. Errc::locked while one runs on the directory. Makes the role where there is none.
Task<Result<RoleRecovered>> recover_role(Env& env, std::string name, std::string password);

// Applies a waiting password. Its start returns after the first attempt, so that the first client can log in.
std::unique_ptr<Service> make_role_recovery(Env& env, LocalStore& local, Catalog& catalog);

}  // namespace ringlet
