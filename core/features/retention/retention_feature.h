// Retention as a feature of a node. Its horizons are in force before the node's first request. Find it with node.service<Retention>().
#pragma once

#include "core/features/retention/retention.h"
#include "core/node/early_feature.h"
#include "core/node/node.h"

namespace ringlet {

class RetentionFeature final : public EarlyFeature {
 public:
  RetentionFeature(Node& node, std::shared_ptr<RetentionHolds> holds);

  void add_to(NodeServices& services) override { services.add_unowned(retention_); }

 private:
  const std::shared_ptr<RetentionHolds> holds_;
  Retention retention_;
};

}  // namespace ringlet
