// What backups and restores do for a hub. Each step can be repeated, and appends sentences for the operator to `notes`. On shard 0's executor.
//
// Always holds
//   - a CA's key enters only an encrypted backup of a ring that has sites
//   - the announced time is not later than any node's snapshot
#pragma once

#include "core/features/fleet/sites/site_list.h"
#include "core/node/node.h"
#include "core/snapshot/ring_snapshots.h"

namespace ringlet::fleet {

inline constexpr const char* kSavedHubEntry = "fleet/saved";  // of a manifest, never of the catalog

Task<Timestamp> time_of_snapshot(Node& node, std::string name);  // 0 if it is unknown, or the ring has no sites
void save_hub(Node& node, Timestamp began, bool with_keys, CatalogEntries& manifest, std::vector<std::string>& notes);

Task<Status> restore_authorities(Node& node, const SavedHub& saved, std::vector<std::string>& notes);
bool restores_sites(const Schema& schema, const RestoreReport& report, const RestoreRequest& request);
Task<Status> announce_restore(Node& node, SavedHub saved, std::optional<Timestamp> until,
                              std::vector<std::string>& notes);
// An announcement needs a majority. Until there is one, the node stores the time to which it has gone back.
Task<Status> announce_deferred(Node& node);
Task<Result<RestoredRing>> restore_without_majority(Node& node, RestoreRequest request);
// Stores the present time in the data directory, so that a copy of it knows its age.
Task<Status> mark_directory(Node& node);
// This directory is an older copy. That is announced unless the ring's other replicas have all of its rows.
Task<Status> declare_copy(Node& node);

}  // namespace ringlet::fleet
