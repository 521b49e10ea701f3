// What a node remembers of its uplinks in metadata.db: what a person asked for, and how far each shard has come.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/storage/log/commit_log.h"
#include "core/uplink/route.h"

namespace ringlet {

struct UplinkTable {
  std::string keyspace, table;  // here
  UplinkRoute route;
  std::string name() const { return keyspace + "." + table; }
  std::string name_there() const { return route.keyspace + "." + route.table; }
  friend bool operator==(const UplinkTable&, const UplinkTable&) = default;
};

struct UplinkHost {
  std::string host;
  uint16_t port = 9042;
  friend bool operator==(const UplinkHost&, const UplinkHost&) = default;
};

struct UplinkSettings {
  std::string name;
  std::vector<UplinkHost> to;  // nodes of one cluster: the next one is tried where one does not answer
  std::string user, password;  // sent to a target that asks for them
  bool tls = false;
  std::string authority;  // PEM of who may have signed the target's certificate; none: whoever it is
  std::vector<UplinkTable> tables;
  uint64_t keep_bytes = uint64_t{1} << 30;     // of files that wait: the oldest of more are lost
  int64_t keep_seconds = int64_t{10} * 86400;  // those that have waited for longer are
  uint64_t bytes_per_second = 0;               // to the target; 0: no bound
  bool paused = false;
  friend bool operator==(const UplinkSettings&, const UplinkSettings&) = default;
};

// What will never arrive, until a person has taken note of it.
struct UplinkLosses {
  uint64_t rows = 0;
  Timestamp first{INT64_MAX}, last{INT64_MIN};  // written between
  void add(const UplinkLosses& more);
  friend bool operator==(const UplinkLosses&, const UplinkLosses&) = default;
};

// Of one shard. All that it has logged of a table up to the cursor has been acknowledged, or is in a file that waits.
struct UplinkProgress {
  uint16_t shard_count = 1;
  std::map<std::string, LogPosition> cursors;  // by the table's name here, "keyspace.table"
  UplinkLosses losses;
  uint64_t refused_rows = 0;
  std::map<FileId, uint64_t> waited_seconds;  // of each file, while the node ran: no clock can be wrong about that
  friend bool operator==(const UplinkProgress&, const UplinkProgress&) = default;
};

inline constexpr const char* kUplinksSetting = "uplinks";  // of metadata.db
std::string progress_setting(const std::string& uplink, ShardId shard);

Bytes encode_uplinks(const std::vector<UplinkSettings>& all);
Result<std::vector<UplinkSettings>> decode_uplinks(BytesView bytes);
// What each of `shards` goes on from, out of what the shards of the run before have left: a record for each of them. Where there were
// more or fewer, nobody is ahead of the one that was least far.
std::vector<UplinkProgress> spread_progress(std::vector<UplinkProgress> left, uint16_t shards);

Bytes encode_progress(const UplinkProgress& progress);
Result<UplinkProgress> decode_progress(BytesView bytes);

}  // namespace ringlet
