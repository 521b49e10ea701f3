// Who this node is in its ring, for as long as its metadata.db lives: made at the first start.
#pragma once

#include "core/storage/metadata/local_store.h"

namespace ringlet {

Task<Result<Uuid>> load_host_id(Env& env, LocalStore& local);

}  // namespace ringlet
