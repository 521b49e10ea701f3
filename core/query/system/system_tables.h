// System tables. Nearly all are virtual: their rows are made from what the node knows when they are read, and are planned,
// filtered and paged like any other table's, as the same fragments. The traces' are stored like a user's tables.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/catalog/catalog.h"
#include "core/query/read_source.h"
#include "core/replication/rules/node_info.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

// The schema as statements see it: the catalog's keyspaces and the system's. Cheap: keyspaces are shared.
SchemaRef with_system_keyspaces(const SchemaRef& schema);
std::vector<TableRef> stored_system_tables();  // every shard's engine has them, though the catalog does not
// system_auth, system_distributed, system_traces as they are at first, null for any other: operators give them more replicas.
KeyspaceRef replicated_system_keyspace(std::string_view name);
// The keyspace that the node made to record its own host in, as long as nobody has made it theirs (other options, other tables).
// Clients see it among the virtual keyspaces, so that tools which look after users' keyspaces pass it by.
bool is_own_telemetry(const Keyspace& keyspace);

// One connected client, for system_views.clients.
struct ConnectedClient {
  std::string address;
  uint16_t port = 0;
  std::map<std::string, std::string> options;  // of STARTUP
  std::string stage = "ready", keyspace, user = "anonymous";
  std::string tls_version, tls_cipher;  // empty: a plain connection
  uint8_t protocol_version = 4;
  uint64_t requests = 0;
};

// One table in one snapshot, for system_views.snapshots.
struct SnapshotOfTable {
  std::string name, keyspace, table;
  Timestamp taken_at{};
  uint64_t bytes = 0;
};
using SnapshotLister = std::function<Task<Result<std::vector<SnapshotOfTable>>>()>;

// For system_views.uplinks.
struct UplinkOfNode {
  std::string name, state, trouble;
  std::optional<Uuid> host_id;                // of the target's node that answered last
  std::map<std::string, std::string> tables;  // "k.t" here, and there
  uint64_t waiting_rows = 0, waiting_bytes = 0;
  Timestamp oldest{INT64_MAX};  // of the writes that wait in files
  uint64_t sent_rows = 0, refused_rows = 0, lost_rows = 0;
};
using UplinkLister = std::function<Task<Result<std::vector<UplinkOfNode>>>()>;

// What a read of a whole table may miss, in words.
struct ReadGap {
  std::string down;        // below a quorum, because of nodes that are down
  std::string unrepaired;  // at any level, after a change of replication
};
using ReadGapLister = std::function<Task<std::map<std::string, ReadGap>>()>;  // by keyspace

class PreparedTexts;

struct SystemState {
  const Clock& clock;
  const Log& log;
  const NodeInfo& node;
  Catalog& catalog;
  Shards& shards;
  PreparedTexts& prepared;                                       // on shard 0's executor
  std::function<std::vector<ConnectedClient>(ShardId)> clients;  // asked on that shard's executor; may be empty
  SnapshotLister snapshots;                                      // from any shard's executor; may be empty
  UplinkLister uplinks;                                          // the same
  ReadGapLister read_gaps;                                       // the same
};

// Rows are a snapshot taken by read(). `schema` is the one that the statement was planned with.
std::unique_ptr<ReadSource> system_table_source(const Table& table, const SchemaRef& schema, const SystemState& state);

}  // namespace ringlet
