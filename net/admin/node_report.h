// NodeReport: the node's numbers at about one moment, gathered from every shard. What status, tables, metrics and the page show.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/env/host_probe.h"
#include "core/features/health/health_monitor.h"
#include "core/features/spec/metric.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"
#include "core/snapshot/backups.h"
#include "net/admin/hung_disk.h"

namespace ringlet::http {

struct CqlCounts {
  uint64_t connections = 0, requests = 0;
};

struct ShardReport {
  EngineCounts engine;
  size_t memtable_bytes = 0;
  std::map<TableId, TableCounts> tables;
  std::vector<StorageTask> tasks;
  std::map<TableId, uint64_t> writes_below_horizon;
};

struct RingReport {
  struct Peer {
    std::string address;
    bool answers = true;
    int64_t clock_ahead_s = 0;  // of this node's
    DiskPace pace{};
  };
  std::vector<Peer> peers;
  uint64_t hint_bytes = 0, hints_lost = 0;
};

struct NodeReport {
  std::vector<ShardReport> shards;
  std::vector<TableReport> tables;  // by keyspace and name
  CommitLog::Counts log;
  WrittenBytes written, last_day;  // to flash: since the start; in the last day of running
  BackupState backups;
  std::optional<RingReport> ring;                 // none: the node is alone
  std::map<std::string_view, std::any> gathered;  // by sections of metrics, under their headings
  Result<DiskSpace> disk;
  std::optional<double> days_until_full;  // nullopt: the tables stop growing before
  bool disk_full = false;                 // writes are refused
  HostReading host;
  CqlCounts cql;
  Duration uptime;
  StatementCounts statements;  // of clients, since the start
  Verdict health;

  EngineCounts engine() const;  // of all shards together
  size_t memtable_bytes() const;
  double per_user_byte(uint64_t bytes) const;  // 0 while there is none
  bool over_budget(uint64_t a_day) const { return a_day > 0 && flash_share(a_day, last_day).over; }
};

// Makes reports. Everything outlives it; on shard 0's executor.
class Reporter {
 public:
  using CqlCounter = std::function<Task<CqlCounts>()>;
  Reporter(Node& node, HostProbe& probe, HealthMonitor& health, CqlCounter cql)
      : node_(node),
        probe_(probe),
        health_(health),
        cql_(std::move(cql)),
        started_(node.env().clock.now()),
        guard_(node.env().clock, health) {}

  Node& node() const { return node_; }
  Task<Result<NodeReport>> report();
  Task<Result<Verdict>> verdict();
  Task<void> join() { return guard_.join(); }

 private:
  Task<Result<NodeReport>> gather();

  Node& node_;
  HostProbe& probe_;
  HealthMonitor& health_;
  const CqlCounter cql_;
  const Instant started_;
  HungDiskGuard guard_;
};

}  // namespace ringlet::http
