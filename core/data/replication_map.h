// A keyspace's replication map, and the two notes that Ringlet keeps in it beside Cassandra's options. Pure.
//
//   ringlet:follows      "yes": there is one replica for each data node, up to three. `replication_factor` then only shows the present
//                        number. "no": somebody has set the replication of a keyspace that Ringlet would otherwise adjust
//   ringlet:former:KEY   "=VALUE", for each entry of the former replication, while new replicas are being filled
//
// Always holds
//   - notes exist only from format version 5 on, and clients never see them
//   - no note's value begins with a digit, so code that adds up the factors ignores them
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace ringlet {

using ReplicationMap = std::map<std::string, std::string>;

inline constexpr uint32_t kFollowingFactorMax = 3;
inline constexpr const char* kFollowsNote = "ringlet:follows";
inline constexpr const char* kFollowingFactor = "auto";  // as a statement writes it

ReplicationMap following_replication(size_t data_nodes);
bool follows_nodes(const ReplicationMap& replication);

bool is_filling(const ReplicationMap& replication);
bool changes_filling(const ReplicationMap& before, const ReplicationMap& after);  // begins, redirects or ends it
ReplicationMap with_former(ReplicationMap target, const ReplicationMap& former);
ReplicationMap without_former(ReplicationMap replication);
// The replication whose replicas serve reads: the former one while new replicas are being filled.
ReplicationMap serving_replication(const ReplicationMap& replication);

ReplicationMap shown_replication(ReplicationMap replication);  // to drivers and by DESCRIBE
// As a setup file states it: a keyspace that follows the nodes has the factor kFollowingFactor.
ReplicationMap declared_replication(const ReplicationMap& replication);
// Has the same replicas as serving_replication() in every ring, and has no notes. A join or a removal does not change it.
ReplicationMap stable_replication(const ReplicationMap& replication);

}  // namespace ringlet
