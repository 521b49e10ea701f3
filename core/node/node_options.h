// NodeOptions: the settings that a node is started with.
#pragma once

#include <optional>
#include <string>

#include "core/membership/ring_entry.h"
#include "core/membership/version_options.h"
#include "core/replication/rules/node_info.h"
#include "core/storage/compaction/compaction_budget.h"
#include "core/storage/log/commit_log.h"

namespace ringlet {

struct NodeOptions {
  NodeInfo info;  // host_id, tokens, started and shards are filled in by the start
  size_t memory_bytes = 256u << 20;
  LogOptions log;  // bytes_max comes from the memory plan
  bool compaction = true;
  uint64_t compaction_bytes_per_second = kCompactionBytesPerSecond;  // read and written by all merges; 0: no bound
  uint64_t flash_write_budget = 0;          // bytes a day that compaction keeps to; 0: no bound
  std::optional<bool> incremental_backups;  // nullopt: as they were switched last (backups.h)
  Duration slow_request = millis(500);      // one that takes longer is told in the log; 0: none is
  bool login_required = false;        // others can reach the node: nobody is let in before it has an administrator
  std::string admin_password;         // of the role `admin`, which is made where there is no role yet; empty: it is not
  uint32_t auto_snapshot_hours = 24;  // for which dropped and truncated data is kept; 0: not at all
  bool is_restored = false;           // the directory is an older copy, whether or not a peer can know
  RingEntry join = {};  // `through` and `token` of a node that shall join a ring; a later start needs neither
  MemberList members = {};
  VersionOptions versions = {};
  void (*trim_heap)() = nullptr;  // returns freed memory to the system, from any thread
};

}  // namespace ringlet
