// UplinkCopier: queues the files that a table holds, for `uplink copy` and after a restore (core/storage/restore_notice.h), whose rows the
// uplinks have not seen as writes. It is used on shard 0's executor.
#pragma once

#include <map>
#include <string>

#include "core/features/uplink/service/registry.h"

namespace ringlet {

class UplinkCopier {
 public:
  UplinkCopier(UplinkNode& node, UplinkRegistry& registry) : node_(node), registry_(registry) {}

  Task<Status> find_restores();  // that an earlier run has not queued
  void note_restore(std::string table, Bytes mark) { restores_[std::move(table)] = std::move(mark); }
  bool is_copy_due(const RunningUplink& uplink) const;
  Task<Status> queue_copies();

 private:
  Task<Status> queue_restored_tables();

  UplinkNode& node_;
  UplinkRegistry& registry_;
  std::map<std::string, Bytes> restores_;  // by table: the marks of restores whose rows are not queued yet
};

}  // namespace ringlet
