// What backups and restores do for a hub. On shard 0's executor.
//
// Always holds
//   - a CA's key enters only an encrypted backup
//   - the announced time is not later than any node's snapshot
#pragma once

#include "core/features/fleet/sites/site_list.h"
#include "core/features/spec/backup_share.h"
#include "core/node/node.h"
#include "core/snapshot/ring_snapshots.h"

namespace ringlet::fleet {

inline constexpr const char* kSavedHubEntry = "fleet/saved";  // of a manifest, never of the catalog

BackupShare hub_backup_share();

// An announcement needs a majority. Until there is one, the node stores the time to which it has gone back.
Task<Status> announce_deferred(Node& node);
// Stores the present time in the data directory, so that a copy of it knows its age.
Task<Status> mark_directory(Node& node);
// This directory is an older copy. That is announced unless the ring's other replicas have all of its rows.
Task<Status> declare_copy(Node& node);

}  // namespace ringlet::fleet
