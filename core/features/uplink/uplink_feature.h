// Uplinks as a feature of a node: they see the replay of the commit log, and every table from its first write. Find them with
// node.service<Uplinks>().
#pragma once

#include "core/features/uplink/uplinks.h"
#include "core/node/early_feature.h"
#include "core/node/node.h"

namespace ringlet {

class UplinkFeature final : public EarlyFeature {
 public:
  UplinkFeature(Node& node, std::shared_ptr<RetentionHolds> holds);

  Task<Status> open() override { return uplinks_.open(); }
  void add_to(NodeServices& services) override { services.add_unowned(uplinks_); }
  Task<Status> store() override { return uplinks_.store(); }
  Task<void> on_table_created(Shard& shard, TableRef table) override {
    return uplinks_.table_made(shard, std::move(table));
  }
  Task<void> before_rows_are_removed(std::vector<TableRef> tables) override;
  Task<void> before_copy(NodeId to, const std::vector<Mutation>& mutations) override {
    return uplinks_.before_copy(to, mutations);
  }
  Task<Status> list_uplinks(std::vector<UplinkOfNode>& rows) override;

 private:
  Shards& shards_;
  const std::shared_ptr<RetentionHolds> holds_;
  Uplinks uplinks_;
};

}  // namespace ringlet
