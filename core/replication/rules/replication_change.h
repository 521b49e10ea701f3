// Decides how a keyspace gets another replication, and which keyspaces would get no copy on a new node. Pure.
//
// A change that may add replicas takes two commands. The first keeps the former replication as a note (core/data/replication_map.h): its
// replicas serve all reads, and writes go to the new ones too (placement.h). The second drops the note, once
// core/membership/replica_filler.h has copied the rows and the Paxos state.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/catalog/catalog_command.h"
#include "core/data/replication_map.h"

namespace ringlet {

inline constexpr FormatVersion kReplicationNotesFormat{5};

using NodesByCenter = std::map<std::string, uint32_t, std::less<>>;
NodesByCenter data_nodes_of(const Ring* ring);  // null: the node is alone
uint32_t count_nodes(const NodesByCenter& nodes);

// Whether every replica under `before` is one under `after`, in any ring.
bool keeps_replicas(const ReplicationMap& before, const ReplicationMap& after);

// What the catalog stores when the keyspace is given the replication `wanted`. REQUIRES: kReplicationNotesFormat is active.
ReplicationMap staged_replication(const Keyspace& keyspace, ReplicationMap wanted, const NodesByCenter& nodes);
PutKeyspace with_replication(const Keyspace& keyspace, ReplicationMap replication);

bool has_filling_keyspace(const Schema& schema);
// Brings the factors that following keyspaces show in line with the ring. Their replicas do not depend on it.
std::vector<CatalogChange> shown_factor_changes(const Schema& schema, const RingRef& ring);

// The users' keyspaces that have one replica, however many nodes there are.
std::vector<KeyspaceRef> single_copy_keyspaces(const Schema& schema);

}  // namespace ringlet
