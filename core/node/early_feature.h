// EarlyFeature: a feature that takes part in the node's own start, because it must see the replay of the commit log or be in force before
// the first request. The node knows it only through these hooks; core/features lists the features.
//
// Always holds
//   - the features are made when the tables are open, and their hooks are called in the order of their list
//   - they are destroyed after all services and before the shards
// Hooks run on shard 0's executor, unless their comment says otherwise.
#pragma once

#include <memory>
#include <vector>

#include "core/data/mutation.h"
#include "core/peer/node_services.h"
#include "core/query/system/system_tables.h"

namespace ringlet {

struct Shard;

class EarlyFeature {
 public:
  virtual ~EarlyFeature() = default;

  // Before the replay. Of the node's parts only the catalog, metadata.db, the shards and the clock mark exist.
  virtual Task<Status> open() { co_return Status{}; }
  // All parts exist. The service starts before peers and clients can reach the node.
  virtual void add_to(NodeServices& services) = 0;
  // The engines have stopped, and metadata.db is still open.
  virtual Task<Status> store() { co_return Status{}; }

  // On that shard, before the table's first write.
  virtual Task<void> on_table_created(Shard& /*shard*/, TableRef /*table*/) { co_return; }
  // These tables are about to be dropped or truncated.
  virtual Task<void> before_rows_are_removed(std::vector<TableRef> /*tables*/) { co_return; }
  // Streaming or repair is about to write these to a peer. On any shard.
  virtual Task<void> before_copy(NodeId /*to*/, const std::vector<Mutation>& /*mutations*/) { co_return; }
  // Appends to the rows of system_views.uplinks. On any shard.
  virtual Task<Status> list_uplinks(std::vector<UplinkOfNode>& /*rows*/) { co_return Status{}; }
};

// Calls one hook of each feature.
class EarlyFeatures {
 public:
  void add(std::unique_ptr<EarlyFeature> feature) { all_.push_back(std::move(feature)); }

  Task<Status> open();
  void add_to(NodeServices& services);
  Task<Status> store();  // calls all, and returns the first error
  Task<void> on_table_created(Shard& shard, TableRef table);
  Task<void> before_rows_are_removed(std::vector<TableRef> tables);
  Task<void> before_copy(NodeId to, const std::vector<Mutation>& mutations);
  Task<Result<std::vector<UplinkOfNode>>> list_uplinks();

 private:
  std::vector<std::unique_ptr<EarlyFeature>> all_;
};

}  // namespace ringlet
