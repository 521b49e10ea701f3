// How much of its disk a node can use. On a disk that other programs share, that is less than the disk's size.
#pragma once

#include "core/env/env.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

// The free space plus the node's sstables, commit log and reserve. UINT64_MAX if the disk does not tell.
Task<uint64_t> measure_usable_space(Env& env, LocalStore& local);

}  // namespace ringlet
