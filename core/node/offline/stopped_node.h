// Gives an offline command the metadata of a stopped node. The directory is locked while the command works.
#pragma once

#include <functional>

#include "core/storage/metadata/local_store.h"

namespace ringlet {

// On Env::shards[0]. Errc::locked while a node runs on the directory; Errc::config if it holds none.
Task<Status> with_stopped_node(Env& env, std::function<Task<Status>(LocalStore&, NodeId self)> work);

}  // namespace ringlet
