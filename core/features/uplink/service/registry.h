// UplinkRegistry: makes the uplinks that run on this node follow the catalog, and records them in metadata.db.
//
// From format version 2 on an uplink is an entry of the catalog. Before that it is a record of one node, which sends all of its own rows;
// migration.h turns one into the other. It is used on shard 0's executor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/features/uplink/service/running_uplink.h"

namespace ringlet {

// Holds a semaphore until the end of its scope.
using UplinkLock = std::unique_ptr<Semaphore, void (*)(Semaphore*)>;
Task<UplinkLock> lock_for_scope(Semaphore& semaphore);

class UplinkRegistry {
 public:
  explicit UplinkRegistry(UplinkNode& node) : node_(node) {}

  const std::vector<RunningUplinkRef>& all() const { return all_; }  // in the order in which they were started
  Result<RunningUplinkRef> find(const std::string& name) const;
  RunningUplinkRef find(uint64_t id) const;
  std::vector<UplinkSettings> entries() const;
  UplinkSettings entry_for(const RunningUplink& local, const std::vector<UplinkSettings>& entries) const;

  Task<Status> open();
  Task<Status> follow_catalog();

  // It guards all() and their shards, and is never held while waiting for the catalog. The functions below need it.
  Task<UplinkLock> lock() { return lock_for_scope(lock_); }
  Task<Status> save();
  Task<Status> add_local(UplinkSettings settings);
  Task<Status> remove_local(RunningUplinkRef uplink);

 private:
  Task<Status> erase_store(std::string store);

  UplinkNode& node_;
  std::vector<RunningUplinkRef> all_;
  std::vector<UplinkMark> orphans_;  // of uplinks that are gone, until their backlog is, too
  Bytes saved_marks_, saved_local_;  // as metadata.db has them
  Semaphore lock_{1};
};

}  // namespace ringlet
