// RestoreControl: how the caller of one node's restore cancels it, holds it before its commit, and recognizes it after a restart.
#pragma once

#include <atomic>

#include "core/snapshot/snapshots.h"

namespace ringlet {

struct RestoreControl {
  Snapshots::BeforeCommit before_commit{};
  const std::atomic<bool>* is_cancelled = nullptr;  // ends the restore unless it has begun to commit; outlives it
  std::optional<Uuid> job{};  // the commit records it, so that a restore which the same job repeats changes nothing
  bool is_decided = false;    // the ring had decided to commit before this node began
};

}  // namespace ringlet
