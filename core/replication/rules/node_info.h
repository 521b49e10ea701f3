// Who this node is, for system tables and the console. Fixed while it runs.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/base/uuid.h"
#include "core/replication/rules/guardrails.h"

namespace ringlet {

inline constexpr const char* kReleaseVersion = "5.0.2";  // the Cassandra version that drivers are told
inline constexpr const char* kCqlVersion = "3.4.7";

// How many tombstones a read may meet: Cassandra's tombstone_warn_threshold and tombstone_failure_threshold.
struct TombstoneBounds {
  uint32_t warn = kTombstoneWarn;  // more: a warning with the result
  uint32_t fail = kTombstoneFail;  // more: read failure
};

// What batches over several partitions may be; Cassandra's settings of these names. 0 bytes: no bound.
struct BatchBounds {
  uint64_t warn_bytes = kBatchBytesWarn, fail_bytes = kBatchBytesFail;
  uint32_t warn_partitions = kBatchPartitionsWarn;  // of unlogged ones
};

struct NodeInfo {
  Uuid host_id;        // made at the first start, stored
  Uuid counter_epoch;  // whose counter shards this run's increments go to
  std::string name = "ringlet";
  std::string cluster_name = "ringlet";
  std::string data_center = "datacenter1", rack = "rack1";
  std::string address = "127.0.0.1";  // where clients reach it; never a wildcard
  std::string advertised_name;        // the host name by which peers find it; empty: it has none
  uint16_t cql_port = 9042, http_port = 8080, peer_port = 7000;
  std::vector<Token> tokens;  // ring positions it owns
  std::string version;        // Ringlet's own
  Timestamp built{0};         // no clock that is right says an earlier time
  Timestamp started;
  uint16_t shards = 1;
  bool is_witness = false;
  bool is_export_only = false;  // the node contacts no peer and serves its own rows read-only
  bool is_restored = false;     // the operator has declared its directory an older copy
  size_t memory_bytes = 0;
  TombstoneBounds tombstones;
  int64_t timestamp_ahead_seconds_max = 0;  // of a write, while the clock is trusted: further is Invalid; 0: no bound
  BatchBounds batches;
  Guardrails guardrails;
  uint64_t transfer_bytes_per_second = 0;  // of rows that this node brings to their new owners; 0: no bound
  // A larger write of one partition is refused.
  size_t mutation_bytes_max() const { return std::min(kMutationBytesMax, memory_bytes / 16); }
};

}  // namespace ringlet
