// OriginWatch: collects the origins of this node's tables, and publishes them to the shards and to the uplinks. On shard 0's executor.
//
// Always holds
//   - every row that a published time covers was stored before that time was published. So take the origins first, and then read
//   - a node without sources, sites and roll-ups publishes nothing, and has a timer only if it has a hub
#pragma once

#include <cstdint>
#include <vector>

#include "core/env/periodic_task.h"
#include "core/features/fleet/intake/site_delivery.h"
#include "core/features/origins/disk_watch.h"
#include "core/features/rollup/rollup_losses.h"
#include "core/features/spec/feature_spec.h"
#include "core/peer/node_service.h"
#include "core/query/origins.h"

namespace ringlet {

class OriginWatch final : public NodeService {
 public:
  explicit OriginWatch(Node& node);

  // Never null. It is at most a few seconds old, or half a minute in a large ring.
  const OriginsRef& current() const { return origins_; }
  bool has_started() const { return has_started_; }  // before that, current() lacks all origins
  Task<OriginsRef> refresh();                        // asks the ring's other nodes first

  // The recent outages of the sources that feed the table, each until its queue was stored. A row from MQTT that was written within one
  // has waited at the broker, at most since that span's beginning.
  TimeSpans broker_backlogs(const Table& table) const;

  // The rules that wait for origins. Sites and brokers are asked for their progress at that pace.
  void set_waits(std::vector<ProgressWait> waits);

  Task<Status> start() override;
  Task<void> stop() override;
  Task<Status> join() override;
  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override;

 private:
  Task<void> run();
  void run_soon();
  Task<void> publish();
  Origins collect(const Schema& schema);
  void add_rollups(const Schema& schema, const RollupLosses& losses, Origins& origins);
  void pass_on(const Schema& schema);
  void set_paces();
  Task<void> watch_disks();

  Node& node_;
  OriginsRef origins_ = std::make_shared<const Origins>();
  std::vector<ProgressWait> waits_;
  size_t sites_ = 0;
  bool has_started_ = false;
  Instant started_at_{}, published_at_{}, read_sites_at_{};
  DiskWatch disks_{node_};
  AlertHold disk_hold_;  // without a cause while the disks take readings
  PeriodicTask task_, disk_task_;
};

FeatureSpec origins_spec();

}  // namespace ringlet
