// NodeParts: everything that a node owns. Only core/node includes this header.
//
// A part may refer to those declared above it, because members are destroyed from the bottom up. The order of start and shutdown is that
// of `services`, which open_storage() and then start_parts() fill.
#pragma once

#include <memory>
#include <vector>

#include "core/catalog/logins/logins.h"
#include "core/membership/membership.h"
#include "core/membership/version_gate.h"
#include "core/node/catalog_applier.h"
#include "core/node/client_events.h"
#include "core/node/early_feature.h"
#include "core/node/memory_plan.h"
#include "core/node/node_options.h"
#include "core/node/shard_tasks.h"
#include "core/node/startup/clock_mark.h"
#include "core/node/startup/foreign_files.h"
#include "core/node/startup/known_damage.h"
#include "core/node/startup/known_gaps.h"
#include "core/node/startup/start_story.h"
#include "core/node/upkeep/flash_meter.h"
#include "core/peer/node_services.h"
#include "core/query/prepared.h"
#include "core/query/processor.h"
#include "core/query/trouble_log.h"
#include "core/query/write_admission.h"
#include "core/replication/left_batches.h"
#include "core/snapshot/auto_snapshots.h"
#include "core/snapshot/ring_snapshots.h"
#include "core/storage/sstable/large_blocks.h"

namespace ringlet {

struct NodeParts {
  NodeParts(Env& world, NodeOptions settings)
      : env(world),
        options(std::move(settings)),
        info(options.info),
        tasks(env),
        client_events(env, tasks),
        services(*env.shards.front(), router) {}

  Env& env;
  NodeOptions options;
  NodeInfo info;
  MemoryPlan memory;
  StartFacts start_facts;
  RebuildReport rebuild_report;
  LogReplayReport replay_report;
  StrayReport strays;
  bool has_started =
      false;  // a failed start is no clean shutdown: it has not finished the recovery from the run before
  bool had_peers_before = false;
  Instant stop_deadline{};
  PeerRouter router;
  ShardTasks tasks;
  ClientEvents client_events;

  // Made by open_storage().
  std::unique_ptr<DirectoryLock> lock;
  std::unique_ptr<LocalStore> local;
  std::unique_ptr<Catalog> catalog;
  std::unique_ptr<VersionGate> version_gate;
  std::unique_ptr<CommitLog> log;
  std::unique_ptr<ClockMark> clock_mark;
  std::shared_ptr<CompactionBudget> compaction_budget;
  std::unique_ptr<ByteSemaphore> large_rows;
  std::unique_ptr<Backups> backups;
  std::unique_ptr<KnownGaps> gaps;
  std::unique_ptr<Shards> shards;
  std::unique_ptr<KnownDamage> known_damage;
  EarlyFeatures features;

  // Made by start_parts(). They are null in the shutdown that follows a failed open_storage().
  std::unique_ptr<Logins> logins;
  std::unique_ptr<CatalogApplier> catalog_applier;
  std::unique_ptr<ForeignFiles> foreign_files;
  std::unique_ptr<Snapshots> snapshots;
  std::unique_ptr<AutoSnapshots> auto_snapshots;
  std::unique_ptr<RingSnapshots> ring_snapshots;
  std::unique_ptr<FlashMeter> flash;
  std::unique_ptr<LeftBatches> left_batches;
  std::unique_ptr<TroubleLog> troubles;
  std::unique_ptr<PreparedTexts> prepared;
  std::vector<std::unique_ptr<Coordinator>> coordinators;
  std::vector<std::unique_ptr<WriteAdmission>> admissions;
  std::unique_ptr<Membership> membership;
  std::vector<std::unique_ptr<QueryProcessor>> processors;

  NodeServices services;
};

// What open_storage() found and start_parts() needs.
struct OpenedStorage {
  ManifestState manifest;
  RingEntry ring_entry;
};

// Locks the data directory, opens metadata.db and the tables, replays the commit log and runs the engines. Each resource that it opens is
// closed by a step in `services`, also after an error.
Task<Result<OpenedStorage>> open_storage(NodeParts& node, std::function<void()> make_features);
// Creates the parts above storage, and starts their services.
Task<Status> start_parts(NodeParts& node, OpenedStorage storage);

}  // namespace ringlet
